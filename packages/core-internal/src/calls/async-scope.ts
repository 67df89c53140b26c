/*
 * These functions choose the `AsyncLocalStorage` context in which work runs. Node.js passes the context of a
 * request on to each timer, socket and promise that the request creates. Without these functions, work that
 * serves many requests would run in the context of whichever request has woken it.
 */

interface AsyncScope {
  runInAsyncScope<Result>(work: () => Result): Result;
}

/** The module is looked up instead of imported, so that this package loads in any JavaScript host. */
interface Host {
  readonly process?: {
    getBuiltinModule?(
      name: 'node:async_hooks',
    ): { AsyncResource: new (type: string) => AsyncScope } | undefined;
  };
}

const AsyncResource = (globalThis as Host).process?.getBuiltinModule?.('node:async_hooks')?.AsyncResource;

/**
 * Holds an async context. Jest reports each live resource as an open handle, unless its `hasRef` returns
 * false.
 */
const Scope =
  AsyncResource &&
  class extends AsyncResource {
    hasRef(): boolean {
      return false;
    }
  };

/**
 * Returns a function that runs work in the current async context, not in that of its caller. In a browser, it
 * only runs the work.
 */
export function captureContext(): <Result>(work: () => Result) => Result {
  if (Scope === undefined) return (work) => work();
  const captured = new Scope('Smalti');
  const createScope = () => new Scope('Smalti');
  // Each run gets a scope of its own, because under `--no-async-context-frame`, `enterWith` changes the
  // current scope for good.
  return (work) => captured.runInAsyncScope(createScope).runInAsyncScope(work);
}

/**
 * Runs work in a fresh async scope that belongs to no request. Node.js offers no empty context, so it has
 * that in which Smalti was loaded.
 */
export const runDetached = captureContext();
