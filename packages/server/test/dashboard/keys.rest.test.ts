import { KvMachine, type KvPlainCommand } from '@smalti/keyspace';
import { beforeEach, describe, expect, it } from 'vitest';
import { keyContent } from '../../src/dashboard/key-content.ts';
import { keyPage } from '../../src/dashboard/key-pages.ts';

const NOW = 1_000;
const ANY = { prefix: '', after: null, type: null } as const;
const ALWAYS = { nx: false, xx: false, gt: false, lt: false };
let machine: KvMachine;

const apply = (command: KvPlainCommand) => machine.apply(command, { time: NOW });
const put = (key: string, value = 'x', expiry: number | 'never' = 'never') =>
  apply({ op: 'set', key, value, when: 'always', expiry, get: false });
const namesOf = (question: Parameters<typeof keyPage>[2]) =>
  keyPage(machine, NOW, question).keys.map(({ key }) => key);

beforeEach(() => {
  machine = new KvMachine();
});

describe('a page of keys', () => {
  it('has the keys with a prefix, including the prefix itself', () => {
    for (const key of ['a', 'user', 'user:1', 'user:2', 'uset', 'z']) put(key);
    expect(namesOf({ ...ANY, prefix: 'user' })).toEqual(['user', 'user:1', 'user:2']);
    expect(namesOf({ ...ANY, prefix: 'user:' })).toEqual(['user:1', 'user:2']);
    expect(namesOf({ ...ANY, prefix: '{' })).toEqual([]);
  });

  it('continues where the previous one ended, and returns each key once', () => {
    const all = Array.from({ length: 230 }, (_, at) => `k${String(at).padStart(4, '0')}`);
    for (const key of all) put(key);
    const found: string[] = [];
    for (let after: string | null = null; ;) {
      const { keys, next, total } = keyPage(machine, NOW, { ...ANY, after });
      expect(total).toBe(230);
      found.push(...keys.map(({ key }) => key));
      if (next === null) break;
      after = next;
    }
    expect(found).toEqual(all);
  });

  it('may be empty if few keys match, and then has a next page', () => {
    for (let at = 0; at < 2_500; at++) put(`k${String(at).padStart(4, '0')}`);
    apply({ op: 'sadd', key: 'zebra', members: ['a'] });
    const first = keyPage(machine, NOW, { ...ANY, type: 'set' });
    expect(first).toMatchObject({ keys: [], next: 'k1999' });
    expect(keyPage(machine, NOW, { ...ANY, type: 'set', after: first.next })).toEqual({
      keys: [{ key: 'zebra', type: 'set', size: 1, expiresMs: null }],
      next: null,
      total: 2_501,
    });
  });
});

describe('names that are too long for a URL', () => {
  const names = Array.from({ length: 120 }, (_, at) => 'x'.repeat(70_000) + String(at).padStart(3, '0'));
  function readAll(read: (cursor: string | null) => [names: string[], next: string | null]): string[] {
    const ends: string[] = [];
    let cursor: string | null = null;
    do {
      const [page, next] = read(cursor);
      ends.push(...page.map((name) => name.slice(-3)));
      expect(next?.length ?? 0).toBeLessThan(17_000);
      cursor = next;
    } while (cursor !== null);
    return ends;
  }

  it('are paged as keys', () => {
    for (const name of names) put(name);
    const ends = readAll((after) => {
      const { keys, next } = keyPage(machine, NOW, { ...ANY, after });
      return [keys.map(({ key }) => key), next];
    });
    expect(ends).toEqual(names.map((name) => name.slice(-3)));
  });

  it('are paged as members', () => {
    apply({ op: 'sadd', key: 's', members: names });
    const ends = readAll((from) => {
      const { entries = [], next = null } = keyContent(machine, NOW, 's', from) ?? {};
      return [entries.map(({ name }) => name), next];
    });
    expect(ends).toEqual(names.map((name) => name.slice(-3)));
  });
});

describe('the content of a key', () => {
  const look = (key: string, from: string | null = null) => keyContent(machine, NOW, key, from);

  it('is the newest entries of a stream first, page by page', () => {
    const fields = ['a', '1', 'b', '2'];
    for (let left = 60; left > 0; left--)
      apply({ op: 'xadd', key: 's', generate: 'auto', id: 0n, create: true, trim: null, fields });
    expect(look('s')).toMatchObject({ type: 'stream', size: 60, next: '1000-10' });
    expect(look('s')?.entries[0]).toMatchObject({ name: '1000-59', value: 'a=1 b=2' });
    expect(look('s', '1000-10')).toMatchObject({ entries: { length: 10 }, next: null });
  });

  it('is empty for a missing key', () => {
    expect(look('a')).toBeNull();
  });

  it('is the start of a string, with its length and expiry', () => {
    put('a', 'x'.repeat(100_000), 5_000);
    expect(look('a')).toMatchObject({ type: 'string', size: 100_000, expiresMs: 5_000, next: null });
    expect(look('a')?.value).toHaveLength(65_536);
  });

  it('lists the entries of a collection, a page at a time', () => {
    const names = Array.from({ length: 60 }, (_, at) => `m${String(at).padStart(2, '0')}`);
    const items = names.map((name) => [name, `of ${name}`] as const);
    apply({ op: 'hset', key: 'hash', when: 'always', expiry: 'never', items });
    apply({ op: 'sadd', key: 'set', members: names });
    apply({ op: 'push', key: 'list', side: 'right', when: 'always', values: names });
    const scored = names.map((name, at) => [100 - at, name, null] as const);
    apply({ op: 'zadd', key: 'zset', when: ALWAYS, options: { changed: false, keep: false }, items: scored });
    const pages = (key: string) => {
      const first = look(key);
      return [first, look(key, first?.next ?? null)].map((page) => page?.entries ?? []);
    };
    for (const key of ['hash', 'set', 'list', 'zset']) {
      expect(
        pages(key).map((page) => page.length),
        key,
      ).toEqual([50, 10]);
      expect(look(key, look(key)?.next ?? null)?.next, key).toBeNull();
    }
    expect(pages('hash')[1]?.[0]).toEqual({ name: 'm50', value: 'of m50', bytes: 6, score: null });
    expect(pages('set')[1]?.[0]).toEqual({ name: 'm50', value: null, bytes: 0, score: null });
    expect(pages('list')[1]?.[0]).toEqual({ name: '50', value: 'm50', bytes: 3, score: null });
    expect(pages('zset')[0]?.[0]).toMatchObject({ name: 'm59', score: '41' });
  });

  it('truncates long values in a collection', () => {
    const items = [['long', 'y'.repeat(5_000)]] as const;
    apply({ op: 'hset', key: 'hash', when: 'always', expiry: 'never', items });
    expect(look('hash')?.entries).toEqual([
      { name: 'long', value: 'y'.repeat(1_024), bytes: 5_000, score: null },
    ]);
  });
});

describe('long entries', () => {
  const long = 'v'.repeat(2 * 1024 * 1024);
  const names = Array.from({ length: 50 }, (_, at) => `f${at}`);

  it('are shown truncated, even if a page of them exceeds the size of a query result', () => {
    apply({
      op: 'hset',
      key: 'h',
      when: 'always',
      expiry: 'never',
      items: names.map((name) => [name, long]),
    });
    apply({ op: 'push', key: 'l', side: 'left', when: 'always', values: names.map(() => long) });
    for (const key of ['h', 'l']) {
      const sizes = keyContent(machine, NOW, key, null)?.entries.map(({ value, bytes }) => [
        value?.length,
        bytes,
      ]);
      expect(sizes).toEqual(names.map(() => [1_024, long.length]));
    }
  });

  it('make a page shorter if their names are long', () => {
    const members = ['a', 'b'].map((first) => first + long);
    apply({ op: 'sadd', key: 's', members });
    const first = keyContent(machine, NOW, 's', null);
    const second = keyContent(machine, NOW, 's', first?.next ?? null);
    expect([first?.entries.length, second?.entries[0]?.name[0], second?.next]).toEqual([1, 'b', null]);
    for (const key of members) put(key);
    expect(namesOf(ANY)).toHaveLength(1);
  });
});
