import { often } from '@smalti/config/thorough';
import {
  type ApplyContext,
  type ChunkName,
  cursor,
  type Snapshot,
  type SnapshotItem,
  textCodec,
} from '@smalti/core';
import {
  CheckpointCutter,
  type CheckpointHeader,
  type ItemSource,
  itemSource,
} from '@smalti/core/checkpoint';
import { CheckpointViews } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineMachine, mapOf, PagedStore } from '../src/index.ts';

const HEADER = {
  format: { version: 1, minBytes: 256, targetBytes: 300, maxBytes: 400 },
  cluster: 'c3'.repeat(16),
  group: 'a1'.repeat(32),
  anchor: cursor(1, 1),
  time: 0,
  machine: { signature: 'test/1', version: 1 },
  configuration: new Uint8Array(1),
} as CheckpointHeader;

/** Writes checkpoints to memory, and opens views of them. */
class Disk {
  readonly #chunks = new Map<ChunkName, Uint8Array>();
  leases = 0;
  readonly views = new CheckpointViews({
    hasher: simHasher,
    cacheBytes: 50_000,
    store: {
      getNow: (name) => this.#chunks.get(name) ?? null,
      manifests: () => [],
      lease: (root) => {
        this.leases += 1;
        return { root, renew() {}, release: () => void this.leases-- };
      },
    },
  });

  cut(source: ItemSource) {
    const cutter = new CheckpointCutter({
      header: HEADER,
      sections: new Map([['machine', source]]),
      hasher: simHasher,
    });
    while (cutter.result === null)
      for (const { name, bytes } of cutter.step(1e9)) this.#chunks.set(name, bytes);
    return cutter.result;
  }

  /** Returns the number of chunks that `work` reads. */
  countReads(work: () => unknown): number {
    const before = this.views.coldReads;
    work();
    return this.views.coldReads - before;
  }
}

type Model = ReadonlyMap<string, string>;
const bytes = (text: string) => textCodec.encode(text);
const sorted = (model: Model) => [...model].sort(([a], [b]) => (a < b ? -1 : 1));
const itemsOf = (model: Model) =>
  sorted(model).map(([key, value]) => ({ key: bytes(key), value: bytes(value) }));
const textOf = ({ key, value }: SnapshotItem) => [textCodec.decode(key), textCodec.decode(value)];

describe('a paged store', () => {
  const key = fc.nat(15).map((number) => `k${number.toString(16)}`);
  const step = fc.oneof(
    {
      weight: 5,
      arbitrary: fc.tuple(
        fc.constant('set'),
        key,
        fc.constantFrom('a', 'b', 'c'.repeat(150), 'd'.repeat(500)),
      ),
    },
    { weight: 3, arbitrary: fc.tuple(fc.constant('delete'), key) },
    { weight: 1, arbitrary: fc.tuple(fc.constant('clear'), key, key) },
    { weight: 3, arbitrary: fc.tuple(fc.constant('capture')) },
    {
      weight: 3,
      arbitrary: fc.tuple(
        fc.constantFrom('store', 'store', 'store', 'release'),
        fc.constantFrom(0, 0, 0, 1, 2),
      ),
    },
    { weight: 1, arbitrary: fc.tuple(fc.constant('scan'), key, fc.boolean()) },
  );

  it('equals a sorted map, as do its snapshots and their checkpoints, in whatever order they are stored', () => {
    const property = fc.property(fc.array(step, { minLength: 20, maxLength: 70, size: 'max' }), (steps) => {
      const [disk, store, model] = [new Disk(), new PagedStore(), new Map<string, string>()];
      const captures: { snapshot: Snapshot; model: Model }[] = [];
      for (const each of steps) {
        if (each[0] === 'set') {
          store.set(bytes(each[1]), bytes(each[2]));
          model.set(each[1], each[2]);
        } else if (each[0] === 'delete') {
          expect(store.delete(bytes(each[1]))).toBe(model.delete(each[1]));
        } else if (each[0] === 'clear') {
          store.clear(bytes(each[1]), bytes(each[2]));
          for (const name of model.keys()) if (name >= each[1] && name < each[2]) model.delete(name);
        } else if (each[0] === 'capture') {
          captures.push({ snapshot: store.capture(), model: new Map(model) });
        } else if (each[0] === 'scan') {
          const [, from, reverse] = each;
          const expected = sorted(model).filter(([name]) => (reverse ? name <= from : name >= from));
          expect([...store.entries(bytes(from), reverse)].map(textOf)).toEqual(
            reverse ? expected.reverse() : expected,
          );
          expect(store.get(bytes(from))?.length).toBe(model.get(from)?.length);
        } else {
          for (const { snapshot, model: then } of captures.splice(each[1], 1)) {
            const checkpoint = disk.cut(snapshot);
            expect(checkpoint.name).toBe(disk.cut(itemSource(itemsOf(then))).name);
            if (each[0] === 'store')
              expect(disk.countReads(() => snapshot.stored?.(disk.views.open(checkpoint)))).toBe(0);
            snapshot.release();
          }
        }
        expect(store.size).toBe(model.size);
      }
      expect([...store.entries(bytes(''))].map(textOf)).toEqual(sorted(model));
      for (const { snapshot, model: then } of captures) {
        expect(snapshot.items(0, snapshot.length).map(textOf)).toEqual(sorted(then));
        snapshot.release();
      }
      const last = store.capture();
      last.stored(disk.views.open(disk.cut(last)));
      last.release();
      expect([store.overlayBytes, disk.leases]).toEqual([0, 1]);
    });
    void fc.assert(property, { numRuns: often(150, 10_000) });
  });

  it('keeps a value that was changed back to that of a stored snapshot, while a later snapshot has another', () => {
    const [disk, store] = [new Disk(), new PagedStore()];
    const snapshots = ['1', '2'].map((value) => {
      store.set(bytes('k'), bytes(value));
      return store.capture();
    });
    store.set(bytes('k'), bytes('1'));
    for (const snapshot of snapshots) snapshot.stored(disk.views.open(disk.cut(snapshot)));
    expect([...store.entries(bytes(''))].map(textOf)).toEqual([['k', '1']]);
  });
});

describe('a defined machine with paging', () => {
  const definition = defineMachine({
    name: 'example.com/shelves',
    state: { a: mapOf<number>(), b: mapOf<number>() },
    commands: {
      fill: ({ a, b }, count: number) => {
        for (let i = 0; i < count; i++)
          for (const map of [a, b]) map.set(`k${String(i).padStart(4, '0')}`, i);
      },
      clear: ({ a }, fails: boolean, { reject }) => {
        a.clear();
        a.set('new', 1);
        return fails ? reject('no') : a.size;
      },
      thin: ({ a }) => {
        const seen: string[] = [];
        for (const [name, value] of a.entries({ prefix: 'k000' })) {
          seen.push(name);
          a.delete(`k000${value + 1}`);
          if (value === 2) a.set('k0006x', 100);
        }
        return seen;
      },
    },
    queries: {
      sizes: ({ a, b }) => [a.size, b.size],
      last: ({ a }) => [...a.keys({ reverse: true })].slice(0, 2),
    },
  });
  const context = { at: cursor(1, 1), time: 0, version: 1 } as ApplyContext;

  function machines() {
    const [disk, unpaged, paged] = [new Disk(), definition(), definition()];
    unpaged.apply(definition.command('fill', 2_000), context);
    const snapshot = paged.openSnapshot?.(
      disk.views.open(disk.cut(unpaged.createSnapshot(1))),
      1,
    ) as Snapshot;
    paged.installSnapshot(snapshot);
    snapshot.release();
    return { disk, unpaged, paged };
  }

  it('gives the results and the root of an unpaged one, also for writes during an iteration', () => {
    const { disk, unpaged, paged } = machines();
    const [expected, actual] = [unpaged, paged].map((machine) => [
      machine.apply(definition.command('thin', undefined), context),
      machine.query(definition.query('sizes', undefined)),
      machine.query(definition.query('last', undefined)),
      machine.apply(definition.command('clear', false), context),
      disk.cut(machine.createSnapshot(1)).name,
    ]);
    expect(actual).toEqual(expected);
  });

  it('clears a map, and rolls that back, without reading its items or holding them in memory', () => {
    const { disk, paged } = machines();
    const clear = (fails: boolean) => paged.apply(definition.command('clear', fails), context);
    expect(disk.countReads(() => expect(() => clear(true)).toThrow('no'))).toBeLessThan(80);
    expect([paged.query(definition.query('sizes', undefined)), paged.overlayBytes]).toEqual([
      [2_000, 2_000],
      0,
    ]);
    expect(clear(false)).toBe(1);
    expect(paged.overlayBytes).toBeLessThan(70_000);
  });
});
