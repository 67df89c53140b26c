import {
  type AnyStateMachine,
  ByteReader,
  ByteWriter,
  type Codec,
  type Cursor,
  type PeerId,
  SmaltiError,
  type Snapshot,
  type StateSync,
  type SyncProvider,
  type SyncProviderContext,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';

/**
 * The first items of a node's state, read at a comparison entry that the `replicaComparison` strategy wrote
 * at this log index.
 */
export interface StateSample {
  readonly index: number;
  readonly sum: string;
}

/** The callbacks that receive the observations of the `replicaComparison` sync strategy. */
export interface ComparisonHooks {
  /** Called when a node reaches a comparison entry in the log and inspects its state. */
  sampled(): void;
  /** Called when a peer's state differed at the same comparison entry. */
  differs(peer: PeerId, index: number): void;
  /** Builds a command that records the number of comparison entries in the state. */
  createCountCommand(count: number): unknown;
}

/** A release's name and the protocol versions it supports. All versions use the same messages. */
export interface Release {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** True for an early release that does not inspect the state and ignores comparison entries. */
  readonly ignoresState?: boolean;
}

type Context = SyncProviderContext<AnyStateMachine, StateSample>;

/** The number of log entries between two comparison entries. */
const COMPARE_EVERY = 150;
/** The number of comparison entries whose state samples are remembered. */
const KEPT_SAMPLES = 8;
/** The number of state items compared. The first ones suffice, because they summarize all commands. */
const COMPARED_ITEMS = 2;

const codec: Codec<StateSample> = {
  encode: ({ index, sum }) => new ByteWriter().varint(index).text(sum).finish(),
  decode: (bytes) => {
    const reader = new ByteReader(bytes);
    const sample = { index: reader.varint(), sum: reader.text(64) };
    reader.end();
    return sample;
  },
};

/**
 * A sync strategy that compares replicas instead of catching up. Leaders periodically write a comparison
 * entry to the log, each node inspects its state at exactly that entry, and the nodes exchange the results.
 */
export function replicaComparison(
  hooks: ComparisonHooks,
  { name, min, max, ignoresState = false }: Release,
): StateSync<AnyStateMachine, StateSample> {
  return {
    descriptor: { name: 'witness', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
    name,
    wireVersions: { min, max },
    signature: 'example.com/witness/1',
    messages: () => codec,
    createProvider: () => (ignoresState ? { receive: () => true } : new ReplicaComparer(hooks)),
    createSession: () => ({
      estimate: () => ({ bytes: 0, impossible: 'it only compares' }),
      poll: () => ({ failed: new SmaltiError('CANNOT_SYNC', 'it only compares') }),
      receive: () => {},
    }),
  };
}

class ReplicaComparer implements SyncProvider<AnyStateMachine, StateSample> {
  readonly #hooks: ComparisonHooks;
  readonly #samples = new Map<number, string>();
  #nextCompareIndex = COMPARE_EVERY;
  #comparisonCount = 0;

  constructor(hooks: ComparisonHooks) {
    this.#hooks = hooks;
  }

  committed({ index }: Cursor, cx: Context): void {
    if (index < this.#nextCompareIndex) return;
    this.#nextCompareIndex = index + COMPARE_EVERY;
    if (!cx.feedCommand({ bytes: new ByteWriter().varint(index).finish() })) return;
    this.#comparisonCount += 1;
    cx.feedCommand({ command: this.#hooks.createCountCommand(this.#comparisonCount) });
  }

  marker(_: Uint8Array, { index }: Cursor, snapshot: Snapshot | null, cx: Context): void {
    if (snapshot === null) return;
    const items = snapshot.items(0, Math.min(COMPARED_ITEMS, snapshot.length));
    const sum = [snapshot.length, ...items.map(({ value }) => nodeHasher.crc32(value))].join(' ');
    this.#hooks.sampled();
    this.#samples.set(index, sum);
    for (const old of [...this.#samples.keys()].slice(0, -KEPT_SAMPLES)) this.#samples.delete(old);
    cx.broadcast({ index, sum });
  }

  receive({ index, sum }: StateSample, sender: PeerId): boolean {
    const own = this.#samples.get(index);
    if (own !== undefined && own !== sum) this.#hooks.differs(sender, index);
    return true;
  }
}
