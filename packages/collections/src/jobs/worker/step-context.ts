/*
 * Tracks inside which steps a piece of a handler runs. Only the asynchronous context distinguishes a nested
 * call from one of a parallel branch.
 */

interface AsyncStorage {
  run<T>(steps: readonly object[], work: () => T): T;
  getStore(): readonly object[] | undefined;
}

/** The module is looked up on use, so that this package loads in any JavaScript host. */
interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:async_hooks'): { AsyncLocalStorage: new () => AsyncStorage };
  };
}

let asyncStorage: AsyncStorage | undefined;
/** The steps whose effects are on the call stack. */
let stepsOnStack: readonly object[] | undefined;

function getAsyncStorage(): AsyncStorage | undefined {
  const hooks = (globalThis as Host).process?.getBuiltinModule?.('node:async_hooks');
  if (hooks === undefined) return undefined;
  asyncStorage ??= new hooks.AsyncLocalStorage();
  return asyncStorage;
}

/**
 * Returns the steps, of any job, whose effects have led to this call. In a browser that is unknown after an
 * `await`, and the result is undefined.
 */
export function enclosingSteps(): readonly object[] | undefined {
  const context = getAsyncStorage();
  return context === undefined ? stepsOnStack : (context.getStore() ?? []);
}

/** Runs the effect of a step, and all that it awaits, inside that step. */
export async function runInside(step: object, effect: () => unknown): Promise<unknown> {
  const [context, outer] = [getAsyncStorage(), stepsOnStack];
  const start = async (): Promise<unknown> => effect();
  stepsOnStack = [...(enclosingSteps() ?? []), step];
  const outcome = context === undefined ? start() : context.run(stepsOnStack, start);
  stepsOnStack = outer;
  return await outcome;
}
