/** The lifecycle state of a sync provider or sync session. */
export interface ObservedLifecycle {
  readonly node: string;
  readonly role: 'provider' | 'session';
  /** True once the provider or session has been closed. */
  isClosed: boolean;
  /** The number of promises that the provider or session has started, and that have not settled yet. */
  inFlight: number;
}

/**
 * Returns a function that wraps contexts so that every use is observed. `instead` overrides some members.
 *
 * A sync session or provider sees the same context object for its whole life, so each context always gets the
 * same wrapper.
 */
export function createContextWrapper<C extends object>(
  seen: ObservedLifecycle,
  host: { wrong(what: string): void; failed(where: string, error: unknown): void },
  instead: (context: C) => Readonly<Record<string, unknown>> = () => ({}),
): <T extends object>(context: T) => T {
  const known = new WeakMap<object, object>();
  return <T extends object>(context: T): T => {
    const existing = known.get(context);
    if (existing !== undefined) return existing as T;
    const own: Readonly<Record<string, unknown>> = {
      ...instead(context as object as C),
      start: (work: (signal: AbortSignal) => Promise<unknown>, tag: string): void => {
        const counted = async (signal: AbortSignal): Promise<unknown> => {
          seen.inFlight += 1;
          try {
            return await work(signal);
          } catch (error) {
            if (!seen.isClosed)
              host.failed(`the ${seen.role} on ${seen.node}: its work "${tag}" rejected with`, error);
            throw error;
          } finally {
            seen.inFlight -= 1;
          }
        };
        (context as { start(work: unknown, tag: string): void }).start(counted, tag);
      },
    };
    const proxy = new Proxy(context, {
      get: (target, name) => {
        if (seen.isClosed) host.wrong(`a ${seen.role} on ${seen.node} uses ${String(name)} after it ended`);
        const isOwn = typeof name === 'string' && Object.hasOwn(own, name);
        const value: unknown = isOwn ? own[name] : Reflect.get(target, name, target);
        if (typeof value !== 'function') return value;
        // The strategy may catch the error, as of an oversized message, and then the node logs nothing.
        return (...given: readonly unknown[]): unknown => {
          try {
            return value.apply(target, given);
          } catch (error) {
            host.failed(`the ${seen.role} on ${seen.node}: ${String(name)} threw`, error);
            throw error;
          }
        };
      },
    });
    known.set(context, proxy);
    return proxy;
  };
}
