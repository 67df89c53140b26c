import type { Snapshot, SnapshotItem } from '@smalti/core';
import { KvMachine } from '../../src/index.ts';
import { keyOfHead } from '../../src/storage/items/collection-key.ts';
import {
  databaseOf,
  holdsStrings,
  MAIN_COLLECTIONS,
  SYSTEM_SECTION,
  TIME_SECTION,
} from '../../src/storage/items/sections.ts';
import { latin1Of } from '../../src/storage/values/latin1-bytes.ts';

export type Place = number | 'system';

/** A key with the values of its checkpoint items. */
export interface StoredKey {
  readonly place: Place;
  readonly key: string;
  /** A collection's type, revision and expiry; empty for a string. */
  readonly head: string;
  /** The values by member. A string has the one member `''`. */
  readonly members: Map<string, string>;
  readonly items: SnapshotItem[];
}

/** A machine's state as its checkpoint has it, whatever the machine holds in memory. */
export class StoredState {
  readonly keys = new Map<string, StoredKey>();
  /** The machine's estimate of its memory. */
  readonly memory: number;
  readonly #timeItems: SnapshotItem[] = [];

  constructor(machine: KvMachine) {
    this.memory = machine.memory;
    const snapshot = machine.createSnapshot();
    let collection: { prefix: string; stored: StoredKey } | null = null;
    for (const item of snapshot.items(0, snapshot.length)) {
      const [section = TIME_SECTION] = item.key;
      const [name, value] = [latin1Of(item.key, 0), latin1Of(item.value, 0)];
      const place =
        section === SYSTEM_SECTION ? 'system' : section <= MAIN_COLLECTIONS ? 0 : databaseOf(section);
      if (section === TIME_SECTION) this.#timeItems.push(item);
      else if (holdsStrings(section)) this.#add(place, name.slice(1), '', item).members.set('', value);
      else if (collection === null || !name.startsWith(collection.prefix))
        collection = { prefix: `${name}\x01`, stored: this.#add(place, keyOfHead(name), value, item) };
      else {
        collection.stored.members.set(name.slice(collection.prefix.length), value);
        collection.stored.items.push(item);
      }
    }
    snapshot.release();
  }

  /**
   * Returns a new machine that was loaded from this checkpoint, or from the keys of it that `keeps` accepts.
   */
  restore(keeps: (key: StoredKey) => boolean = () => true): KvMachine {
    const machine = new KvMachine();
    const snapshot = this.load(machine, keeps);
    machine.installSnapshot(snapshot);
    snapshot.release();
    return machine;
  }

  /** Returns a snapshot for `machine` to install, with the keys that `keeps` accepts. */
  load(machine: KvMachine, keeps: (key: StoredKey) => boolean = () => true): Snapshot {
    const snapshot = machine.emptySnapshot(machine.version);
    snapshot.append([
      ...this.#timeItems,
      ...[...this.keys.values()].filter(keeps).flatMap(({ items }) => items),
    ]);
    return snapshot;
  }

  /** Returns the keys that differ between the two states. */
  differences(other: StoredState): StoredKey[] {
    const all = new Map([...this.keys, ...other.keys]);
    return [...all].filter(([id]) => !isSame(this.keys.get(id), other.keys.get(id))).map(([, key]) => key);
  }

  #add(place: Place, key: string, head: string, item: SnapshotItem): StoredKey {
    const stored = { place, key, head, members: new Map(), items: [item] };
    this.keys.set(idOf(place, key), stored);
    return stored;
  }
}

export function idOf(place: Place, key: string): string {
  return `${place} ${key}`;
}

function isSame(first: StoredKey | undefined, second: StoredKey | undefined): boolean {
  return first !== undefined && first.head === second?.head && hasSameMembers(first.members, second.members);
}

export function hasSameMembers(
  first: ReadonlyMap<string, string>,
  second: ReadonlyMap<string, string>,
): boolean {
  return first.size === second.size && [...first].every(([member, value]) => second.get(member) === value);
}
