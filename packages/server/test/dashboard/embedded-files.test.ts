import { expect, it } from 'vitest';
import { FILES } from '../../src/dashboard/embedded-files.ts';

it('the modules of the dashboard import only files that the server sends', () => {
  const modules = [...FILES].filter(([name]) => name.endsWith('.js'));
  const imported = modules.flatMap(([, text]) => text.match(/(?<=\} from ')[^']+/g) ?? []);
  expect(imported).toContain('./format-bytes.js');
  expect(imported.filter((path) => !FILES.has(path.replace('./', '')))).toEqual([]);
});
