import assert from 'node:assert/strict';
import type { Job } from 'smalti';

export async function collect<T>(values: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const value of values) all.push(value);
  return all;
}

/** Returns the next value of an endless iterator. */
export async function next<T>(values: AsyncIterator<T>): Promise<T> {
  const { done, value } = await values.next();
  assert.ok(done !== true, 'the iterator has ended');
  return value;
}

export async function take<V>(taking: Promise<Job<V> | undefined>): Promise<Job<V>> {
  const job = await taking;
  assert.ok(job !== undefined, 'the queue has no job to take');
  return job;
}
