/** A set-up file for the tests that `test-process.ts` counts: when those of a file are over, it writes where they came by. */
import { writeFileSync } from 'node:fs';
import { takeEntered } from './counters.ts';

const { afterAll } = globalThis as unknown as { afterAll(then: () => void): void };

afterAll(() => {
  const { SMALTI_ENTERED: file } = process.env;
  if (file !== undefined) writeFileSync(file, JSON.stringify(takeEntered()));
});
