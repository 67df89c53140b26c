import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The directory for benchmark data. */
export const SCRATCH_ROOT = process.env.SMALTI_BENCH_DIR ?? tmpdir();

const createdDirectories = new Set<string>();
process.once('exit', () => {
  // Retry, because a killed process may still be finishing a write.
  for (const directory of createdDirectories)
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
});

/** Creates a directory that is removed when the process exits, at the latest. */
export function makeScratch(): string {
  const directory = mkdtempSync(join(SCRATCH_ROOT, 'smalti-bench-'));
  createdDirectories.add(directory);
  return directory;
}

export function removeScratch(directory: string): void {
  rmSync(directory, { recursive: true, force: true });
  createdDirectories.delete(directory);
}
