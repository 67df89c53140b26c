import type * as Library from 'smalti';
import type { Pair } from '../load/shop-data.ts';

/** Only a handler with a schema takes input over HTTP. */
const KEYS_SCHEMA = {
  '~standard': { version: 1, vendor: 'bench', validate: (value: unknown) => ({ value: value as string[] }) },
} as const;

/** Defines a service that stores JSON texts by key, with the library of any checkout. */
export function defineShop({ defineService, mapOf }: typeof Library) {
  return defineService({
    name: 'bench/shop',
    state: { records: mapOf<string>() },
    commands: {
      put({ records }, pairs: readonly Pair[]) {
        for (const [key, value] of pairs) records.set(key, value);
      },
    },
    queries: {
      get: { schema: KEYS_SCHEMA, run: ({ records }, keys: string[]) => keys.map((key) => records.get(key)) },
    },
  });
}
