import { describe, expect, it } from 'vitest';
import type { Collections, Schema } from '../../src/index.ts';
import { collectAll, setUp } from '../support.ts';

interface Product {
  name: string;
  price: number;
  [field: string]: unknown;
}

/** Returns a schema that rejects a value for which `change` returns undefined. */
function schemaOf<V>(change: (value: V) => V | undefined, isAsync = false): Schema<V> {
  const validate = (given: unknown) => {
    const value = change(given as V);
    return value === undefined ? { issues: [{ message: 'invalid' }] } : { value };
  };
  return {
    '~standard': { version: 1, vendor: 't', validate: isAsync ? async (given) => validate(given) : validate },
  };
}

const toCents = (product: Product): Product => ({ ...product, price: product.price * 100 });
/** Rejects its own output, because it parses `count`. */
const parseCount = (product: Product): Product | undefined =>
  typeof product.count === 'string' ? { ...product, count: Number(product.count) } : undefined;
const TEA: Product = { name: 'Tea', price: 5 };
const TWICE = { code: 'BAD_OPTION', outcome: 'not-applied', message: expect.stringMatching(/a second time/) };
const rename = (product: Product | undefined): Product => ({ ...(product as Product), name: 'Green tea' });

describe.each([false, true])(
  'a write that starts from a stored value (asynchronous schema: %s)',
  (isAsync) => {
    async function stored(change: (product: Product) => Product | undefined = toCents, first = TEA) {
      const smalti = setUp().collections;
      const options = { schema: schemaOf(change, isAsync) };
      const [map, cell] = [smalti.map('map', options), smalti.cell('cell', options)];
      await Promise.all([map.set('tea', { ...first }), cell.set({ ...first })]);
      return { smalti, options, map, cell };
    }
    type Stored = Awaited<ReturnType<typeof stored>>;

    it.each<[string, (all: Stored) => Promise<unknown>]>([
      ['update of a map', ({ map }) => map.update('tea', rename)],
      ['update of a cell', ({ cell }) => cell.update(rename)],
      ['update of the field', ({ cell }) => cell.update((old) => ({ ...TEA, price: (old?.price ?? 0) + 1 }))],
      [
        'compareExchange',
        async ({ cell }) => cell.compareExchange(await cell.get(), rename(await cell.get())),
      ],
      ['set of what get has returned', async ({ map }) => map.set('tea', (await map.get('tea')) as Product)],
      ['a copy of all entries', async ({ map }) => map.extend(await collectAll(map))],
      [
        'set of an entry in a transaction',
        ({ smalti, map }) =>
          smalti.transaction(async (tx) => tx.on(map).set('tea', rename(await tx.on(map).get('tea')))),
      ],
      [
        'set of a cell in a transaction',
        ({ smalti, cell }) =>
          smalti.transaction(async (tx) => tx.on(cell).set(rename(await tx.on(cell).get()))),
      ],
      [
        'set in a transaction that has read all entries',
        ({ smalti, map }) =>
          smalti.transaction(async (tx) => {
            for (const [key, old] of await collectAll(tx.on(map).entries())) tx.on(map).set(key, rename(old));
          }),
      ],
      [
        'set in a transaction that depends on an earlier read',
        async ({ smalti, map }) => {
          const { value, unchanged } = await map.see('tea');
          return await smalti.transaction((tx) => tx.on(map).set('tea', rename(value)), { if: [unchanged] });
        },
      ],
      [
        'set of a vec in a transaction',
        async ({ smalti, options }) => {
          const vec = smalti.vec('vec', options);
          await vec.push(TEA);
          return await smalti.transaction(async (tx) => tx.on(vec).set(0, rename(await tx.on(vec).get(0))));
        },
      ],
      [
        'updateValue of a priority queue in a transaction',
        async ({ smalti, options }) => {
          const queue = smalti.priorityQueue('ranks', options);
          await queue.extend([{ key: 'tea', priority: 1, value: TEA }]);
          return await smalti.transaction(async (tx) =>
            tx.on(queue).updateValue('tea', rename((await tx.on(queue).min())?.value)),
          );
        },
      ],
      [
        'compareExchange of a priority queue',
        async ({ smalti, options }) => {
          const queue = smalti.priorityQueue('ranks', options);
          const { current } = await queue.compareExchange('tea', undefined, TEA, { priority: 1 });
          return await queue.compareExchange('tea', current, rename(current));
        },
      ],
      [
        'put of the value of a job',
        async ({ smalti, options }) => {
          const queue = smalti.queue('q', options);
          await queue.put(TEA);
          return await queue.put((await queue.take())?.value as Product);
        },
      ],
    ])('is refused as %s if the schema would transform it twice', async (_, write) => {
      const all = await stored();
      await expect(write(all)).rejects.toMatchObject({ ...TWICE, details: { path: ['price'] } });
      expect([await all.map.get('tea'), await all.cell.get()]).toEqual(Array(2).fill({ ...TEA, price: 500 }));
    });

    it('is refused if the schema changes its argument, or rejects its output', async () => {
      const inPlace = await stored((product) => Object.assign(product, toCents(product)));
      await expect(inPlace.cell.update(rename)).rejects.toMatchObject(TWICE);
      const { cell } = await stored((product) => parseCount(toCents(product)), { ...TEA, count: '1' });
      await expect(cell.update((old) => ({ ...rename(old), count: '2' }))).rejects.toMatchObject(TWICE);
    });

    it('is refused as a sum in a transaction', async () => {
      const smalti = setUp().collections;
      const cell = smalti.cell('c', { schema: schemaOf((dollars: number) => dollars * 100, isAsync) });
      await cell.set(5);
      const add = smalti.transaction(async (tx) => tx.on(cell).set(((await tx.on(cell).get()) ?? 0) + 1));
      await expect(add).rejects.toMatchObject(TWICE);
    });

    it('is refused as a text in a transaction only if it is an edit of the stored text', async () => {
      const smalti = setUp().collections;
      const cell = smalti.cell('c', { schema: schemaOf((text: string) => `hash(${text})`, isAsync) });
      const replace = (next: (old?: string) => string) =>
        smalti.transaction(async (tx) => tx.on(cell).set(next(await tx.on(cell).get())));
      await cell.set('old');
      for (const edit of [
        (old = '') => `${old}!`,
        (old = '') => old.slice(2, 6),
        (old = '') => old.replace('l', 'x'),
      ])
        await expect(replace(edit)).rejects.toMatchObject(TWICE);
      await replace(() => 'new');
      expect(await cell.get()).toBe('hash(new)');
    });

    it("succeeds with either of the error's remedies", async () => {
      const { smalti, map } = await stored();
      await smalti.map('map', { schema: schemaOf((product: Product) => product) }).update('tea', rename);
      expect(await map.get('tea')).toEqual({ name: 'Green tea', price: 500 });
      await map.set('tea', { ...TEA, price: 7 });
      expect((await map.get('tea'))?.price).toBe(700);
    });

    let now = 1_800_000_000_000;
    it.each<[string, (product: Product) => Product, Partial<Product>]>([
      ['adds a default', (product) => ({ stock: 0, ...product }), { stock: 0 }],
      ['normalizes', (product) => ({ ...product, name: product.name.toLowerCase() }), { name: 'green tea' }],
      ['derives a field', (product) => ({ ...product, slug: product.name.length }), { slug: 9 }],
      ['stamps a time', (product) => ({ ...product, at: now++ }), { at: expect.any(Number) }],
      ['stamps a date', (product) => ({ ...product, at: new Date(now++).toISOString() }), {}],
    ])('succeeds if the schema %s', async (_, change, fields) => {
      const { smalti, map, options } = await stored(change);
      await smalti.map('old').set('tea', TEA);
      for (const each of [map, smalti.map('old', options)])
        expect((await each.update('tea', rename)).value).toMatchObject({
          name: 'Green tea',
          price: 5,
          ...fields,
        });
    });

    it('succeeds with a fresh input', async () => {
      const { smalti, map } = await stored();
      expect((await map.update('new', () => TEA)).value.price).toBe(500);
      await smalti.transaction(async (tx) => {
        if (await tx.on(map).get('tea')) tx.on(map).set('tea', { ...TEA, price: 7 });
      });
      expect((await map.get('tea'))?.price).toBe(700);
      const { cell } = await stored(parseCount, { ...TEA, count: '1' });
      expect((await cell.update((old) => ({ ...rename(old), count: '2' }))).value.count).toBe(2);
    });
  },
);

it('indexOf finds an item by its input, and by what a read has returned', async () => {
  const vec = setUp().collections.vec('vec', { schema: schemaOf(toCents) });
  await vec.extend([{ ...TEA, price: 1 }, TEA]);
  expect([await vec.indexOf(TEA), await vec.indexOf((await vec.get(1)) as Product)]).toEqual([1, 1]);
});

describe('a stored schedule', () => {
  const DAILY = '0 8 * * *';

  async function valueOfRun<V>(smalti: Collections, schema: Schema<V>, id = 'ada'): Promise<V | undefined> {
    const queue = smalti.queue('q', { schema });
    await queue.schedules.runNow(id);
    const job = await queue.take({ timeoutMs: 0 });
    await job?.done();
    return job?.value;
  }

  it.each([
    [toCents, TEA, { price: 500 }],
    [parseCount, { ...TEA, count: '2' }, { count: 2 }],
    [(product: Product) => ({ ...product, price: Math.floor(product.price / 5) }), TEA, { price: 1 }],
  ])('keeps its value when its options are edited (%#)', async (change, value, output) => {
    for (const hasTicket of [false, true]) {
      const [smalti, schema] = [setUp({ hasTicket }).collections, schemaOf(change)];
      const { schedules } = smalti.queue('q', { schema });
      await schedules.set('ada', DAILY, value);
      expect((await schedules.set('ada', DAILY, value)).changed).toBe(false);
      const ada = await schedules.get('ada');
      await schedules.set('ada', DAILY, ada?.value as Product, { ...ada?.options, attempts: 9 });
      expect((await schedules.get('ada'))?.options.attempts).toBe(9);
      expect(await valueOfRun(smalti, schema)).toMatchObject(output);
    }
  });

  it('refuses a copy of its value, and follows the remedies', async () => {
    const [smalti, schema] = [setUp().collections, schemaOf(toCents)];
    const { schedules } = smalti.queue('q', { schema });
    await schedules.set('ada', DAILY, TEA);
    const value = (await schedules.get('ada'))?.value as Product;
    await expect(schedules.set('ada', DAILY, rename(value))).rejects.toMatchObject(TWICE);
    await expect(schedules.set('bob', DAILY, value)).rejects.toMatchObject(TWICE);
    await smalti.queue('q').schedules.set('ada', DAILY, { ...value }, { attempts: 9 });
    expect(await valueOfRun(smalti, schema)).toMatchObject({ price: 500 });
    await schedules.delete('ada');
    await schedules.set('ada', DAILY, { ...value });
    expect(await valueOfRun(smalti, schema)).toMatchObject({ price: 50_000 });
  });

  it('transforms an input that a producer without a schema has stored', async () => {
    const [smalti, schema] = [setUp().collections, schemaOf(toCents)];
    await smalti.queue('q').schedules.set('ada', DAILY, TEA);
    const { schedules } = smalti.queue('q', { schema });
    await schedules.set('ada', DAILY, (await schedules.get('ada'))?.value as Product);
    expect(await valueOfRun(smalti, schema)).toMatchObject({ price: 500 });
  });

  it("has its value checked by the worker's schema, with an origin for each schedule of a setAll", async () => {
    const smalti = setUp().collections;
    await smalti.queue('q', { schema: schemaOf(toCents) }).schedules.setAll([
      { id: 'free', expression: DAILY, value: { ...TEA, price: 0 } },
      { id: 'ada', expression: DAILY, value: TEA },
    ]);
    const positive = schemaOf((product: Product) => (product.price > 0 ? toCents(product) : undefined));
    expect(await valueOfRun(smalti, positive)).toMatchObject({ price: 500 });
    const queue = smalti.queue('q', { schema: positive });
    await queue.schedules.runNow('free');
    await queue.put(TEA);
    expect((await queue.take())?.schedule).toBeUndefined();
    expect(await queue.dead.size()).toBe(1);
  });

  it('of a ticket holder reaches a worker that has validate', async () => {
    const queue = setUp({ hasTicket: true }).collections.queue('q', { schema: schemaOf(parseCount) });
    await queue.schedules.set('ada', DAILY, { ...TEA, count: '2' });
    await queue.schedules.runNow('ada');
    const validate = schemaOf((product: Product) => (product.count === 2 ? product : undefined));
    const received = new Promise((resolve) => void queue.work((job) => resolve(job.value), { validate }));
    expect(await received).toMatchObject({ count: 2 });
  });
});
