import { type ClosableIterator, onAbort } from '@smalti/core';

/** The methods that return a promise which stays pending for as long as the process runs. */
const LOOPS = ['work', 'schedule', 'elect'];
/** The methods that return an endless iterator, or a promise of one. */
const STREAMS = [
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
/** The methods that return an object with loops or streams. */
const FACTORIES = ['map', 'cell', 'set', 'vec', 'priorityQueue', 'queue', 'topic'];

type Method = (...args: unknown[]) => unknown;

/**
 * Ends the workers, schedules, elections and streams of all processes when a test cluster closes. A killed process cannot end them itself,
 * because its timers and calls are gone. Other pending calls are left alone: rejecting one that a test has abandoned would fail that test.
 */
export class ClosableLoops {
  readonly #pending = new Set<() => void>();
  #isClosed = false;

  /** Makes the loops and streams that are started through a node's or a client's API end at {@link close}. */
  track<Api extends object>(api: Api): Api {
    mapResults(api, FACTORIES, (made) => this.#trackMethods(made as object));
    const { group } = api as { readonly group?: { readonly when: object } };
    for (const owner of group === undefined ? [api] : [api, group, group.when]) this.#trackMethods(owner);
    return api;
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#pending) end();
    this.#pending.clear();
  }

  #trackMethods(owner: object): object {
    mapResults(owner, LOOPS, (loop) => Object.assign(this.#untilClosed(loop), storedOf(loop)));
    mapResults(owner, STREAMS, (stream) =>
      stream instanceof Promise ? stream.then((each) => this.#trackStream(each)) : this.#trackStream(stream),
    );
    return owner;
  }

  #trackStream(stream: unknown): unknown {
    const { close, closed } = stream as ClosableIterator<unknown>;
    if (this.#isClosed) close();
    if (!closed.aborted) this.#pending.add(close);
    onAbort([closed], () => this.#pending.delete(close));
    return stream;
  }

  /** Settles like `work`, or resolves when the cluster closes. */
  #untilClosed(work: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const end = (): void => resolve(undefined);
      if (this.#isClosed) end();
      else this.#pending.add(end);
      Promise.resolve(work)
        .then(resolve, reject)
        .finally(() => this.#pending.delete(end));
    });
  }
}

/** Passes the results of those of the named methods that `owner` has through `map`. The object keeps its identity and private fields. */
function mapResults(owner: object, names: readonly string[], map: (result: unknown) => unknown): void {
  for (const name of names) {
    const method: Method | undefined = Reflect.get(owner, name);
    if (typeof method !== 'function') continue;
    const value: Method = (...args) => map(method.apply(owner, args));
    Object.defineProperty(owner, name, { value, writable: true, configurable: true });
  }
}

/** Returns the property of the promise of `schedule`, which its replacement must have too. */
function storedOf(loop: unknown): { readonly stored?: unknown } {
  const { stored } = loop as { readonly stored?: unknown };
  return stored === undefined ? {} : { stored };
}
