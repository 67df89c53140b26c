import {
  ByteReader,
  ByteWriter,
  type Codec,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
} from '@smalti/core';

/** A test command: a unique number, and the size of its padding. */
export interface Item {
  readonly number: number;
  readonly bytes: number;
}

/** Generates padding that does not repeat, like real data. */
function generatePadding(number: number, bytes: number): Uint8Array {
  let draw = Math.imul(number + 1, 0x9e3779b1) | 1;
  return new Uint8Array(bytes).map(() => {
    draw ^= draw << 13;
    draw ^= draw >>> 17;
    draw ^= draw << 5;
    return draw;
  });
}

const itemCodec: Codec<Item> = {
  encode({ number, bytes }) {
    return new ByteWriter().varint(number).raw(generatePadding(number, bytes)).finish();
  },
  decode(encoded) {
    const reader = new ByteReader(encoded);
    return { number: reader.varint(), bytes: reader.remaining };
  },
};

const countCodec: Codec<number> = {
  encode: (count) => new ByteWriter().varint(count).finish(),
  decode: (bytes) => new ByteReader(bytes).varint(),
};

/** A snapshot of the first `length` items of an append-only list. */
class LedgerSnapshot implements Snapshot {
  readonly list: Item[];
  #length: number;

  constructor(list: Item[], length: number) {
    this.list = list;
    this.#length = length;
  }

  get length(): number {
    return this.#length;
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    return this.list.slice(from, to).map((item, i) => ({
      key: new ByteWriter()
        .u64(from + i)
        .finish()
        .toReversed(),
      value: itemCodec.encode(item),
    }));
  }

  append(more: readonly SnapshotItem[]): void {
    for (const { value } of more) this.list.push(itemCodec.decode(value));
    this.#length += more.length;
  }

  release(): void {}
}

/** A state machine that records the numbers of all applied commands, in order. */
export class Ledger implements SnapshotStateMachine<Item, number, number> {
  readonly descriptor = {
    name: '@smalti/compliance',
    version: '0.10.0-dev',
    contract: 'state-machine',
    contractVersion: 1,
  } as const;
  readonly signature = 'smalti/compliance-ledger/1';
  readonly commands = itemCodec;
  readonly queries = countCodec;
  readonly results = countCodec;
  numbers: number[] = [];
  bytes = 0;
  /** Append-only. Installing a checkpoint replaces the array. */
  #items: Item[] = [];

  apply({ number, bytes }: Item): number {
    this.#items.push({ number, bytes });
    this.numbers.push(number);
    this.bytes += bytes;
    return this.numbers.length;
  }

  createSnapshot(): Snapshot {
    return new LedgerSnapshot(this.#items, this.#items.length);
  }

  emptySnapshot(): Snapshot {
    return new LedgerSnapshot([], 0);
  }

  installSnapshot(snapshot: Snapshot): void {
    const { list, length } = snapshot as LedgerSnapshot;
    this.#items = list.slice(0, length);
    this.numbers = this.#items.map(({ number }) => number);
    this.bytes = this.#items.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Returns the number of commands applied. */
  query(): number {
    return this.numbers.length;
  }
}
