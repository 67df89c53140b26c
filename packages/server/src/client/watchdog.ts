import { createContext, Script } from 'node:vm';

/** Runs `work`, and terminates it after `ms`, in which case the result is null. A termination runs no `catch` and no `finally` block. */
export type Watchdog = (ms: number, work: () => unknown) => { readonly value: unknown } | null;

/** Returns a watchdog on real time. Node.js starts a thread for each use, and cannot interrupt a native call. */
export function vmWatchdog(): Watchdog {
  const script = new Script('work()');
  let context: { work?: (() => unknown) | null } | undefined;
  return (ms, work) => {
    context ??= createContext({});
    context.work = work;
    try {
      return { value: script.runInContext(context, { timeout: Math.ceil(ms), displayErrors: false }) };
    } catch (error) {
      if ((error as { code?: unknown } | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return null;
      throw error;
    } finally {
      context.work = null;
    }
  };
}
