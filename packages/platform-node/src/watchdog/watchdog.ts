import { createContext, Script } from 'node:vm';
import { HeldOutput } from './held-output.ts';
import { type OnPromise, PromiseTracker } from './promise-tracker.ts';

const script = new Script('work()');
const promises = new PromiseTracker();
let context: { work?: (() => void) | null } | undefined;
let inspector: { url(): string | undefined } | undefined;

/** The watchdog of this process, on real time. Node.js starts a thread for each use, and cannot interrupt a native call. */
export const vmWatchdog: typeof watch & {
  isInspectorOpen(): boolean;
  catchRejection: PromiseTracker['catchRejection'];
} = Object.assign(watch, {
  isInspectorOpen,
  catchRejection: promises.catchRejection.bind(promises),
});

function watch(ms: number, work: () => void, onPromise?: OnPromise): boolean {
  const restoreExit = onPromise && replaceExit();
  const endRun = promises.beginRun(onPromise);
  let output: HeldOutput | undefined;
  context ??= createContext({});
  context.work = work;
  try {
    if (ms === Number.POSITIVE_INFINITY) work();
    else {
      output = new HeldOutput([process.stdout, process.stderr]);
      script.runInContext(context, { timeout: Math.ceil(ms), displayErrors: false });
    }
    return true;
  } catch (error) {
    if ((error as { code?: unknown } | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    output?.removeNewErrorListeners();
    return false;
  } finally {
    context.work = null;
    restoreExit?.();
    endRun();
    output?.release();
  }
}

function isInspectorOpen(): boolean {
  try {
    inspector ??= process.getBuiltinModule('node:inspector');
    return inspector.url() !== undefined;
  } catch {
    // Other runtimes and some builds of Node.js lack the module, or refuse access to it.
    return false;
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
