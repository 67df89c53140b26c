import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Change } from '../bugs/bug.ts';
import type { BranchCounts } from './branch-counters.ts';

/** A seed that runs this long is in an endless loop, even on a busy machine. */
const STUCK_MS = 900_000;

export interface SeedJob {
  /** The mutation to apply. If null, the job records the coverage of each seed instead. */
  readonly change: Change | null;
  readonly seeds: readonly number[];
}

export interface SeedResult {
  /** Null for the code that ran while the sources were loading, before the first seed. */
  readonly seed: number | null;
  /** The violated invariant. */
  readonly violation: string | null;
  readonly digest: string;
  readonly coverage: BranchCounts;
}

/** How the process of a job ended. */
export type JobEnd = 'over' | 'stuck' | { readonly error: string };

/**
 * Runs seeds in a child process.
 *
 * @param hear receives each result; returning `false` stops the job.
 */
export function runSeeds(job: SeedJob, hear: (answer: SeedResult) => boolean): Promise<JobEnd> {
  return new Promise((resolve, reject) => {
    const script = join(import.meta.dirname, 'seeds-process.ts');
    const flags = ['--no-warnings', '--max-semi-space-size=64'];
    const child = spawn(process.execPath, [...flags, script]);
    // A child that dies before it has read the job is reported when it closes.
    child.stdin.on('error', () => {}).end(JSON.stringify(job));
    const kill = (): void => void child.kill('SIGKILL');
    process.once('exit', kill);
    let end: JobEnd = 'over';
    let isOver = false;
    let errors = '';
    let timer: NodeJS.Timeout;
    const watch = (): void => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        end = 'stuck';
        isOver = true;
        kill();
      }, STUCK_MS);
    };
    watch();
    createInterface({ input: child.stdout }).on('line', (line) => {
      watch();
      if (isOver || hear(JSON.parse(line) as SeedResult)) return;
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
