import {
  type ApplyContext,
  type Codec,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  textCodec,
} from '@smalti/core';
import { testDescriptor } from './number-machines.ts';

const countCodec: Codec<number> = {
  encode: (value) => textCodec.encode(String(value)),
  decode: (bytes) => Number(textCodec.decode(bytes)),
};

/**
 * Counts the occurrences of each word. It supports snapshots, and can be made to diverge from its replicas.
 */
export class TallyMachine implements SnapshotStateMachine<string, string, number> {
  readonly descriptor = testDescriptor('tally');
  readonly signature = 'test/tally/1';
  readonly commands = textCodec;
  readonly queries = textCodec;
  readonly results = countCodec;
  /** Replaced instead of mutated, because snapshots share it. */
  counts: ReadonlyMap<string, number> = new Map();

  apply(word: string, _context: Pick<ApplyContext, 'at' | 'version'>): number {
    const next = (this.counts.get(word) ?? 0) + 1;
    this.counts = new Map([...this.counts, [word, next]]);
    return next;
  }

  query(word: string): number {
    return this.counts.get(word) ?? 0;
  }

  createSnapshot(_version?: number): Snapshot {
    const words = [...this.counts].sort(([a], [b]) => (a < b ? -1 : 1));
    const items = words.map(([word, output]) => ({
      key: textCodec.encode(word),
      value: countCodec.encode(output),
    }));
    return createSnapshot(items);
  }

  emptySnapshot(_version?: number): Snapshot {
    return createSnapshot([]);
  }

  installSnapshot(snapshot: Snapshot): void {
    const items = snapshot.items(0, snapshot.length);
    this.counts = new Map(
      items.map(({ key, value }) => [textCodec.decode(key), countCodec.decode(value)] as const),
    );
  }
}

function createSnapshot(items: SnapshotItem[]): Snapshot {
  return {
    get length() {
      return items.length;
    },
    items: (from, to) => items.slice(from, to),
    append: (more) => void items.push(...more),
    release() {},
  };
}
