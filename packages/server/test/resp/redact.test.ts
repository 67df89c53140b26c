import { expect, it } from 'vitest';
import { redact } from '../../src/resp/context/redact.ts';

it.each([
  ['HELLO 3 AUTH default secret', 'HELLO 3 AUTH # #'],
  ['HELLO 3 default secret', 'HELLO 3 # #'],
  ['HELLO secret', 'HELLO #'],
  ['HELLO 3', 'HELLO 3'],
  ['SENTINEL SET mymaster auth-pass secret', 'SENTINEL SET mymaster # #'],
  ['SENTINEL CONFIG SET sentinel-pass secret', 'SENTINEL CONFIG SET # #'],
  ['SENTINEL MASTER mymaster', 'SENTINEL MASTER mymaster'],
  ['SMALTI.EXEC session 1 0 INCR visits', 'SMALTI.EXEC # 1 0 INCR visits'],
  ['SMALTI.EXEC session 1 0 AUTH secret', 'SMALTI.EXEC # 1 0 AUTH #'],
])('%s shows as %s', (request, shown) => {
  const words = request.split(' ');
  const name = words[0]?.toLowerCase() ?? '';
  expect(redact(name, words).join(' ')).toBe(shown.replaceAll('#', '(redacted)'));
});
