/** A Vitest setup file used by `test-process.ts`. After each test file, it writes that file's coverage. */
import { writeFileSync } from 'node:fs';
import { takeBranchCounts } from './branch-counters.ts';

const { afterAll } = globalThis as unknown as { afterAll(then: () => void): void };

afterAll(() => {
  const { SMALTI_ENTERED: file } = process.env;
  if (file !== undefined) writeFileSync(file, JSON.stringify(takeBranchCounts()));
});
