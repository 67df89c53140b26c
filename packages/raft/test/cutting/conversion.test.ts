import { often } from '@smalti/config/thorough';
import { type CheckpointView, fromHex, type SnapshotItem, type SnapshotSpan, toHex } from '@smalti/core';
import { type CheckpointFormat, verifyCheckpoint } from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { type CheckpointBase, CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';
import { fitFrontier, keysToConvert } from '../../src/cutting/conversion-ranges.ts';
import { cutAll, header, runWalk, seededBytes, ViewStore } from './fixtures.ts';

/** The formats before and after a conversion. */
type Formats = readonly [before: CheckpointFormat, after: CheckpointFormat];

const SHRINKING: Formats = [
  { version: 1, minBytes: 400, targetBytes: 480, maxBytes: 700 },
  { version: 2, minBytes: 256, targetBytes: 330, maxBytes: 700 },
];
/** In these formats, many nodes end because the next entry does not fit. */
const OVERFLOWING: Formats = [
  { version: 1, minBytes: 256, targetBytes: 399, maxBytes: 400 },
  { version: 2, minBytes: 256, targetBytes: 390, maxBytes: 400 },
];
const [UNKEYED, KEYED] = SHRINKING;

function formatAt(frontier: Uint8Array | 'all', [before, after] = SHRINKING): CheckpointFormat {
  if (frontier === 'all') return after;
  if (frontier.length === 0) return before;
  const { minBytes, targetBytes } = before;
  return { ...after, unconverted: { fromKey: toHex(frontier), minBytes, targetBytes } };
}

const digits = (id: number) => String(id).padStart(6, '0');
const shortKey = (id: number): Uint8Array => Buffer.from(digits(id));
/** Inner nodes hold 64 bytes of a key in these formats, and a key of 800 bytes does not fit in a leaf. */
const KEY_LENGTHS = [6, 63, 6, 64, 65, 6, 800];
const mixedKey = (id: number) =>
  Buffer.from(id === 0 ? '' : digits(id).padEnd(KEY_LENGTHS[id % 7] as number));
/** Forty neighbours share 64 bytes, which are the whole key of the first one. */
const prefixedKey = (id: number) =>
  Buffer.from(digits(id - (id % 40)).padEnd(64) + (id % 40 === 0 ? '' : digits(id)));

interface Row {
  readonly item: SnapshotItem;
  readonly span: SnapshotSpan;
  /** The row's rank in the view, or null if it was written later. */
  rank: number | null;
}

/** Numbered items, which are cut as a paged member does it, or as an unpaged one does. */
class State {
  readonly store = new ViewStore();
  readonly rows = new Map<number, Row>();
  view: CheckpointView = this.store.views.open(null);
  /** False for a machine that has its own database. */
  isPaged = true;
  readonly #keyOf: (id: number) => Uint8Array;
  #base: CheckpointBase | null = null;
  #writes = 0;

  /** Starts with `count` items, which have the even numbers. */
  constructor(count: number, valueBytes: (i: number) => number, keyOf = shortKey) {
    this.#keyOf = keyOf;
    for (let i = 0; i < count; i++) this.set(2 * i, valueBytes(i));
  }

  get sorted(): Row[] {
    return [...this.rows].sort(([a], [b]) => a - b).map(([, row]) => row);
  }

  set(id: number, valueBytes: number): void {
    const value = Buffer.from(String(++this.#writes).padEnd(valueBytes));
    this.rows.set(id, { item: { key: this.#keyOf(id), value }, span: { length: 1 }, rank: null });
  }

  cutUnpaged(format: CheckpointFormat) {
    const cut = this.#cut(format, ({ span }) => span);
    this.#base = cut.base;
    return cut;
  }

  /** Also stores the chunks, and moves to the new view. */
  cutPaged(format: CheckpointFormat) {
    const { views, chunks } = this.store;
    views.clearCache();
    const readsBefore = views.coldReads;
    const cut = this.#cut(format, ({ rank }) =>
      rank === null ? { length: 1 } : this.view.span(rank, rank + 1),
    );
    for (const { name, bytes } of cut.chunks) chunks.set(name, bytes);
    this.view = views.open(cut.result);
    views.adopt(this.view);
    for (const [rank, row] of this.sorted.entries()) row.rank = rank;
    return { ...cut, reads: views.coldReads - readsBefore };
  }

  /** Returns the format of the conversion's next step. */
  nextFormat(stepBytes: number): CheckpointFormat {
    return formatAt(this.store.views.nextFrontier(stepBytes) ?? expect.unreachable());
  }

  #cut(format: CheckpointFormat, spanOf: (row: Row) => SnapshotSpan) {
    const rows = this.sorted;
    let requestedItems = 0;
    const items = (from: number, to: number) => {
      requestedItems += to - from;
      return rows.slice(from, to).map(({ item }) => item);
    };
    const source = { length: rows.length, isPaged: this.isPaged, items, spans: () => rows.map(spanOf) };
    const sections = new Map([['machine', source]]);
    const cutter = new CheckpointCutter({
      header: header(format),
      sections,
      hasher: simHasher,
      base: this.#base,
    });
    const chunks = [];
    const shares = [cutter.share];
    while (cutter.result === null) {
      chunks.push(...cutter.step(1_000));
      shares.push(cutter.share);
    }
    return { result: cutter.result, base: cutter.base, done: cutter.done, chunks, shares, requestedItems };
  }
}

/** Returns a function that draws whole numbers below its argument. */
function seededRandom(seed: number): (below: number) => number {
  const numbers = new Uint16Array(seededBytes(8_192, seed).buffer);
  let at = 0;
  return (below) => (numbers[at++ % numbers.length] as number) % below;
}

function expectCanonicalCuts(state: State, format: CheckpointFormat): void {
  const { name } = cutAll({ machine: state.sorted.map(({ item }) => item) }, format).checkpoint;
  expect({
    unpaged: state.cutUnpaged(format).result.name,
    paged: state.cutPaged(format).result.name,
  }).toEqual({ unpaged: name, paged: name });
}

describe.each([
  ['short keys', SHRINKING, shortKey],
  ['overflowing nodes', OVERFLOWING, shortKey],
  ['keys of all lengths', OVERFLOWING, mixedKey],
  ['long common prefixes', SHRINKING, prefixedKey],
] as const)('a converting tree with %s', (_, formats, keyOf) => {
  const VALUE_BYTES = [10, 110, 200, 250, 300, 380, 380, 750];

  it('equals a full cut after any changes and moves of the frontier', () => {
    for (let seed = 0; seed < often(1, 40); seed++) {
      const random = seededRandom(seed);
      const valueBytes = () => VALUE_BYTES[random(VALUE_BYTES.length)] as number;
      const state = new State(200, valueBytes, keyOf);
      for (const frontier of [
        0, 9, 20, 40, 40, 70, 100, 60, 150, 200, 200, 300, 390, 999, 999, 999, 300, 0,
      ]) {
        for (let i = 0; i < 8; i++) state.set(random(400), valueBytes());
        const from = random(400);
        for (let id = from + random(16); id >= from; id--) state.rows.delete(id);
        const key = frontier === 0 ? new Uint8Array(0) : keyOf(frontier);
        state.isPaged = frontier % 3 !== 0;
        expectCanonicalCuts(state, formatAt(frontier === 999 ? 'all' : key, formats));
      }
    }
  });

  it('finds every key, every gap and every change', () => {
    const state = new State(120, (i) => VALUE_BYTES[i % VALUE_BYTES.length] as number, keyOf);
    state.cutPaged(formats[0]);
    for (const frontier of [keyOf(131), 'all'] as const) {
      const earlier = state.view.root;
      state.set(100, 20);
      const { result } = state.cutPaged(formatAt(frontier, formats));
      const ids = Array.from({ length: 241 }, (_, id) => id);
      const found = ids.map((id) => state.view.seek(keyOf(id)));
      expect(found.map(({ rank }) => rank)).toEqual(ids.map((id) => Math.ceil(id / 2)));
      expect(found.map(({ value }) => value && Buffer.from(value).toString())).toEqual(
        ids.map((id) => state.rows.get(id)?.item.value.toString()),
      );
      expect([...(state.view.changesSince(earlier) ?? [])].map(({ key }) => toHex(key))).toEqual([
        toHex(keyOf(100)),
      ]);
      const verified = runWalk(
        verifyCheckpoint(result.name, simHasher),
        (name) => state.store.chunks.get(name) ?? null,
      );
      expect(verified.items).toHaveLength(120);
    }
  });
});

it('a cutter asks a paged snapshot for the changed items alone, and any other snapshot for their neighbours too', () => {
  const state = new State(200, () => 20);
  state.cutPaged(KEYED);
  for (const id of [51, 200]) state.set(id, 30);
  expect(state.cutPaged(KEYED).requestedItems).toBe(2);
  state.isPaged = false;
  for (const id of [51, 200]) state.set(id, 40);
  expect(state.cutPaged(KEYED).requestedItems).toBeGreaterThan(10);
});

describe('a step of a conversion', () => {
  const STEP_BYTES = 10_000;

  it.each([800, 8_000])(
    'costs about its own size among %i items, with skewed values and after a clear',
    (count) => {
      const state = new State(count, (i) => (i < 60 ? 600 : 20));
      state.cutUnpaged(UNKEYED);
      state.cutPaged(UNKEYED);
      for (let step = 0; step < 4; step++) {
        if (step === 2) for (let id = 900; id < 1.8 * count; id++) state.rows.delete(id);
        const format = state.nextFormat(STEP_BYTES);
        const { done, reads } = state.cutPaged(format);
        expect(done).toBeGreaterThan(0.8 * STEP_BYTES);
        expect(done).toBeLessThan(1.6 * STEP_BYTES);
        expect(reads).toBeLessThan(160);
        expect(state.cutUnpaged(format).done).toBeLessThan(1.6 * STEP_BYTES);
      }
    },
  );

  it('reaches the end although each checkpoint appends more than a step', () => {
    const state = new State(100, () => 500);
    state.cutPaged(UNKEYED);
    for (let step = 1; state.store.views.format !== KEYED; step++) {
      expect(step).toBeLessThan(12);
      for (let i = 0; i < 30; i++) state.set(1_000 * step + i, 500);
      state.cutPaged(state.nextFormat(STEP_BYTES));
    }
    expect(state.store.views.nextFrontier(STEP_BYTES)).toBe('all');
  });

  it('starts from the adopted view, and not from one whose install has failed', () => {
    const state = new State(100, () => 500);
    const { views } = state.store;
    expect(views.nextFrontier(STEP_BYTES)).toBeNull();
    state.cutPaged(UNKEYED);
    const converted = state.store.open([], KEYED);
    expect(() => views.repair(converted, () => expect.fail('the install fails'))).toThrow('install fails');
    expect([views.format, views.nextFrontier(STEP_BYTES)]).toEqual([UNKEYED, expect.any(Uint8Array)]);
    views.repair(converted, () => {});
    expect([views.format, views.nextFrontier(STEP_BYTES)]).toEqual([KEYED, 'all']);
  });

  it('is unknown if a chunk is lost, which is read once and is not recorded as damage', () => {
    const state = new State(100, () => 500);
    const { views, chunks } = state.store;
    state.cutPaged(UNKEYED);
    chunks.clear();
    expect([views.nextFrontier(STEP_BYTES), views.nextFrontier(STEP_BYTES)]).toEqual([null, null]);
    expect(views).toMatchObject({ damage: null, coldReads: 1 });
  });

  it('passes keys that are too long for a frontier', () => {
    const prefix = `05${'ff'.repeat(1023)}`;
    expect(fitFrontier(fromHex(`${prefix}01`), fromHex('05'))).toEqual(fromHex(prefix));
    expect(fitFrontier(fromHex(`${prefix}01`), fromHex(prefix))).toEqual(fromHex('06'));
    expect(fitFrontier(fromHex('ff'.repeat(1025)), fromHex('ff'.repeat(1024)))).toBeNull();
  });

  it('covers all keys if the sizes of any nodes change', () => {
    const partial = formatAt(shortKey(5));
    for (const other of [
      { ...KEYED, maxBytes: 701 },
      { ...KEYED, minBytes: 257 },
      { ...UNKEYED, targetBytes: 481 },
    ])
      expect(keysToConvert(partial, other)).toBe('all');
    expect(keysToConvert(partial, partial)).toBe('none');
  });
});

it.each([
  ['scattered changes', (i: number) => 40 * i, 1_700],
  ['appended items', (i: number) => 2_000 + i, 1_700],
  ['changes at the start', (i: number) => i, 1_700],
  ['a late step of a conversion', () => 0, 1_900],
])("a cutter's share of the work rises evenly for %s", (_, idOf, frontier) => {
  const state = new State(1_000, () => 200);
  state.cutPaged(formatAt(shortKey(1_700)));
  for (let i = 0; i < 50; i++) state.set(idOf(i), 200);
  const { shares } = state.cutPaged(formatAt(shortKey(frontier)));
  const rises = shares.slice(1).map((share, i) => share - (shares[i] as number));
  expect([shares[0], shares.at(-1)]).toEqual([0, 1]);
  expect(Math.min(...rises)).toBeGreaterThanOrEqual(0);
  expect(Math.max(...rises)).toBeLessThan(0.25);
});
