import { runInNewContext } from 'node:vm';
import { jsonCodec, textCodec } from '@smalti/core';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { cborCodec } from '../../src/index.ts';
import { collectAll, setUp } from '../support.ts';

class Money {
  currency = 'EUR';
  #cents = 4_200;
  get cents(): number {
    return this.#cents;
  }
}

class Price extends Money {}

const hiddenNames = new WeakMap<object, string>();
/** TypeScript compiles private fields to this form for older targets. */
class Compiled {
  get name(): string | undefined {
    return hiddenNames.get(this);
  }
}

describe('the default codec', () => {
  it.each<[string, unknown]>([
    ['a Date', new Date(0)],
    ['a Date', runInNewContext('new Date(0)')],
    ['a Temporal.Instant', Reflect.get(globalThis, 'Temporal').Now.instant()],
    ['a URL', new (class Link extends URL {})('http://a/')],
    ['a Map', new Map([['tea', 2]])],
    ['a Set', Object.assign(new Set(['tea']), { note: 1 })],
    ['an Error', Object.assign(new Error('sold out'), { code: 1 })],
    ['a RegExp', /a/g],
    ['a promise (await it first)', Promise.resolve(1)],
    ['bytes', Buffer.of(1)],
    ['bytes', Float64Array.of(1)],
    ['an ArrayBuffer', new ArrayBuffer(1)],
    ['a URLSearchParams', new URLSearchParams('a=1')],
    ['NaN', Number.NaN],
    ['-Infinity', Number.NEGATIVE_INFINITY],
    ['undefined', undefined],
    ['a function', () => 1],
    ['an instance of Money with private content', new Money()],
    ['an instance of Price with private content', new Price()],
    ['an instance of Compiled with private content', new Compiled()],
    ['an object with inherited properties', Object.create({ role: 'admin' })],
    ['an array with the property "ada"', Object.assign([], { ada: 1 })],
  ])('refuses %s in every kind of write', async (what, part) => {
    const { collections, log } = setUp();
    const value = { 'line items': [1, part] };
    const writes = [
      () => collections.map('m').set('k', value),
      () => collections.map('m').update('k', () => value),
      () => collections.cell('c').compareExchange(undefined, value),
      () => collections.once('o').set(value),
      () => collections.vec('v').push(value),
      () => collections.priorityQueue('p').set('k', 1, value),
      () => collections.queue('q').put(value),
      () => collections.queue('q').schedules.set('s', '@daily', value),
      () => collections.transaction((tx) => tx.on(collections.cell('c')).set(value)),
    ];
    for (const write of writes)
      await expect(write()).rejects.toMatchObject({
        code: 'ENCODING',
        outcome: 'not-applied',
        message: expect.stringContaining(
          `value["line items"][1] is ${what}, which JSON does not keep; convert it`,
        ),
      });
    expect(log).toEqual([]);
  });

  it('accepts the values whose content comes back', async () => {
    class User {
      name = 'Ada';
      get initial(): string {
        return this.#first();
      }
      #first(): string {
        return this.name.slice(0, 1);
      }
    }
    class Empty {}
    class Link extends URL {
      override toJSON(): string {
        return this.href;
      }
    }
    const vec = setUp().collections.vec('v');
    const ofOtherRealm = runInNewContext('({ a: [{}] })');
    await vec.extend([new User(), new Empty(), Object.create(null), { a: undefined }, ofOtherRealm]);
    await vec.extend([new Link('http://a/'), Object.assign(new Money(), { toJSON: () => 42 })]);
    expect(await collectAll(vec)).toEqual([{ name: 'Ada' }, {}, {}, {}, { a: [{}] }, 'http://a/', 42]);
  });

  it('accepts the classes of libraries, and a toJSON that the program has added to a built-in class', async () => {
    class Decimal {
      readonly [Symbol.toStringTag] = 'Decimal';
      toJSON(): string {
        return '1.5';
      }
    }
    class Cart extends EventTarget {
      items = 2;
    }
    const patched = runInNewContext('Set.prototype.toJSON = function () { return [...this] }; new Set([1])');
    const vec = setUp().collections.vec('v');
    vi.stubGlobal('Decimal', Decimal);
    onTestFinished(() => void vi.unstubAllGlobals());
    await vec.extend([new Decimal(), new Cart(), patched]);
    expect(await collectAll(vec)).toEqual(['1.5', { items: 2 }, [1]]);
  });

  it.each<[string, unknown, unknown]>([
    ['a Date', new Date(0), '1970-01-01T00:00:00.000Z'],
    ['a URL', new URL('http://a/'), 'http://a/'],
    ['an array with undefined', [undefined], [null]],
  ])('advises a codec for %s that keeps the stored entries', async (_, value, converted) => {
    const { collections } = setUp();
    await collections.map('m').set('seats', 5);
    await expect(collections.map('m').set('new', value)).rejects.toThrow('{ codec: jsonCodec() }');
    const advised = collections.map('m', { codec: jsonCodec() });
    await advised.set('new', value);
    expect([await advised.get('seats'), await advised.get('new')]).toEqual([5, converted]);
  });

  it.each([new Map(), 1n, Buffer.of(1)])('advises CBOR for %o only in a new collection', async (value) => {
    await expect(setUp().collections.cell('c').set(value)).rejects.toThrow(
      /convert it.*a new collection can instead use cborCodec.*cannot read values that are stored as JSON$/,
    );
  });

  it('refuses lost content in the result of toJSON, but accepts its conversions', async () => {
    const withToJson = (content: unknown) => ({
      content,
      toJSON() {
        return { ...this };
      },
    });
    const cell = setUp().collections.cell('c');
    await cell.set(withToJson(new Date(0)));
    await expect(cell.set({ cart: withToJson(new Map([['tea', 2]])) })).rejects.toMatchObject({
      code: 'ENCODING',
      message: expect.stringContaining('value.cart.toJSON().content is a Map'),
    });
    expect(await cell.get()).toEqual({ content: '1970-01-01T00:00:00.000Z' });
  });

  it('checks the output of a schema', async () => {
    const validate = (value: unknown) => ({ value: new Date(value as string) });
    const cell = setUp().collections.cell('c', {
      schema: { '~standard': { version: 1, vendor: 't', validate } },
    });
    await expect(cell.set('2001-01-01' as never)).rejects.toThrow('value is a Date');
  });

  it('reads what jsonCodec has converted, and compares no Map with it', async () => {
    const { collections } = setUp();
    const value = { when: new Date(0), tags: new Map([['a', 1]]) };
    await collections.cell('c', { codec: jsonCodec() }).set({ ...value, tags: {} });
    const cell = collections.cell('c');
    expect(await cell.get()).toEqual({ when: '1970-01-01T00:00:00.000Z', tags: {} });
    expect((await cell.compareExchange(value, 1)).exchanged).toBe(false);
    expect((await cell.compareExchange({ when: new Date(0), tags: {} }, 1)).exchanged).toBe(true);
  });
});

it('other codecs refuse what they would lose', async () => {
  const { collections, log } = setUp();
  const [cbor, text] = [cborCodec(), textCodec].map((codec) => collections.cell('c', { codec } as never));
  await expect(cbor?.set(new Map([['a', new Money()]]))).rejects.toThrow('an instance of Money');
  await expect(cbor?.set(new Headers({ a: 'b' }))).rejects.toMatchObject({ code: 'ENCODING' });
  await expect(text?.set({ a: 1 })).rejects.toThrow('an object is not a string');
  expect(log).toEqual([]);
});

it('jsonCodec() drops what its user has chosen to drop', async () => {
  const cell = setUp().collections.cell('c', { codec: jsonCodec() });
  await cell.set({ ratio: Number.NaN, onDone() {}, price: new Money() });
  expect(await cell.get()).toEqual({ ratio: null, price: { currency: 'EUR' } });
});

describe('a lone surrogate', () => {
  const cut = '😀'.slice(0, 1);

  it('is refused where two texts would be stored alike', async () => {
    const { collections, log } = setUp();
    const calls = [
      async () => collections.map(cut),
      async () => collections.lock(cut),
      () => collections.map('m').set(cut, 1),
      () => collections.map('m').get(cut),
      () => collections.set('s').add(cut),
      () => collections.cell('c', { codec: textCodec }).set(cut),
      () => collections.queue('q').put(1, { dedupKey: cut }),
    ];
    for (const call of calls) await expect(call()).rejects.toThrow('lone surrogate "\\ud83d" at index 0');
    expect(log).toEqual([]);
  });

  it('is kept in JSON, and does no harm in the reason of a failure', async () => {
    const queue = setUp().collections.queue('q', { attempts: 1 });
    await queue.put(cut);
    await (await queue.take())?.retry(0, { reason: cut });
    expect(await collectAll(queue.dead)).toMatchObject([{ value: cut, reason: '\ufffd' }]);
  });

  it('has its own counter in a rate limiter', async () => {
    const limiter = setUp().collections.rateLimiter('r', { limit: 1, windowMs: 60_000 });
    const decisions = await Promise.all(
      ['\ud83d', '\ud83e', '\ufffd', '\ud83d'].map((key) => limiter.consume(key)),
    );
    expect(decisions.map(({ allowed }) => allowed)).toEqual([true, true, true, false]);
  });
});

it('a copy of a map fails rather than merge two keys of bytes', async () => {
  const map = setUp().collections.map('m');
  await map.extend([0xfe, 0xff].map((byte) => [Uint8Array.of(byte), byte]));
  const { getSnapshot } = await map.mirror();
  expect(getSnapshot).toThrow('several keys that are not UTF-8');
  await expect(map.watch({ from: 0 }).next()).rejects.toMatchObject({ code: 'ENCODING' });
  expect(await map.get(Uint8Array.of(0xfe))).toBe(0xfe);
});
