import { onAbort } from '@smalti/core';
import { ClosableIterator } from '@smalti/core-internal';
import type { SimProcess } from '@smalti/simulator';
import type { ProcessContext } from './process-context.ts';

/** The methods that return a promise which stays pending for as long as the process runs. */
const LOOP_METHODS = ['work', 'schedule', 'elect'];
/** The methods that call a handler, which is code of their process. */
const HANDLER_METHODS = [...LOOP_METHODS, 'run'];
/** The methods that return an endless iterator, or a promise of one. */
const STREAM_METHODS = [
  'watch',
  'subscribe',
  'events',
  'leaders',
  'roles',
  'onlineChanges',
  'changes',
  'advances',
  'reverts',
];
/** The methods that return an object with loops, streams or handlers. */
const FACTORY_METHODS = ['map', 'cell', 'set', 'vec', 'priorityQueue', 'queue', 'topic', 'lock'];

type Method = (...args: unknown[]) => unknown;

/**
 * Ends the workers, schedules, elections and streams of all processes when a test cluster closes. A killed
 * process cannot end them itself, because its timers and calls are gone. Other pending calls are left alone:
 * rejecting one that a test has abandoned would fail that test.
 */
export class ClosableLoops {
  /**
   * If set, handlers run as code of their process. That adds frames to the stack traces which failed jobs
   * store.
   */
  context: ProcessContext | null = null;
  readonly #closers = new Set<() => void>();
  #isClosed = false;

  /**
   * Makes the loops and streams that are started through a process's API end at {@link close}, and its
   * handlers run as that process.
   */
  track<Api extends object>(api: Api, process: SimProcess): Api {
    mapResults(api, FACTORY_METHODS, (made) => this.#trackMethods(made as object, process));
    const { group } = api as { readonly group?: { readonly when: object } };
    for (const owner of group === undefined ? [api] : [api, group, group.when])
      this.#trackMethods(owner, process);
    if ('live' in api) api.live = this.#trackLiveQueries(api.live as object);
    return api;
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#closers) end();
    this.#closers.clear();
  }

  #trackMethods(owner: object, process: SimProcess): object {
    const { context } = this;
    // A handler has one wrapper, because `schedule` compares its handlers.
    const wrappers = new WeakMap<object, Method>();
    const bound = (arg: unknown): unknown => {
      if (typeof arg !== 'function' || context === null) return arg;
      if (!wrappers.has(arg)) wrappers.set(arg, (...args) => context.run(process, () => arg(...args)));
      return wrappers.get(arg);
    };
    wrapMethods(owner, HANDLER_METHODS, (method, args) => method(...args.map(bound)));
    mapResults(owner, LOOP_METHODS, (loop) =>
      Object.assign(this.#untilClosed(loop), pickStoredProperty(loop)),
    );
    mapResults(owner, STREAM_METHODS, (stream) =>
      stream instanceof Promise ? stream.then((each) => this.#trackStream(each)) : this.#trackStream(stream),
    );
    return owner;
  }

  /** Returns a proxy, because the functions of a client cannot be listed. */
  #trackLiveQueries(live: object): object {
    const get = (_: object, name: string | symbol): unknown => {
      const open: unknown = Reflect.get(live, name);
      if (typeof open !== 'function') return open;
      return (...args: unknown[]) => {
        const result: unknown = open.apply(live, args);
        return result instanceof ClosableIterator ? this.#trackStream(result) : result;
      };
    };
    return new Proxy({ ...live }, { get });
  }

  #trackStream(stream: unknown): unknown {
    const { close, closed } = stream as ClosableIterator<unknown>;
    if (this.#isClosed) close();
    if (!closed.aborted) this.#closers.add(close);
    onAbort([closed], () => this.#closers.delete(close));
    return stream;
  }

  /** Settles like `work`, or resolves when the cluster closes. */
  #untilClosed(work: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const end = (): void => resolve(undefined);
      if (this.#isClosed) end();
      else this.#closers.add(end);
      Promise.resolve(work)
        .then(resolve, reject)
        .finally(() => this.#closers.delete(end));
    });
  }
}

/** Passes the results of those of the named methods that `owner` has through `map`. */
function mapResults(owner: object, names: readonly string[], map: (result: unknown) => unknown): void {
  wrapMethods(owner, names, (method, args) => map(method(...args)));
}

/**
 * Makes the calls of those of the named methods that `owner` has go through `around`. The object keeps its
 * identity and private fields.
 */
function wrapMethods(
  owner: object,
  names: readonly string[],
  around: (method: Method, args: unknown[]) => unknown,
): void {
  for (const name of names) {
    const method: Method | undefined = Reflect.get(owner, name);
    if (typeof method !== 'function') continue;
    const value: Method = (...args) => around(method.bind(owner), args);
    Object.defineProperty(owner, name, { value, writable: true, configurable: true });
  }
}

/** Returns the property of the promise of `schedule`, which its replacement must have too. */
function pickStoredProperty(loop: unknown): { readonly stored?: unknown } {
  const { stored } = loop as { readonly stored?: unknown };
  return stored === undefined ? {} : { stored };
}
