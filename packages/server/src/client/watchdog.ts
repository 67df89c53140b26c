import { createContext, Script } from 'node:vm';

/** Runs `work`, and terminates it after `ms`, in which case the result is false. A termination runs no `catch` and no `finally` block. */
export type Watchdog = (ms: number, work: () => void) => boolean;

/** Returns a watchdog on real time. Node.js starts a thread for each use, and cannot interrupt a native call. */
export function vmWatchdog(): Watchdog {
  const script = new Script('work()');
  let context: { work?: (() => void) | null } | undefined;
  return (ms, work) => {
    context ??= createContext({});
    context.work = work;
    try {
      script.runInContext(context, { timeout: Math.ceil(ms), displayErrors: false });
      return true;
    } catch (error) {
      if ((error as { code?: unknown } | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return false;
      throw error;
    } finally {
      context.work = null;
    }
  };
}
