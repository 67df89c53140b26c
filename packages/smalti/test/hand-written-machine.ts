import {
  jsonCodec,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  textCodec,
} from '@smalti/core';

export const SIGNATURE = 'example.com/names/1';
const NO_VALUE = new Uint8Array(0);

export type Names = SnapshotStateMachine<string, string | null, number>;
/**
 * Receives the machine and its set, and returns the members that replace the machine's. They may break the
 * contract.
 */
export type OverrideMembers = (machine: Names, set: Set<string>) => object;

function snapshotOf(items: SnapshotItem[]): Snapshot {
  return {
    get length() {
      return items.length;
    },
    items: (from, to) => items.slice(from, to),
    append: (more) => void items.push(...more.map(({ key }) => ({ key: key.slice(), value: NO_VALUE }))),
    release() {},
  };
}

/** Returns a state machine that holds a set of names. */
export function names(change: OverrideMembers = () => ({})): Names {
  const set = new Set<string>();
  const machine: Names = {
    descriptor: { name: 'names', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
    signature: SIGNATURE,
    commands: jsonCodec(),
    queries: jsonCodec(),
    results: jsonCodec(),
    apply: (name) => set.add(name).size,
    query: () => set.size,
    createSnapshot: () =>
      snapshotOf([...set].sort().map((name) => ({ key: textCodec.encode(name), value: NO_VALUE }))),
    emptySnapshot: () => snapshotOf([]),
    installSnapshot(snapshot) {
      set.clear();
      for (const { key } of snapshot.items(0, snapshot.length)) set.add(textCodec.decode(key));
    },
  };
  return { ...machine, ...change(machine, set) };
}
