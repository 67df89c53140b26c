import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Violation } from '../observe/truth.ts';
import type { Mutant } from './mutant.ts';

/** The result of hunting a mutant. */
export interface Hunted {
  readonly mutant: Mutant;
  /** The number of seeds that were run. */
  readonly seeds: number;
  /** What caught the mutant; null if it survived. */
  readonly by: string | null;
}

/** A seed that runs this long is in an endless loop, even on a busy machine. */
const STUCK_MS = 900_000;

/** Runs seeds against a planted bug in a child process. */
export function hunt(mutant: Mutant, maxSeeds: number, first = 1): Promise<Hunted> {
  return new Promise((resolve, reject) => {
    const script = join(import.meta.dirname, 'try-mutant.ts');
    const child = spawn(process.execPath, [script, mutant.id, String(maxSeeds), String(first)], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let seeds = 0;
    let by: string | null = null;
    let stuck = false;
    let errors = '';
    let timer: NodeJS.Timeout;
    const watch = (): void => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        stuck = true;
        child.kill('SIGKILL');
      }, STUCK_MS);
    };
    watch();
    createInterface({ input: child.stdout }).on('line', (line) => {
      watch();
      const output = JSON.parse(line) as { readonly seed: number; readonly violation: Violation | null };
      seeds = output.seed - first + 1;
      by = output.violation?.invariant ?? null;
    });
    child.stderr.on('data', (data: Buffer) => {
      errors += data.toString();
    });
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      if (stuck) resolve({ mutant, seeds: seeds + 1, by: 'a run that does not end' });
      else if (code === 0) resolve({ mutant, seeds, by });
      else reject(new Error(`mutant ${mutant.id} could not be tried:\n${errors}`));
    });
  });
}
