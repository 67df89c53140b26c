import { type ApplyContext, ByteReader, ByteWriter, type Snapshot, textCodec } from '@smalti/core';
import type { StateMachineFactory } from '../src/index.ts';
import { type ShelfCommand, ShelfMachine } from './shelf-machine.ts';
import { ABILITIES, shelves } from './shelves.ts';

/** The bugs that can be planted in the shelf state machine that has two versions. */
export interface VersionBugs {
  /** Uses the new behaviour before its version is active. */
  readonly actsAtOnce?: boolean;
  /** Writes items in the new format before its version is active. */
  readonly writesAtOnce?: boolean;
  /** Reads old-format items as new ones. */
  readonly misreadsOld?: boolean;
  readonly signature?: string;
  readonly oldestVersion?: number;
}

/**
 * A shelf state machine with a second version. From version 2 on, each put counts twice, and the snapshot
 * stores the count in an 8-byte item.
 */
class VersionedShelves extends ShelfMachine {
  readonly version = 2;
  readonly oldestVersion: number;
  override readonly signature: string;
  readonly #bugs: VersionBugs;
  readonly #versions = new WeakMap<Snapshot, number>();

  constructor(bugs: VersionBugs) {
    super();
    this.#bugs = bugs;
    this.oldestVersion = bugs.oldestVersion ?? 1;
    this.signature = bugs.signature ?? 'test/shelves/1';
  }

  override apply(command: ShelfCommand, context: ApplyContext): string {
    const isNew = this.#bugs.actsAtOnce || context.version > 1;
    if (isNew && command.op === 'put') super.apply({ ...command, shelf: 'x' }, context);
    return super.apply(command, context);
  }

  override createSnapshot(version = 1): Snapshot {
    const snapshot = super.createSnapshot();
    const isNew = this.#bugs.writesAtOnce || version > 1;
    if (!isNew) return snapshot;
    const items = snapshot
      .items(0, snapshot.length)
      .map(({ key, value }) => ({ key, value: toNewFormat(value, key) }));
    const written = super.emptySnapshot();
    written.append(items);
    return written;
  }

  override emptySnapshot(version = 1): Snapshot {
    const snapshot = super.emptySnapshot();
    this.#versions.set(snapshot, this.#bugs.misreadsOld ? 2 : version);
    return snapshot;
  }

  override installSnapshot(snapshot: Snapshot): void {
    const isNew = (this.#versions.get(snapshot) ?? 1) > 1;
    const items = snapshot.items(0, snapshot.length);
    const read = super.emptySnapshot();
    read.append(isNew ? items.map(({ key, value }) => ({ key, value: toOldFormat(value, key) })) : items);
    super.installSnapshot(read);
  }
}

function isCountKey(key: Uint8Array): boolean {
  return textCodec.decode(key) === 'n';
}

function toNewFormat(value: Uint8Array, key: Uint8Array): Uint8Array {
  if (!isCountKey(key)) return value;
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, new ByteReader(value).varint());
  return bytes;
}

function toOldFormat(value: Uint8Array, key: Uint8Array): Uint8Array {
  if (!isCountKey(key)) return value;
  const padded = new Uint8Array(8);
  padded.set(value.subarray(0, 8));
  return new ByteWriter().varint(new DataView(padded.buffer).getFloat64(0) | 0).finish();
}

/**
 * Returns a factory for the shelf state machine with two versions. The single-version state machine serves as
 * its older release.
 */
export function versionedShelves(bugs: VersionBugs = {}): StateMachineFactory<ShelfCommand, string, string> {
  const older = shelves();
  const abilities = [...ABILITIES, 'versions'] as const;
  return { ...older, abilities, create: () => new VersionedShelves(bugs), older };
}
