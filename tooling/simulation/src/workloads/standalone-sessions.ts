import {
  bytesCodec,
  compareBytes,
  cursor,
  DecodeError,
  RejectCommand,
  SmaltiError,
  type SnapshotItem,
} from '@smalti/core';
import { MAX_SESSIONS, sessionIdOf, sessionKeyOf, toClientSessionId } from '@smalti/core-internal';
import {
  decodeResults,
  encodeResults,
  SessionTable,
  SessionTableReader,
  type SessionVerdict,
  UNWRITTEN_RESULTS,
} from '@smalti/raft/internal';
import type { SimRandom } from '@smalti/simulator';
import { areSameItems, decodedOrNull, mutateBytes } from '../standalone/byte-fuzzing.ts';
import type { Workload } from './workload.ts';

const SESSION_COUNT = 5;
const STEPS = 60;

/**
 * A program with its own log deduplicates commands with the client session table, and stores that table as
 * snapshot items.
 */
export const standaloneSessions: Workload = {
  name: 'client sessions by themselves',
  share: 1 / 8,
  everyMs: [500, 2_000],
  act: ({ world: { oracle }, random }) => {
    try {
      const table = new ExactlyOnceModel(random).run();
      checkInvalidTables(captureItems(table), random);
      checkResultCodec(random);
    } catch (error) {
      const { name, message } = error as Error;
      oracle.violate('client sessions work without a group', `${name}: ${message}`);
    }
  },
};

type Results = readonly (Uint8Array | RejectCommand)[];

/** The program's own model of command outcomes, kept beside the session table. */
class ExactlyOnceModel {
  readonly #random: SimRandom;
  #table = new SessionTable();
  /** A second table that is repeatedly serialized and restored, and must stay equal to the first. */
  #restoredTable = new SessionTable();
  #index = 0;
  #stamp = 1_000_000;
  /** The replies, keyed by the log position at which the client session started and by sequence number. */
  readonly #replies = new Map<string, Uint8Array>();

  constructor(random: SimRandom) {
    this.#random = random;
  }

  run(): SessionTable {
    for (let i = 0; i < STEPS; i++) {
      this.#index += 1;
      this.#stamp += this.#random.pick([0, 1, 100, 30_000]);
      if (this.#random.chance(0.05)) this.#closeSession();
      else this.#sendCommand();
      if (this.#random.chance(0.2)) this.#restoredTable = restoreTable(captureItems(this.#restoredTable));
    }
    const [one, other] = [this.#table, this.#restoredTable];
    const isSame =
      areSameItems(captureItems(one), captureItems(other)) && one.replyBytes === other.replyBytes;
    if (!isSame || one.size !== other.size) throw new Error('a restored table behaves differently');
    return one;
  }

  #closeSession(): void {
    const { key } = this.#pickClient();
    for (const table of [this.#table, this.#restoredTable]) table.close(key, this.#stamp);
    if (this.#table.get(key) !== undefined) throw new Error('a closed session still exists');
  }

  /** Sends a client's next command, a duplicate of an earlier one, or one that is out of order. */
  #sendCommand(): void {
    const { key, next } = this.#pickClient();
    const random = this.#random;
    const sequence = Math.max(0, next + random.pick([0, 0, 0, 0, -1, -2, 1]));
    const through = random.chance(0.3) ? Math.max(0, next - 2) : 0;
    const place = { session: key, sequence, through, opening: this.#index - 1 };
    const verdict = this.#table.take(place, this.#index, this.#stamp);
    const other = this.#restoredTable.take(place, this.#index, this.#stamp);
    if (formatVerdict(verdict) !== formatVerdict(other))
      throw new Error(`${formatVerdict(verdict)}, and after it was read ${formatVerdict(other)}`);
    const session = this.#table.get(key);
    const name = `${session?.openedAt} ${sequence}`;
    const known = this.#replies.get(name);
    if (verdict.type === 'replied' && (known === undefined || compareBytes(known, verdict.reply.bytes) !== 0))
      throw new Error(`sequence number ${sequence} is answered with the result of another one`);
    if (verdict.type !== 'next') return;
    if (known !== undefined) throw new Error(`number ${sequence} counts twice`);
    const bytes = random.bytes(random.below(60));
    this.#replies.set(name, bytes);
    const reply = { last: cursor(1, this.#index).index, term: cursor(1, 1).term, bytes };
    for (const table of [this.#table, this.#restoredTable]) table.answer(key, reply);
  }

  #pickClient(): { readonly key: ReturnType<typeof sessionKeyOf>; readonly next: number } {
    const id = toClientSessionId(String(1 + this.#random.below(SESSION_COUNT)).repeat(32));
    const key = sessionKeyOf(id);
    if (sessionIdOf(key) !== id) throw new Error(`session ${id} is called ${sessionIdOf(key)}`);
    return { key, next: this.#table.get(key)?.next ?? 1 };
  }
}

function formatVerdict(verdict: SessionVerdict): string {
  return JSON.stringify(verdict);
}

function captureItems(table: SessionTable): readonly SnapshotItem[] {
  const capture = table.capture();
  const items = capture.items(0, capture.length);
  capture.release();
  return items;
}

function restoreTable(items: readonly SnapshotItem[]): SessionTable {
  const reader = new SessionTableReader();
  reader.add(items);
  return reader.finish();
}

/**
 * Checks that invalid items are rejected, and that corrupted ones are rejected or decode to a different
 * table.
 */
function checkInvalidTables(items: readonly SnapshotItem[], random: SimRandom): void {
  const [head, ...sessions] = items;
  const [session] = sessions;
  if (head === undefined || session === undefined) return;
  const { key, value } = session;
  const more = Array.from({ length: MAX_SESSIONS < 100 ? MAX_SESSIONS + 1 : 0 }, (_, i) => ({
    key: new Uint8Array(16).fill(i),
    value: Uint8Array.of(1, 1, 1 + i, 1),
  }));
  const wrong: Readonly<Record<string, readonly SnapshotItem[]>> = {
    'without anything': [],
    'without its head': sessions,
    'with a session of half a name': [head, { key: key.subarray(8), value }],
    'with a session twice': [head, session, session],
    ...(more.length > 0 && { 'with too many sessions': [head, ...more] }),
  };
  for (const [what, some] of Object.entries(wrong)) {
    if (decodedOrNull(() => restoreTable(some)) !== null) throw new Error(`a table ${what} is accepted`);
  }
  for (let i = 0; i < 8; i++) {
    const at = random.below(items.length);
    const item = items[at] as SnapshotItem;
    const other = items.with(at, { ...item, value: mutateBytes(item.value, random) });
    const table = decodedOrNull(() => restoreTable(other));
    if (table !== null && !areSameItems(captureItems(table), other))
      throw new Error('a table is read back differently');
  }
}

/**
 * Checks that results round-trip, including refusals and empty ones, and that corrupted bytes are not
 * misread.
 */
function checkResultCodec(random: SimRandom): void {
  const results: Results = Array.from({ length: 1 + random.below(3) }, () =>
    random.chance(0.3) ? new RejectCommand('full', 'there is no room') : random.bytes(random.below(4)),
  );
  const bytes = encodeResults(results, bytesCodec);
  if (formatResults(decodeResults(bytes, bytesCodec)) !== formatResults(results))
    throw new Error('results are others');
  for (const other of [UNWRITTEN_RESULTS, ...Array.from({ length: 8 }, () => mutateBytes(bytes, random))]) {
    try {
      const again = encodeResults(decodeResults(other, bytesCodec), bytesCodec);
      if (compareBytes(again, other) !== 0) throw new Error('results are made up');
    } catch (error) {
      const isRefused =
        error instanceof DecodeError || (error instanceof SmaltiError && error.code === 'ENCODING');
      if (!isRefused) throw error;
    }
  }
}

function formatResults(results: Results): string {
  return results.map((one) => (one instanceof RejectCommand ? one.message : `[${one}]`)).join();
}
