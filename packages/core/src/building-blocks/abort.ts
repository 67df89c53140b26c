interface Subscribers {
  readonly listeners: Set<() => void>;
  readonly notify: () => void;
}

const subscribers = new WeakMap<AbortSignal, Subscribers>();

/**
 * Calls `listener` once, when the first of the signals aborts, or at once if one already has. Returns a
 * function that unsubscribes.
 *
 * All subscribers of a signal share one event listener, because `addEventListener` is linear in the number of
 * listeners and warns about many.
 */
export function onAbort(
  signals: readonly (AbortSignal | null | undefined)[],
  listener: (reason: unknown) => void,
): () => void {
  const aborted = signals.find((signal) => signal?.aborted);
  if (aborted != null) {
    listener(aborted.reason);
    return () => {};
  }
  const unsubscribes = signals.map((signal) => {
    if (signal == null) return null;
    return subscribe(signal, () => {
      unsubscribe();
      listener(signal.reason);
    });
  });
  const unsubscribe = (): void => {
    for (const each of unsubscribes) each?.();
  };
  return unsubscribe;
}

function subscribe(signal: AbortSignal, listener: () => void): () => void {
  const { listeners, notify } = subscribers.get(signal) ?? listenTo(signal);
  listeners.add(listener);
  return () => {
    if (!listeners.delete(listener) || listeners.size > 0) return;
    subscribers.delete(signal);
    signal.removeEventListener('abort', notify);
  };
}

function listenTo(signal: AbortSignal): Subscribers {
  const listeners = new Set<() => void>();
  const notify = (): void => {
    try {
      for (const listener of listeners) listener();
    } finally {
      // A listener is removed before it runs, so these are the ones after a listener that threw.
      if (listeners.size > 0) notify();
    }
  };
  const all = { listeners, notify };
  subscribers.set(signal, all);
  signal.addEventListener('abort', notify);
  return all;
}
