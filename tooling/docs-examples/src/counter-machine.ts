import { jsonCodec, type Snapshot, type SnapshotItem, type SnapshotStateMachine } from '@smalti/core';

const numbers = jsonCodec<number>();
const KEY = new TextEncoder().encode('total');

/** A snapshot is a list of items, sorted by key. */
function snapshotOf(list: SnapshotItem[]): Snapshot {
  return {
    get length() {
      return list.length;
    },
    items: (from, to) => list.slice(from, to),
    append: (items) => list.push(...items),
    release() {},
  };
}

export function counter(): SnapshotStateMachine<number, null, number> {
  let total = 0;
  return {
    descriptor: { name: 'counter', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
    signature: 'example.com/counter/1',
    commands: numbers,
    queries: jsonCodec(),
    results: numbers,
    apply: (amount) => (total += amount),
    query: () => total,
    // The initial state has no items.
    createSnapshot: () => snapshotOf(total === 0 ? [] : [{ key: KEY, value: numbers.encode(total) }]),
    emptySnapshot: () => snapshotOf([]),
    installSnapshot(snapshot) {
      const [item] = snapshot.items(0, snapshot.length);
      total = item === undefined ? 0 : numbers.decode(item.value);
    },
  };
}
