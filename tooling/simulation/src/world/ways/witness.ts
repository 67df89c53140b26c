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

/** What the state of a node begins with, after the mark at that index. */
export interface Testimony {
  readonly index: number;
  readonly sum: string;
}

/** Who is told what a witness sees. */
export interface WitnessHooks {
  /** A mark was come to, and the state there looked at. */
  marked(): void;
  /** The state of that peer was another one at the same mark. */
  differs(peer: PeerId, index: number): void;
  /** A command by which the state says how many marks there were. */
  noteOf(marks: number): unknown;
}

/** How a release of it is called, and which versions of its messages it speaks: they are all alike. */
export interface Release {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** True for a release that has not learnt to look yet, and has no use for marks. */
  readonly isBlind?: boolean;
}

type Context = SyncProviderContext<AnyStateMachine, Testimony>;

/** Entries between two marks. */
const EVERY = 150;
/** So many marks are remembered. */
const KEPT = 8;
/** Of the state: its first items are enough where these tell of all commands. */
const ITEMS = 2;

const codec: Codec<Testimony> = {
  encode: ({ index, sum }) => new ByteWriter().varint(index).text(sum).finish(),
  decode: (bytes) => {
    const reader = new ByteReader(bytes);
    const testimony = { index: reader.varint(), sum: reader.text(64) };
    reader.end();
    return testimony;
  },
};

/**
 * Sees whether replicas are alike: leaders mark the log now and then, each node looks at its state at exactly that mark, and
 * they tell each other what they have seen. Nobody catches up by it.
 */
export function witness(
  hooks: WitnessHooks,
  { name, min, max, isBlind = false }: Release,
): StateSync<AnyStateMachine, Testimony> {
  return {
    descriptor: { name: 'witness', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
    name,
    wireVersions: { min, max },
    signature: 'example.com/witness/1',
    messages: () => codec,
    createProvider: () => (isBlind ? { receive: () => true } : new Witness(hooks)),
    createSession: () => ({
      estimate: () => ({ bytes: 0, impossible: 'it only compares' }),
      poll: () => ({ failed: new SmaltiError('CANNOT_SYNC', 'it only compares') }),
      receive: () => {},
    }),
  };
}

class Witness implements SyncProvider<AnyStateMachine, Testimony> {
  readonly #hooks: WitnessHooks;
  readonly #seen = new Map<number, string>();
  #next = EVERY;
  #marks = 0;

  constructor(hooks: WitnessHooks) {
    this.#hooks = hooks;
  }

  committed({ index }: Cursor, cx: Context): void {
    if (index < this.#next) return;
    this.#next = index + EVERY;
    if (!cx.feedCommand({ bytes: new ByteWriter().varint(index).finish() })) return;
    this.#marks += 1;
    cx.feedCommand({ command: this.#hooks.noteOf(this.#marks) });
  }

  marker(_: Uint8Array, { index }: Cursor, snapshot: Snapshot | null, cx: Context): void {
    if (snapshot === null) return;
    const items = snapshot.items(0, Math.min(ITEMS, snapshot.length));
    const sum = [snapshot.length, ...items.map(({ value }) => nodeHasher.crc32(value))].join(' ');
    this.#hooks.marked();
    this.#seen.set(index, sum);
    for (const old of [...this.#seen.keys()].slice(0, -KEPT)) this.#seen.delete(old);
    cx.broadcast({ index, sum });
  }

  receive({ index, sum }: Testimony, sender: PeerId): boolean {
    const own = this.#seen.get(index);
    if (own !== undefined && own !== sum) this.#hooks.differs(sender, index);
    return true;
  }
}
