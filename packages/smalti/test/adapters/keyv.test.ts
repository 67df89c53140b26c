import { randomUUID } from 'node:crypto';
import Keyv, { type KeyvStorageAdapter } from 'keyv';
import Keyv5, { type KeyvStoreAdapter } from 'keyv-5';
import { describe, expect, it } from 'vitest';
import { SmaltiKeyv5Store, SmaltiKeyvStore } from '../../src/adapters/keyv.ts';
import type { Collections } from '../../src/index.ts';
import { closedSmalti, MINUTE, openMemberAndClient } from './support.ts';

const { sides, ttlMinutes } = await openMemberAndClient();

/** The methods of both versions that the tests call. */
interface Cache {
  get(key: string): Promise<unknown>;
  set(key: string, value: unknown, ttl?: number): Promise<boolean>;
  has(key: string): Promise<boolean>;
  delete(key: string): Promise<boolean>;
  getMany(keys: string[]): Promise<unknown[]>;
  setMany(entries: { key: string; value: unknown; ttl?: number }[]): Promise<boolean[]>;
  hasMany(keys: string[]): Promise<boolean[]>;
  deleteMany(keys: string[]): Promise<boolean | boolean[]>;
  clear(): Promise<void>;
  iterator?(namespace?: undefined): AsyncIterable<unknown>;
  on(event: 'error', listener: (error: unknown) => void): unknown;
}

const open6 = (smalti: Collections, namespace: string): Cache =>
  new Keyv(new SmaltiKeyvStore(smalti) satisfies KeyvStorageAdapter, { namespace });
const open5 = (smalti: Collections, namespace: string): Cache =>
  new Keyv5(new SmaltiKeyv5Store(smalti) satisfies KeyvStoreAdapter, { namespace });

async function entriesOf(cache: Cache): Promise<unknown[]> {
  const entries: unknown[] = [];
  for await (const entry of cache.iterator?.() ?? []) entries.push(entry);
  return entries;
}

describe.each([
  [6, open6],
  [5, open5],
])('the store of Keyv %i', (version, open) => {
  describe.each(sides)('on a %s', (_side, smalti, otherSide) => {
    function fresh() {
      const namespace = randomUUID();
      const ttl = (key: string) => ttlMinutes(version === 5 ? `${namespace}:${key}` : key);
      return { namespace, cache: open(smalti, namespace), ttl };
    }

    it('keeps keys apart that were cut inside a character, and takes a TTL of decades', async () => {
      const { cache } = fresh();
      const keys = ['\ud83d', '\ud83e', '\ufffd'];
      for (const key of keys) expect(await cache.set(key, key, 50.5 * 365 * 24 * 60 * MINUTE)).toBe(true);
      expect(await cache.delete('\ud83e')).toBe(true);
      expect(await cache.getMany(keys)).toEqual(['\ud83d', undefined, '\ufffd']);
      expect(await entriesOf(cache)).toEqual(['\ufffd', '\ud83d'].map((key) => [key, key]));
    });

    it('shares values between processes', async () => {
      const { cache, namespace } = fresh();
      const values = [{ bytes: Buffer.from([0, 255]) }, 'ünïcode \ud800', '', 0, false, null];
      for (const value of values) {
        expect(await cache.set('a:b', value)).toBe(true);
        expect(await open(otherSide, namespace).get('a:b')).toEqual(value);
      }
      expect([await cache.has('a:b'), await cache.delete('a:b')]).toEqual([true, true]);
      expect([await cache.has('a:b'), await cache.delete('a:b'), await cache.get('a:b')]).toEqual([
        false,
        false,
        undefined,
      ]);
    });

    it('sets a TTL, and removes it with a write that has none', async () => {
      const { cache, ttl } = fresh();
      await cache.set('a', 1, 5 * MINUTE);
      expect(ttl('a')).toBe(5);
      await cache.set('a', 2);
      expect(ttl('a')).toBe(-1);
      await cache.set('a', 3, Number.MAX_SAFE_INTEGER);
      expect(await cache.get('a')).toBe(3);
    });

    it('frees an expired entry that is never read again', async () => {
      const { cache, namespace } = fresh();
      expect(await cache.set('a', 1, 20.5)).toBe(true);
      await expect.poll(() => smalti.map(`keyv:${namespace}`).size(), { timeout: 10_000 }).toBe(0);
    });

    it('iterates over and clears one namespace, even if it is a prefix of another', async () => {
      const { cache, namespace } = fresh();
      const other = open(smalti, `${namespace}:more`);
      await Promise.all([cache.set('b', 2), cache.set('a', 1), other.set('a', 'other')]);
      expect(await entriesOf(cache)).toEqual([
        ['a', 1],
        ['b', 2],
      ]);
      await cache.clear();
      expect([await entriesOf(cache), await other.get('a')]).toEqual([[], 'other']);
    });

    it('has the batch methods', async () => {
      const { cache, ttl } = fresh();
      expect(
        await cache.setMany([
          { key: 'a', value: 1, ttl: 3 * MINUTE },
          { key: 'b', value: 2 },
        ]),
      ).toEqual([true, true]);
      expect([ttl('a'), ttl('b')]).toEqual([3, -1]);
      expect(await cache.getMany(['b', 'none', 'a'])).toEqual([2, undefined, 1]);
      expect(await cache.hasMany(['none', 'a'])).toEqual([false, true]);
      expect(await cache.deleteMany(['a', 'none'])).toEqual(version === 5 ? false : [true, false]);
      expect(await cache.getMany(['a', 'b'])).toEqual([undefined, 2]);
      expect([await cache.getMany([]), await cache.setMany([])]).toEqual([[], []]);
    });
  });

  it('reports a failed read as one error event, and as a miss', async () => {
    const [cache, errors] = [open(await closedSmalti(), 'closed'), [] as unknown[]];
    cache.on('error', (error) => errors.push(error));
    expect(await cache.get('a')).toBeUndefined();
    expect(errors).toMatchObject([{ code: 'GROUP_CLOSED' }]);
  });

  describe('when several Keyv instances are given one store', () => {
    const [[, smalti]] = sides;
    function shared() {
      const name = randomUUID();
      const store =
        version === 5 ? new SmaltiKeyv5Store(smalti, { name }) : new SmaltiKeyvStore(smalti, { name });
      const adopt = (namespace?: string): Cache & { namespace?: string | undefined } => {
        const options = namespace === undefined ? {} : { namespace };
        return store instanceof SmaltiKeyv5Store ? new Keyv5(store, options) : new Keyv(store, options);
      };
      return { store, adopt, name };
    }

    it.each([
      ['tokens', 'profiles'],
      [undefined, 'profiles'],
      ['tokens', undefined],
    ])('the namespace %s refuses the namespace %s, and keeps its entries', async (first, second) => {
      const { adopt } = shared();
      const cache = adopt(first);
      await cache.set('ada', 1);
      expect(() => adopt(second)).toThrow('create a store for each Keyv');
      expect(await cache.get('ada')).toBe(1);
    });

    it.each(['tokens', undefined])(
      'they may all have the namespace %s, and none may change it',
      async (namespace) => {
        const { adopt } = shared();
        const [one, two] = [adopt(namespace), adopt(namespace)];
        await one.set('ada', 1);
        expect(await two.get('ada')).toBe(1);
        expect(() => Object.assign(two, { namespace: 'other' })).toThrow('create a store for each Keyv');
      },
    );

    it("a sole Keyv may change its namespace, and a program's own error listener does not count", async () => {
      const { adopt, store, name } = shared();
      store.on('error', () => {});
      const cache = adopt('first');
      cache.namespace = 'second';
      await cache.set('ada', 1);
      expect(await smalti.map(`${name}:second`).size()).toBe(1);
    });
  });

  it('reports a failed write as an error event', async () => {
    const [cache, errors] = [open(await closedSmalti(), 'closed'), [] as unknown[]];
    cache.on('error', (error) => errors.push(error));
    expect(await cache.set('a', 1)).toBe(false);
    expect(errors).toMatchObject([{ code: 'GROUP_CLOSED' }]);
  });
});

describe('one store for Keyv 5 instances with different namespaces', () => {
  const [[, smalti]] = sides;
  function shared(useKeyPrefix: boolean) {
    const name = randomUUID();
    const store = new SmaltiKeyv5Store(smalti, { name });
    const adopt = (namespace: string) => new Keyv5(store, { namespace, useKeyPrefix, throwOnErrors: true });
    return { name, store, tokens: adopt('tokens'), profiles: adopt('profiles') };
  }

  it('keeps their entries apart, in the map that release 0.3.0 has used', async () => {
    const { name, tokens, profiles } = shared(true);
    await tokens.set('ada', 1);
    await profiles.set('ada', 2);
    expect([await tokens.get('ada'), await profiles.get('ada')]).toEqual([1, 2]);
    expect(await smalti.map(`${name}:profiles`).size()).toBe(2);
    await profiles.delete('ada');
    expect([await tokens.has('ada'), await profiles.has('ada')]).toEqual([true, false]);
  });

  it('fails the calls that do not show their namespace', async () => {
    const { store, tokens } = shared(false);
    for (const call of [() => tokens.set('ada', 1), () => store.clear(), () => store.iterator().next()])
      await expect(call()).rejects.toThrow('create a store for each Keyv');
  });
});

describe('SmaltiKeyvStore', () => {
  const [[, smalti]] = sides;

  it('uses the map of its name without a namespace, and deletes a value that is written already expired', async () => {
    const cache = new Keyv(new SmaltiKeyvStore(smalti, { name: 'pages' }));
    await cache.set('a', 1);
    expect(await smalti.map('pages').has('a')).toBe(true);
    await cache.setRaw('a', { value: 2, expires: Date.now() - 1 });
    expect(await smalti.map('pages').has('a')).toBe(false);
  });

  it('keeps a namespace that the program has assigned to the store', async () => {
    const store = new SmaltiKeyvStore(smalti, { name: 'assigned' }).on('error', () => {});
    store.namespace = 'pages';
    await new Keyv(store).set('a', 1);
    expect([await new Keyv(store).get('a'), await smalti.map('assigned:pages').size()]).toEqual([1, 1]);
  });

  it('names the right class when Keyv 5 is given it', () => {
    expect(() => new Keyv5({ store: new SmaltiKeyvStore(smalti) })).toThrow(
      'with Keyv 5, use SmaltiKeyv5Store',
    );
  });
});

it.each([Number.NaN, '1h'])('refuses the TTL %s, which would otherwise never expire', async (ttl) => {
  for (const [, smalti] of sides) {
    const [store, key] = [new SmaltiKeyv5Store(smalti), randomUUID()];
    await expect(store.set(key, 'a', ttl as number)).rejects.toMatchObject({ code: 'BAD_OPTION' });
    expect(await store.has(key)).toBe(false);
  }
});
