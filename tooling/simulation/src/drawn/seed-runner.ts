import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Change } from '../mutants/mutant.ts';
import type { Entered } from './counters.ts';

export interface SeedJob {
  /** Null to count where each seed comes by. */
  readonly change: Change | null;
  readonly seeds: readonly number[];
}

export interface SeedAnswer {
  /** Null for what was done before the first one, while the sources were loaded. */
  readonly seed: number | null;
  /** The invariant. */
  readonly violation: string | null;
  readonly digest: string;
  readonly entered: Entered;
}

/** What becomes of a run that ends in no other way. */
export type End = 'over' | 'stuck' | { readonly error: string };

/**
 * Runs seeds in a process of their own.
 *
 * @param hear is told of each; `false` ends it.
 * @param limitMs for each seed.
 */
export function runSeeds(job: SeedJob, hear: (answer: SeedAnswer) => boolean, limitMs: number): Promise<End> {
  return new Promise((resolve, reject) => {
    const script = join(import.meta.dirname, 'seeds-process.ts');
    const flags = ['--no-warnings', '--max-semi-space-size=64'];
    const child = spawn(process.execPath, [...flags, script, JSON.stringify(job)], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const kill = (): void => void child.kill('SIGKILL');
    process.once('exit', kill);
    let end: End = 'over';
    let isOver = false;
    let errors = '';
    let timer: NodeJS.Timeout;
    const watch = (): void => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        end = 'stuck';
        isOver = true;
        kill();
      }, limitMs);
    };
    watch();
    createInterface({ input: child.stdout }).on('line', (line) => {
      watch();
      if (isOver || hear(JSON.parse(line) as SeedAnswer)) return;
      isOver = true;
      kill();
    });
    child.stderr.on('data', (data: Buffer) => {
      errors += data.toString();
    });
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      process.off('exit', kill);
      resolve(code === 0 || isOver ? end : { error: /^.*Error.*$/m.exec(errors)?.[0] ?? `code ${code}` });
    });
  });
}
