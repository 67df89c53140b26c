import v8 from 'node:v8';
import { createContext, Script } from 'node:vm';

type OnPromise = (promise: Promise<unknown>) => void;

const script = new Script('work()');
let context: { work?: (() => void) | null } | undefined;

/** The watchdog of this process, on real time. Node.js starts a thread for each use, and cannot interrupt a native call. */
export function vmWatchdog(ms: number, work: () => void, onPromise?: OnPromise): boolean {
  context ??= createContext({});
  context.work = work;
  const unguard = onPromise && guardProcess(onPromise);
  try {
    script.runInContext(context, { timeout: Math.ceil(ms), displayErrors: false });
    return true;
  } catch (error) {
    if ((error as { code?: unknown } | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return false;
    throw error;
  } finally {
    context.work = null;
    unguard?.();
  }
}

/** Makes `process.exit` throw, and reports each new promise, until the returned function is called. */
function guardProcess(onPromise: OnPromise): () => void {
  const { exit } = process;
  let stopHook: (() => void) | undefined;
  try {
    stopHook = v8.promiseHooks.onInit(onPromise) as () => void;
  } catch {
    // Other runtimes may lack promise hooks.
  }
  // An assignment would throw if the application has frozen `process`.
  Reflect.set(process, 'exit', refuseExit);
  return () => {
    Reflect.set(process, 'exit', exit);
    stopHook?.();
  };
}

function refuseExit(): never {
  throw new Error('a handler must not call process.exit: throw an error or call reject instead');
}
