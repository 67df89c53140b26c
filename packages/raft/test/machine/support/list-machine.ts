import {
  bytesCodec,
  invariant,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  textCodec,
  toHex,
} from '@smalti/core';

/** A state machine whose state is the list of its commands, by index. It counts reads of snapshot items. */
export class ListMachine implements SnapshotStateMachine<string, Uint8Array, string> {
  readonly descriptor = {
    name: 'test/list',
    version: '0.1.0',
    contract: 'state-machine',
    contractVersion: 1,
  } as const;
  readonly signature = 'test/list/1';
  readonly commands = textCodec;
  readonly queries = bytesCodec;
  readonly results = textCodec;
  /** This array is only replaced or appended to, so that data shared with a snapshot never changes. */
  items: SnapshotItem[] = [];
  itemsRead = 0;
  /** The versions whose snapshot items were requested. */
  readonly captured: number[] = [];
  snapshotsAlive = 0;

  get words(): readonly string[] {
    return this.items.map(({ value }) => textCodec.decode(value));
  }

  apply(command: string, { at }: { at: { index: number } }): string {
    const key = new Uint8Array(8);
    new DataView(key.buffer).setBigUint64(0, BigInt(at.index));
    this.items.push({ key, value: textCodec.encode(command) });
    return `stored ${command}`;
  }

  query(): string {
    return toHex(new Uint8Array(1));
  }

  createSnapshot(version: number): Snapshot {
    this.captured.push(version);
    return this.#createSnapshot(this.items, this.items.length);
  }

  emptySnapshot(version: number): Snapshot {
    if (version !== 1) throw new RangeError(`version ${version} is not known`);
    return this.#createSnapshot([], null);
  }

  installSnapshot(snapshot: Snapshot): void {
    this.items = [...snapshot.items(0, snapshot.length)];
  }

  #createSnapshot(stored: SnapshotItem[], held: number | null): Snapshot {
    this.snapshotsAlive += 1;
    const count = (): number => held ?? stored.length;
    return {
      get length() {
        return count();
      },
      items: (from, to) => {
        const items = stored.slice(from, Math.min(to, count()));
        this.itemsRead += items.length;
        return items;
      },
      append: (items) => {
        invariant(held === null, 'what was captured is not added to');
        stored.push(...items);
      },
      release: () => {
        this.snapshotsAlive -= 1;
      },
    };
  }
}
