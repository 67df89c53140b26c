import { formatBytes } from '@smalti/core-internal';
import { Bar } from './bar.ts';
import type { Stage } from './bar-line.ts';
import type { Output } from './output.ts';

/**
 * Reports the amount that is done, by default in bytes, and the estimated total, which is 0 if it is unknown.
 * `stage` replaces the label.
 */
export type ProgressCallback = (done: number, all: number, stage?: string, unit?: Stage['unit']) => void;

/** How often a progress line is written when there is no interactive terminal. */
const LINE_INTERVAL_MS = 2_000;

/**
 * Runs a long task and shows its progress: as a bar that disappears afterwards or, without an interactive
 * terminal, as periodic lines.
 * @param output null to show no progress.
 */
export async function withProgress<T>(
  what: string,
  output: Pick<Output, 'error' | 'statusLine'> | null,
  work: (onProgress: ProgressCallback) => Promise<T>,
  now: () => number = () => performance.now(),
): Promise<T> {
  if (output === null) return await work(() => {});
  const { statusLine } = output;
  if (statusLine === undefined) return await work(progressLines(what, output.error, now));
  const bar = new Bar(statusLine, now);
  try {
    return await work((done, all, stage = what, unit = 'bytes') =>
      bar.show({ what: stage, unit, done, all }),
    );
  } finally {
    bar.show(null);
  }
}

/** Returns a reporter that periodically writes a progress line to `print`. */
function progressLines(what: string, print: (text: string) => void, now: () => number): ProgressCallback {
  let last = now();
  return (done, all, stage = what, unit = 'bytes') => {
    const at = now();
    if (at - last < LINE_INTERVAL_MS || (all > 0 && done >= all)) return;
    last = at;
    if (all > 0) print(`${stage}: ${Math.floor((100 * done) / all)} %\n`);
    else print(done > 0 ? `${stage}: ${unit === 'bytes' ? formatBytes(done) : done}\n` : `${stage}\n`);
  };
}
