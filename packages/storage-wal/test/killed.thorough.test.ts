import { logStoreSuite, registerCases } from '@smalti/compliance';
import { childProcessLogStore } from '@smalti/compliance/child-process';
import { describe, it } from 'vitest';

const killed = childProcessLogStore({ program: new URL('./wal-process.ts', import.meta.url) });
// Run only the cases that need a real process: kills during writes, and locking. Simulations cover the rest
// with many seeds.
const cases = logStoreSuite(killed, { seeds: 1 }).filter(({ requires }) => requires.length > 0);

registerCases({ describe, it }, 'the log store suite, on a real disk, killed', cases);
