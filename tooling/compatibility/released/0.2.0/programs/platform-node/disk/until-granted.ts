import { isLacking } from './disk-errors.ts';

/** How long a call is put off that the system has no means for, in milliseconds. */
const PAUSE_MS = 100;
/** After so many times it is said, and then after each so many more. */
const SAID_FIRST = 10;
const SAID_AGAIN = 600;

/** A call of `node:fs`, but for its callback. */
export type SystemCall<T> = (done: (error: Error | null, value: T) => void) => void;

/**
 * Makes a call until the system has the means for it. Whoever runs out of descriptors or memory gets some back when others
 * are done, and a store that was told of an error would have to give up what is well on its disk.
 */
export function untilGranted<T>(call: SystemCall<T>, done: (error: Error | null, value: T) => void): void {
  let times = 0;
  const attempt = (): void => {
    call((error, value) => {
      if (error === null || !isLacking(error)) {
        done(error, value);
        return;
      }
      times += 1;
      if (times % SAID_AGAIN === SAID_FIRST) warn(error);
      setTimeout(attempt, PAUSE_MS);
    });
  };
  attempt();
}

function warn(error: Error): void {
  const text =
    `the disk waits, because the system refuses what it needs (${error.message}): give the process more, such as a ` +
    'higher limit of open files (ulimit -n), or let it have fewer connections';
  process.emitWarning(text, { type: 'SmaltiWarning', code: 'DISK_WAITS' });
}
