import { isDebugged } from './debugger.ts';
import { HeldOutput } from './held-output.ts';
import { type OnPromise, PromiseTracker } from './promise-tracker.ts';
import { runWithTimeout } from './timeouts.ts';

const promises = new PromiseTracker();

/** The watchdog of this process, on real time. It cannot interrupt a native call. */
export const vmWatchdog: typeof watch & {
  isInspectorOpen(): boolean;
  catchRejection: PromiseTracker['catchRejection'];
} = Object.assign(watch, {
  isInspectorOpen: isDebugged,
  catchRejection: promises.catchRejection.bind(promises),
});

function watch(ms: number, work: () => void, onPromise?: OnPromise): boolean {
  const restoreExit = onPromise && replaceExit();
  const endRun = promises.beginRun(onPromise);
  let output: HeldOutput | undefined;
  try {
    if (ms === Number.POSITIVE_INFINITY) {
      work();
      return true;
    }
    output = new HeldOutput([process.stdout, process.stderr]);
    const isFinished = runWithTimeout(Math.ceil(ms), work);
    if (!isFinished) output.removeNewErrorListeners();
    return isFinished;
  } finally {
    restoreExit?.();
    endRun();
    output?.release();
  }
}

/** Makes `process.exit` throw until the returned function is called. */
function replaceExit(): () => void {
  const { exit } = process;
  // An assignment would throw if the application has frozen `process`.
  Reflect.set(process, 'exit', refuseExit);
  return () => void Reflect.set(process, 'exit', exit);
}

function refuseExit(): never {
  throw new Error('a handler must not call process.exit: throw an error or call reject instead');
}
