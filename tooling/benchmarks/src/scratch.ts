import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Where the data of benchmarks goes. */
export const SCRATCH = process.env.SMALTI_BENCH_DIR ?? tmpdir();

const made = new Set<string>();
process.once('exit', () => {
  // A process that was killed may still be writing its last.
  for (const directory of made) rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
});

/** A new directory, which is gone when the process ends, if not before. */
export function makeScratch(): string {
  const directory = mkdtempSync(join(SCRATCH, 'smalti-bench-'));
  made.add(directory);
  return directory;
}

export function removeScratch(directory: string): void {
  rmSync(directory, { recursive: true, force: true });
  made.delete(directory);
}
