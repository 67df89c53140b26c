import { OUT_OF_MEMORY } from '@smalti/keyspace/internal/wire';
import { describe, expect, it } from 'vitest';
import { throwIfError } from '../../src/calls/results.ts';
import { setUp, take } from '../support.ts';

const range = (length: number) => Array.from({ length }, (_, i) => i);

it('more calls than a client keeps in flight take effect in call order', async () => {
  const vec = setUp().collections.vec<number>('v');
  await Promise.all(range(1_100).map((i) => vec.push(i)));
  expect(await take(vec.values(), 1_100)).toEqual(range(1_100));
});

it('a collection that is larger than a frame can be watched, read and mirrored', async () => {
  const map = setUp().collections.map<string>('m');
  const changes = map.watch();
  await map.extend(range(1_000).map((i) => [`k${i}`, 'v'.repeat(1_000)]));
  expect(await take(changes, 1_000)).toMatchObject(range(1_000).map((i) => ({ key: `k${i}` })));
  expect(await take(map.entries(), 1_001)).toHaveLength(1_000);
  using _ = await map.mirror();
  expect(map.peek('k999')).toHaveLength(1_000);
});

it('a result that is out of memory advises deleting only if the data takes the memory', () => {
  expect(() => throwIfError(OUT_OF_MEMORY, 'map m')).toThrow(
    /If the data takes.*delete keys.*look for a leak/,
  );
});

describe('a mirror', () => {
  it('includes the completed writes of its process', async () => {
    const { collections } = setUp();
    const [map, vec] = [collections.map('m'), collections.vec('v')];
    await map.set('a', 1);
    using _map = await map.mirror();
    using _vec = await vec.mirror();
    expect(map.peek('a')).toBe(1);
    await Promise.all([map.set('a', 2), vec.push('x')]);
    expect([map.peek('a'), vec.peek(0)]).toEqual([2, 'x']);
  });

  it('includes the log up to an index that was reached', async () => {
    const { collections, pass, tick, log } = setUp();
    const map = collections.map('m');
    await map.set('a', 1, { ttlMs: 10 });
    using _ = await map.mirror();
    pass(20);
    tick();
    await collections.reaches(log.length);
    expect(map.peek('a')).toBeUndefined();
  });
});
