/** The keys and values that the operations store. */
import type { Frequency } from './section.ts';

export const LARGE_SIZE = 100_000;
/** A large call stores this many entries. */
export const BATCH_SIZE = 1_000;

export function range<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at));
}

export function keyOf(id: number): string {
  return `k${String(id).padStart(7, '0')}`;
}

/** Visits the numbers below `size` in a scattered order. */
export function scatter(run: number, size: number): number {
  return (run * 7_919) % size;
}

export function userOf(id: number) {
  const [name, email, city] = [`User number ${id}`, `user${id}@example.com`, `city${id % 100}`];
  return { id, name, email, city, age: 18 + (id % 60), active: id % 3 > 0 };
}
export type User = ReturnType<typeof userOf>;

export function usersFrom(first: number, count = BATCH_SIZE): [key: string, user: User][] {
  return range(count, (at) => [keyOf(first + at), userOf(first + at)]);
}

/** Calls `store` with the first id of each batch of a large collection. */
export async function fillInBatches(size: number, store: (first: number) => unknown): Promise<void> {
  for (let first = 0; first < size; first += BATCH_SIZE) await store(first);
}

/** An item has about 100 bytes of JSON. */
export function cartOf(items: number, title = 'a lamp for the desk') {
  const itemOf = (at: number) => ({
    sku: `SKU-${10_000 + at}`,
    title,
    quantity: at % 5,
    price: 9.99 + at,
    tags: ['a', 'b'],
  });
  return { items: range(items, itemOf) };
}

/** A value, how often applications store its like, and how many such calls are in flight. */
export interface Sample {
  readonly label: string;
  readonly value: unknown;
  readonly called: Frequency;
  readonly width: number;
}

export const LONE_SMALL: Sample = { label: 'small', value: userOf(1), called: 'constantly', width: 1 };
export const MANY_SMALL: Sample = { ...LONE_SMALL, width: 64 };
export const MEDIUM: Sample = { label: '10 KB', value: cartOf(100), called: 'often', width: 16 };
export const LARGE: Sample = { label: '1 MB', value: cartOf(10_000), called: 'rarely', width: 1 };
export const NOT_ASCII: Sample = {
  label: '10 KB with accents',
  value: cartOf(100, 'une lampe très légère'),
  called: 'sometimes',
  width: 16,
};
export const SAMPLES = [MANY_SMALL, LONE_SMALL, MEDIUM, NOT_ASCII, LARGE];

/** A fixed window in Lua, as the rate limiters for Redis use. */
export const RATE_LIMIT_SCRIPT =
  "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end return n";
