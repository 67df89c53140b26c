/*
 * The client's timers and monotonic clock. On Node.js they keep running while a test of the application fakes
 * the global ones.
 */

export interface HostTime {
  readonly Date: { now(): number };
  readonly performance: { now(): number };
  setTimeout(fire: () => void, ms: number): unknown;
  clearTimeout(timer: unknown): void;
}

type Timers = Pick<HostTime, 'setTimeout' | 'clearTimeout'>;

interface NodeModules {
  'node:timers': Timers;
  'node:timers/promises': { readonly scheduler: object };
  'node:perf_hooks': Pick<HostTime, 'performance'>;
}

/** The modules are looked up instead of imported, so that this file loads in a browser. */
const host = globalThis as unknown as HostTime & {
  readonly process?: {
    getBuiltinModule?<Name extends keyof NodeModules>(name: Name): NodeModules[Name] | undefined;
  };
};

/** Recognizes the fakes of Sinon, Jest and Vitest, and those of `node:test`. */
export function isFake(timerOrDate: object): boolean {
  return (
    'clock' in timerOrDate || 'isMock' in timerOrDate || /^bound #/.test(Reflect.get(timerOrDate, 'name'))
  );
}

function findRealTimers(): Timers {
  const timers = host.process?.getBuiltinModule?.('node:timers');
  if (timers === undefined) return host;
  const { setTimeout: set, clearTimeout: clear } = timers;
  if (!isFake(set) && !isFake(clear))
    return { setTimeout: (fire, ms) => set(fire, ms), clearTimeout: (timer) => clear(timer) };
  // The fakes were installed before this module was loaded. They hide `scheduler.wait`, but leave it on the
  // prototype.
  const scheduler = host.process?.getBuiltinModule?.('node:timers/promises')?.scheduler;
  return {
    setTimeout(fire, ms) {
      const timer = new AbortController();
      const { signal } = timer;
      const waited: Promise<void> = Object.getPrototypeOf(scheduler).wait.call(scheduler, ms, { signal });
      waited.then(
        () => signal.aborted || fire(),
        () => {},
      );
      return timer;
    },
    clearTimeout: (timer) => (timer as AbortController).abort(),
  };
}

const timers = findRealTimers();
const nodePerformance = host.process?.getBuiltinModule?.('node:perf_hooks')?.performance;

export const realTime: HostTime = {
  get Date() {
    return host.Date;
  },
  get performance() {
    return nodePerformance ?? host.performance;
  },
  setTimeout: (fire, ms) => timers.setTimeout(fire, ms),
  clearTimeout: (timer) => timers.clearTimeout(timer),
};
