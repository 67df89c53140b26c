import { often } from '@smalti/config/thorough';
import { type ApplyContext, cursor, type Snapshot, type SnapshotItem, textCodec } from '@smalti/core';
import { OrderedTree } from '@smalti/keyspace/internal/tree';
import { itemSource } from '@smalti/raft/internal';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { defineMachine, mapOf, PagedStore } from '../src/index.ts';
import { PagedState } from '../src/store/paged-state.ts';
import { Disk } from './disk.ts';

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

  it('equals a sorted map, as do its snapshots and their checkpoints, in whatever order they are stored', async () => {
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
    await fc.assert(property, { numRuns: often(150, 10_000) });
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

describe('a scan over deleted keys', () => {
  const keyAt = (number: number) => `k${String(number).padStart(4, '0')}`;

  function storedState(model: Model) {
    const disk = new Disk();
    const view = disk.views.open(disk.cut(itemSource(itemsOf(model))));
    return { view, state: new PagedState(view) };
  }

  it.each([
    { name: 'the first key', deletedFrom: 0, from: '', reverse: false, expected: 'k1000' },
    { name: 'the last key', deletedFrom: 200, from: 'z', reverse: true, expected: 'k0199' },
    { name: 'the start of a range', deletedFrom: 100, from: 'k0150', reverse: false, expected: 'k1100' },
    { name: 'the end of a range', deletedFrom: 100, from: 'k1050x', reverse: true, expected: 'k0099' },
    { name: 'no key', deletedFrom: 200, from: 'k0200', reverse: false, expected: undefined },
  ])('finds $name behind 1,000 deletions in few steps, also on a capture and after a rollback', (row) => {
    const { view, state } = storedState(new Map(Array.from({ length: 1_200 }, (_, i) => [keyAt(i), 'v'])));
    for (let i = 0; i < 1_000; i++) state.put(keyAt(row.deletedFrom + i), undefined);
    const capture = state.capture();
    const rollBack = state.savepoint();
    state.put(row.expected ?? row.from, undefined);
    rollBack();
    const reads = vi.spyOn(view, 'items');
    const lookups = [vi.spyOn(OrderedTree.prototype, 'entries'), vi.spyOn(OrderedTree.prototype, 'at')];
    onTestFinished(() => {
      for (const spy of lookups) spy.mockRestore();
    });
    for (const scanned of [capture, state]) {
      for (const spy of [reads, ...lookups]) spy.mockClear();
      const [first] = scanned.entries(row.from, row.reverse);
      expect(first?.[0]).toBe(row.expected);
      expect(reads.mock.calls.length).toBeLessThanOrEqual(2);
      for (const spy of lookups) expect(spy.mock.calls.length).toBeLessThan(50);
    }
  });

  it('equals the scan of a sorted map, with writes between its steps', async () => {
    const write = fc.record({
      kind: fc.constantFrom('delete', 'delete', 'delete', 'set', 'set', 'clear'),
      at: fc.nat(80),
      length: fc.nat(16),
      isRolledBack: fc.constantFrom(false, false, false, true),
    });
    const scan = fc.tuple(fc.nat(80), fc.boolean(), fc.array(write, { maxLength: 6 }));
    const property = fc.property(fc.array(scan, { minLength: 4 }), (scans) => {
      // The view has only the even keys, so that new keys can interrupt a run of deletions.
      const model = new Map(Array.from({ length: 40 }, (_, i) => [keyAt(2 * i), 'stored']));
      const { state } = storedState(model);
      function apply({ kind, at, length, isRolledBack }: (typeof scans)[number][2][number]): void {
        const rollBack = state.savepoint();
        const keys = Array.from({ length }, (_, i) => keyAt(at + i));
        if (kind === 'set') state.put(keyAt(at), 'new');
        else if (kind === 'clear') state.clear(keyAt(at), keyAt(at + length));
        else for (const key of keys) state.put(key, undefined);
        if (isRolledBack) rollBack();
        else if (kind === 'set') model.set(keyAt(at), 'new');
        else for (const key of keys) model.delete(key);
      }
      for (const [start, reverse, writes] of scans) {
        const [from, pending] = [keyAt(start), [...writes]];
        let last: string | null = null;
        const nextInModel = () =>
          reverse
            ? sorted(model).findLast(([key]) => (last === null ? key <= from : key < last))
            : sorted(model).find(([key]) => (last === null ? key >= from : key > last));
        for (const entry of state.entries(from, reverse)) {
          expect(entry).toEqual(nextInModel());
          last = entry[0];
          for (const each of pending.splice(0, 2)) apply(each);
        }
        expect(nextInModel()).toBeUndefined();
      }
    });
    await fc.assert(property, { seed: 1, numRuns: often(100, 5_000) });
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
