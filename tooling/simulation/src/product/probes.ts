import type { CallOptions, Collections } from '@smalti/collections';
import type { ServiceApi } from './service/api.ts';

/**
 * The faults and checks that all runs share make only these calls, so they work on both the keyspace and the
 * service.
 */
export interface Probes {
  cell(name: string): {
    set(value: string | number, options?: CallOptions): Promise<{ readonly at: number }>;
  };
  map(name: string): {
    get(key: string): Promise<unknown>;
    set(key: string, value: number, options?: CallOptions): Promise<unknown>;
    /** A client of a machine from `defineMachine` cannot watch. */
    watch?(options: {
      signal: AbortSignal;
    }): AsyncIterable<{ readonly type: string; readonly value?: unknown }>;
  };
}

/** Returns the probes of a member or a client. */
export function probesOf(api: object): Probes {
  if (!('queries' in api)) return api as Collections;
  const { commands, queries, live } = api as ServiceApi;
  return {
    cell: (name) => ({ set: (value, options) => commands.probe([name, value], options) }),
    map: (name) => ({
      get: (key) => queries.probes(`${name}/${key}`),
      set: (key, value, options) => commands.probe([`${name}/${key}`, value], options),
      ...('live' in api && {
        async *watch(options: { signal: AbortSignal }) {
          for await (const values of live.probes(`${name}/`, options))
            for (const value of values) yield { type: 'set', value };
        },
      }),
    }),
  };
}
