import type { Snapshot, SnapshotSpan } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { check, same } from '../suite/expect.ts';
import type { AnyMachineFactory, MachineCase } from './case-list.ts';
import { randomHistory } from './history.ts';
import { compareKeys, formatItem, Replica, readAllItems } from './replica.ts';

const HISTORY_STEPS = 200;

function replicaAfter(
  factory: AnyMachineFactory,
  seed: number,
  length = HISTORY_STEPS,
): Replica<unknown, unknown, unknown> {
  const replica = new Replica<unknown, unknown, unknown>(factory);
  replica.run(randomHistory(factory, seed, length));
  return replica;
}

/** Cases for state machines that support snapshots. */
export const snapshotCases: readonly MachineCase[] = [
  {
    id: 'snapshot-order',
    title: 'returns its items in the unsigned byte order of their keys, each key once',
    requires: ['snapshot'],
    seeded: true,
    run(factory, seed) {
      const items = replicaAfter(factory, seed).items();
      for (const [i, item] of items.entries()) {
        const before = items[i - 1];
        if (before === undefined) continue;
        check(
          compareKeys(before.key, item.key) < 0,
          `item ${formatItem(item)} comes after ${formatItem(before)}`,
        );
      }
    },
  },
  {
    id: 'snapshot-ranges',
    title: 'returns any range of its items',
    requires: ['snapshot'],
    seeded: true,
    run(factory, seed) {
      const random = new SimRandom(`ranges ${seed}`);
      const snapshot = replicaAfter(factory, seed).takeSnapshot();
      const all = readAllItems(snapshot).map(formatItem);
      same(all.length, snapshot.length, 'the number of items');
      for (let i = 0; i < 20; i++) {
        const from = random.below(all.length + 1);
        const to = from + random.below(all.length - from + 1);
        same(snapshot.items(from, to).map(formatItem), all.slice(from, to), `items ${from} to ${to}`);
      }
      snapshot.release();
    },
  },
  {
    id: 'snapshot-held',
    title: 'keeps several snapshots unchanged while commands are applied',
    requires: ['snapshot'],
    seeded: true,
    run(factory, seed) {
      const replica = new Replica(factory);
      const held: { readonly snapshot: Snapshot; readonly items: readonly string[] }[] = [];
      for (const [i, step] of randomHistory(factory, seed, HISTORY_STEPS).entries()) {
        replica.run([step]);
        if (i % 40 !== 0) continue;
        const snapshot = replica.takeSnapshot();
        held.push({ snapshot, items: readAllItems(snapshot).map(formatItem) });
      }
      for (const [i, { snapshot, items }] of held.entries()) {
        same(readAllItems(snapshot).map(formatItem), items, `snapshot ${i + 1}, after more commands`);
        snapshot.release();
      }
    },
  },
  {
    id: 'snapshot-spans',
    title: 'returns the same span only for the same items, if its snapshots have spans',
    requires: ['snapshot'],
    seeded: true,
    run(factory, seed) {
      const replica = new Replica(factory);
      const known = new Map<SnapshotSpan, readonly string[]>();
      for (const [i, step] of randomHistory(factory, seed, HISTORY_STEPS).entries()) {
        replica.run([step]);
        const snapshot = replica.takeSnapshot();
        let at = 0;
        for (const span of snapshot.spans?.() ?? []) {
          const items = snapshot.items(at, at + span.length).map(formatItem);
          same(items, known.get(span) ?? items, `after entry ${i + 1}, the items of the span at ${at}`);
          known.set(span, items);
          at += span.length;
        }
        if (snapshot.spans !== undefined) same(at, snapshot.length, 'the number of items in all spans');
        snapshot.release();
      }
    },
  },
  {
    id: 'snapshot-install',
    title: "equals the snapshot's source after an install, and behaves the same afterwards",
    requires: ['snapshot'],
    seeded: true,
    run(factory, seed) {
      const steps = randomHistory(factory, seed, 2 * HISTORY_STEPS);
      const original = new Replica<unknown, unknown, unknown>(factory);
      original.run(steps.slice(0, HISTORY_STEPS));
      const items = original.items();
      // Start from a different state, which the install must replace completely.
      const copy = replicaAfter(factory, seed + 1000);
      const { version } = original;
      copy.install(items, version, new SimRandom(`install ${seed}`));
      same(copy.items().map(formatItem), items.map(formatItem), 'the items after an install');
      same(copy.render(seed), original.render(seed), 'the state after an install');
      const rest = steps.slice(HISTORY_STEPS);
      same(copy.run(rest), original.run(rest), 'the outcomes of later entries');
      same(copy.render(seed), original.render(seed), 'the state after later entries');
    },
  },
  {
    id: 'snapshot-canonical',
    title: 'returns the same items for the same state, regardless of its history',
    requires: ['snapshot'],
    seeded: true,
    run(factory, seed) {
      // One replica applies the whole log. The others start from snapshots taken at several points.
      const original = new Replica<unknown, unknown, unknown>(factory);
      const joined: Replica<unknown, unknown, unknown>[] = [];
      for (const [i, step] of randomHistory(factory, seed, HISTORY_STEPS).entries()) {
        for (const replica of [original, ...joined]) replica.run([step]);
        if (i % 40 !== 20) continue;
        const joiner = new Replica<unknown, unknown, unknown>(factory);
        const random = new SimRandom(`canonical ${seed} ${i}`);
        const { version } = original;
        joiner.install(original.items(), version, random);
        joined.push(joiner);
        const items = original.items().map(formatItem);
        for (const [n, replica] of joined.entries()) {
          same(
            replica.items().map(formatItem),
            items,
            `after entry ${i + 1}, the items of a replica that joined at ${n * 40 + 21}`,
          );
        }
      }
    },
  },
  {
    id: 'snapshot-empty',
    title: 'starts with an empty snapshot, and installing that clears the state',
    requires: ['snapshot'],
    run(factory) {
      const fresh = new Replica<unknown, unknown, unknown>(factory);
      const { snapshotMachine, version } = fresh;
      // With paging, the runtime calls emptySnapshot only after openSnapshot has returned null.
      if (snapshotMachine.needsPaging !== true) {
        const empty = snapshotMachine.emptySnapshot(version);
        same([empty.length, empty.items(0, 0).length], [0, 0], 'the length of an empty snapshot');
        empty.release();
      }
      const used = replicaAfter(factory, 1);
      check(used.items().length > 0, 'after many commands its snapshot is empty');
      const other = new Replica<unknown, unknown, unknown>(factory);
      for (const replica of [used, other]) replica.install([], version, new SimRandom('empty'));
      same(used.render(1), other.render(1), 'the state after installing an empty snapshot');
    },
  },
];
