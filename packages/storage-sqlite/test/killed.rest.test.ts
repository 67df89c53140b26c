import { logStoreSuite, registerCases } from '@smalti/compliance';
import { childProcessLogStore } from '@smalti/compliance/child-process';
import { oneIn } from '@smalti/config/thorough';
import { describe, it } from 'vitest';

const killed = childProcessLogStore({
  program: new URL('./sqlite-process.ts', import.meta.url),
  abilities: ['reopen', 'crash', 'lock', 'foreign', 'files'],
});
// Run only the cases that need a real process: killing the worker's database during writes, closing it, and
// locking it.
const ids = ['reopen', 'crash-completed', 'crash-anywhere', 'lock', 'refusal'].map((id) => `log-store/${id}`);
const cases = logStoreSuite(killed, { seeds: 1 }).filter(({ id }) => ids.includes(id));

registerCases({ describe, it }, 'the log store suite, on a real disk, killed', oneIn(3, cases));
