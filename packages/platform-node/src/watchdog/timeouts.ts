/*
 * This file runs synchronous work, and terminates the work at a time limit. It normally uses a timeout of
 * `node:vm`. That timeout needs file descriptors, so the inspector's timeout takes over while descriptors are
 * scarce. Each `run` function returns false if it has terminated the work.
 */
import type { Session } from 'node:inspector';
import { createContext, runInThisContext, Script } from 'node:vm';
import { areDescriptorsScarce, withSpareDescriptors } from './descriptors.ts';

const script = new Script('work()');
/** The inspector finds the work under this symbol, on the global object of the main context. */
const WORK_KEY = 'smalti.watchedWork';

let context: { work?: (() => void) | null } | undefined;
let inspector: { readonly session: Session; readonly mainGlobal: object } | undefined;

/** Runs `work` for at most `ms`, a whole number. It also works at the limit of open files. */
export function runWithTimeout(ms: number, work: () => void): boolean {
  // Spare descriptors are the last resort, because another thread can take them as soon as they are closed.
  if (!process.features?.inspector || process.permission?.has('inspector') === false)
    return withSpareDescriptors(() => runInVm(ms, work));
  return areDescriptorsScarce() ? runInInspector(ms, work) : runInVm(ms, work);
}

/** Node.js starts a thread with an event loop for each timeout, and aborts the process if it cannot. */
function runInVm(ms: number, work: () => void): boolean {
  context ??= createContext({});
  context.work = work;
  try {
    script.runInContext(context, { timeout: ms, displayErrors: false });
    return true;
  } catch (error) {
    if ((error as { code?: unknown } | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    return false;
  } finally {
    context.work = null;
  }
}

/**
 * A session within the process opens no port and no descriptor, and answers synchronously. Its timeout can be
 * late, because it shares V8's background threads with the compiler and the garbage collector.
 */
export function runInInspector(ms: number, work: () => void): boolean {
  inspector ??= connectInspector();
  const { session, mainGlobal } = inspector;
  const run: { isFinished?: true; thrown?: { readonly error: unknown }; failure?: Error | null } = {};
  Reflect.set(mainGlobal, Symbol.for(WORK_KEY), () => {
    try {
      work();
      run.isFinished = true;
    } catch (error) {
      run.thrown = { error };
    }
  });
  const expression = `globalThis[Symbol.for('${WORK_KEY}')]()`;
  session.post('Runtime.evaluate', { expression, timeout: ms }, (error) => {
    run.failure = error;
  });
  Reflect.set(mainGlobal, Symbol.for(WORK_KEY), null);
  if (run.thrown) throw run.thrown.error;
  if (run.isFinished) return true;
  if (run.failure?.message.includes('terminated')) return false;
  throw new Error('the inspector could not run a handler within its time limit', { cause: run.failure });
}

function connectInspector(): NonNullable<typeof inspector> {
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connect();
  // Under Jest, this module has another global object.
  return { session, mainGlobal: runInThisContext('globalThis') };
}
