import type * as Library from 'smalti';
import { keyOf, type User, userOf } from './data.ts';

/** One command schedules this many tasks. */
export const TASKS_PER_CALL = 100;

/** Only a handler with a schema takes input over HTTP. */
function anyInput<T>() {
  return {
    '~standard': { version: 1, vendor: 'bench', validate: (value: unknown) => ({ value: value as T }) },
  } as const;
}

/** Defines the service of the benchmark, with the library of any checkout. */
export function defineUsers({ defineService, mapOf }: typeof Library, onAction = (): void => {}) {
  return defineService({
    name: 'bench/users',
    state: {
      values: mapOf<unknown>(),
      plain: mapOf<User>(),
      indexed: mapOf<User>().index('byCity', ['city', 'age']).unique('byEmail', ['email']),
      counts: mapOf<number>(),
    },
    commands: {
      put: {
        schema: anyInput<[string, unknown]>(),
        run: ({ values }, [key, value]: [string, unknown]) => values.set(key, value),
      },
      touch({ values }, [key, seen]: [string, number]) {
        values.update(key, (old) => ({ ...(old as object), seen }));
      },
      count: ({ counts }, key: string) => counts.update(key, (count = 0) => count + 1),
      save: ({ indexed }, user: User) => indexed.set(keyOf(user.id), user),
      fill(state, [map, first, count]: ['plain' | 'indexed', number, number]) {
        for (let id = first; id < first + count; id++) state[map].set(keyOf(id), userOf(id));
      },
      plan(_, [name, run]: ['count' | 'act', number], { schedule }): void {
        for (let task = 0; task < TASKS_PER_CALL; task++)
          schedule(`${name} ${run} ${task}`, 0, name, 'fired');
      },
    },
    queries: {
      get: { schema: anyInput<string>(), run: ({ values }, key: string) => values.get(key) },
      counted: ({ counts }, key: string) => counts.get(key) ?? 0,
      sumAges({ plain }) {
        let sum = 0;
        for (const { age } of plain.values()) sum += age;
        return sum;
      },
      countKeys: ({ plain }) => [...plain.keys()].length,
      rows: ({ plain }, limit: number) => [...plain.scan({ limit })],
      page: ({ indexed }, city: string) => indexed.by.byCity.where(city).page({ limit: 50 }),
      pageAfter: ({ indexed }, [city, after]: [string, string | null]) =>
        indexed.by.byCity.where(city).page({ after, limit: 50 }),
      population: ({ indexed }, city: string) => indexed.by.byCity.where(city).count(),
      owner: ({ indexed }, email: string) => indexed.by.byEmail.get(email),
    },
    actions: { act: { concurrency: TASKS_PER_CALL, run: async (_: string) => onAction() } },
  });
}

export type UserService = ReturnType<typeof defineUsers>;
