import { showBytes } from './amounts.ts';
import { Bar } from './bar.ts';
import type { LastLine } from './last-line.ts';

/** Progress goes to the terminal's last line if there is one, and to standard error otherwise. */
interface ProgressOutput {
  error(text: string): void;
  readonly lastLine?: LastLine | undefined;
}

/** Reports the bytes that are done and the estimated total, which is 0 if it is unknown. `stage` replaces the label. */
export type Tell = (done: number, all: number, stage?: string) => void;

/** How often a line is written where lines stay, in milliseconds. */
const LINE_MS = 2_000;

/**
 * Does what takes long, and tells people meanwhile how far it is: with a bar that is gone afterwards, or with a line now and then
 * where nobody would see a line change.
 *
 * @param output null if nobody is to be told.
 */
export async function withProgress<T>(
  what: string,
  output: ProgressOutput | null,
  work: (tell: Tell) => Promise<T>,
  now: () => number = () => performance.now(),
): Promise<T> {
  if (output === null) return await work(() => {});
  const { lastLine } = output;
  if (lastLine === undefined) return await work(progressLines(what, output.error, now));
  const bar = new Bar(lastLine, now);
  try {
    return await work((done, all, stage = what) => bar.show({ what: stage, unit: 'bytes', done, all }));
  } finally {
    bar.show(null);
  }
}

/** Tells people how far something is, now and then, a line each; `say` is where to. */
function progressLines(what: string, say: (text: string) => void, now: () => number): Tell {
  let last = now();
  return (done, all, stage = what) => {
    const at = now();
    if (at - last < LINE_MS || (all > 0 && done >= all)) return;
    last = at;
    if (all > 0) say(`${stage}: ${Math.floor((100 * done) / all)} %\n`);
    else say(done > 0 ? `${stage}: ${showBytes(done)}\n` : `${stage}\n`);
  };
}
