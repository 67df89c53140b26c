import { shouldRebuild } from '../../operation/collections/remove-members.ts';
import { type Cost, costAt } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import type { KvError, KvResult } from '../../operation/result.ts';
import { decodeUint64, encodeUint64 } from '../../storage/entries/number-text.ts';
import { ID_BYTES, META_MEMBER, NAME_END } from '../../storage/entries/stream-format.ts';
import type { Content, Draft, Entry } from '../../storage/entries/types.ts';
import { textOf } from '../../storage/values/item.ts';
import {
  decodeBigUint64,
  decodeStreamId,
  encodeBigUint64,
  encodeStreamId,
  MAX_STREAM_ID,
  type StreamId,
} from './id.ts';

export interface Meta {
  readonly lastId: StreamId;
  readonly maxDeletedId: StreamId;
  readonly added: bigint;
}

export interface Group {
  readonly lastId: StreamId;
  /** The number of entries ever added up to `lastId`; null if it is unknown. */
  readonly read: bigint | null;
}

/** An entry that was delivered to a consumer and is not acknowledged yet. */
export interface PendingEntry {
  readonly id: StreamId;
  readonly consumer: string;
  /** The group time of the last delivery. */
  readonly time: number;
  readonly deliveries: bigint;
}

/** The members from rank `start` up to, but excluding, `end`. */
export interface RankRange {
  readonly start: number;
  readonly end: number;
}

export const EMPTY_META: Meta = Object.freeze({ lastId: 0n, maxDeletedId: 0n, added: 0n });

export function lengthOf({ start, end }: RankRange): number {
  return end - start;
}

/** Reads a stream. */
export class Stream {
  readonly #content: Content;

  constructor(content: Content) {
    this.#content = content;
  }

  /** The number of members of all kinds. */
  get size(): number {
    return this.#content.size;
  }

  /** The number of entries. */
  get length(): number {
    return lengthOf(this.#prefixRanks('e'));
  }

  get meta(): Meta {
    const text = this.#readText(META_MEMBER);
    if (text === null) return EMPTY_META;
    return {
      lastId: decodeStreamId(text, 0),
      maxDeletedId: decodeStreamId(text, ID_BYTES),
      added: decodeBigUint64(text, 2 * ID_BYTES),
    };
  }

  /** The IDs of the oldest and of the newest entry; 0 if there are no entries. */
  get edges(): readonly [first: StreamId, last: StreamId] {
    return this.edgesOf(this.#prefixRanks('e'));
  }

  /** Returns the first and the last ID in a range of entries or pending entries; 0 if there are none. */
  edgesOf({ start, end }: RankRange): readonly [first: StreamId, last: StreamId] {
    const idAt = (rank: number): StreamId => decodeStreamId(this.#content.at(rank)?.[0] ?? '');
    return start === end ? [0n, 0n] : [idAt(start), idAt(end - 1)];
  }

  /** Returns the packed fields of an entry, or null. */
  fieldsOf(id: StreamId): string | null {
    return this.#readText(`e${encodeStreamId(id)}`);
  }

  /** Locates the entries of an inclusive range of IDs. */
  entryRanks(from = 0n, to = MAX_STREAM_ID): RankRange {
    return from === 0n && to === MAX_STREAM_ID ? this.#prefixRanks('e') : this.#ranksBetween('e', from, to);
  }

  *entries(ranks: RankRange, backwards = false): Generator<readonly [id: StreamId, fields: string]> {
    for (const [member, item] of this.walk(ranks, backwards)) yield [decodeStreamId(member), textOf(item)];
  }

  group(name: string): Group | null {
    const text = this.#readText(`g${encodeName(name)}`);
    return text === null ? null : decodeGroup(text);
  }

  get groupRanks(): RankRange {
    return this.#prefixRanks('g');
  }

  *groups(): Generator<readonly [name: string, group: Group]> {
    for (const [member, item] of this.walk(this.groupRanks))
      yield [decodeName(member, 1), decodeGroup(textOf(item))];
  }

  hasConsumer(group: string, consumer: string): boolean {
    return this.#readText(consumerMember(group, consumer)) !== null;
  }

  consumerRanks(group: string): RankRange {
    return this.#prefixRanks(`c${encodeName(group)}`);
  }

  *consumers(group: string): Generator<readonly [name: string, seenAt: number]> {
    const from = 1 + encodeName(group).length;
    for (const [member, item] of this.walk(this.consumerRanks(group)))
      yield [decodeName(member, from), Number(decodeBigUint64(textOf(item), 0))];
  }

  pending(group: string, id: StreamId): PendingEntry | null {
    const text = this.#readText(pendingPrefix(group, null) + encodeStreamId(id));
    return text === null ? null : decodePending(id, text);
  }

  /** Locates the pending entries of a group, or of one of its consumers, in an inclusive range of IDs. */
  pendingRanks(group: string, consumer: string | null, from = 0n, to = MAX_STREAM_ID): RankRange {
    return this.#ranksBetween(pendingPrefix(group, consumer), from, to);
  }

  /** @param ranks come from {@link pendingRanks} for that group. */
  *pendingAt(group: string, ranks: RankRange): Generator<PendingEntry> {
    for (const [member, item] of this.walk(ranks)) {
      const id = decodeStreamId(member);
      const found = member.startsWith('p') ? decodePending(id, textOf(item)) : this.pending(group, id);
      if (found !== null) yield found;
    }
  }

  /** Locates all members that belong to a group, in order. */
  ranksOfGroup(group: string): readonly RankRange[] {
    return ['c', 'g', 'p', 'q'].map((kind) => this.#prefixRanks(kind + encodeName(group)));
  }

  protected *walk({ start, end }: RankRange, backwards = false): Generator<Entry> {
    let left = end - start;
    if (left <= 0) return;
    for (const entry of this.#content.walk(backwards ? end - 1 : start, backwards)) {
      yield entry;
      if (--left === 0) return;
    }
  }

  #readText(member: string): string | null {
    const item = this.#content.get(member);
    return item === undefined ? null : textOf(item);
  }

  #prefixRanks(prefix: string): RankRange {
    const next = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
    return { start: this.#content.rank(prefix), end: this.#content.rank(next) };
  }

  #ranksBetween(prefix: string, from: StreamId, to: StreamId): RankRange {
    if (from > to) return { start: 0, end: 0 };
    const content = this.#content;
    return {
      start: content.rank(prefix + encodeStreamId(from)),
      end: content.rank(`${prefix}${encodeStreamId(to)}\0`),
    };
  }
}

/** Writes a stream. The stream must not be written while one of its generators is in use. */
export class StreamDraft extends Stream {
  readonly #draft: Draft;

  constructor(draft: Draft) {
    super(draft);
    this.#draft = draft;
    // The members of a stream's collection are an internal encoding, so watchers learn only that the key
    // changed.
    draft.changeWhole();
  }

  /** False until a new stream gets its meta data. */
  get exists(): boolean {
    return this.size > 0;
  }

  setMeta({ lastId, maxDeletedId, added }: Meta): void {
    this.#set([META_MEMBER], [encodeStreamId(lastId), encodeStreamId(maxDeletedId), encodeBigUint64(added)]);
  }

  /**
   * Adds an entry with the ID that follows from `time`, and returns that ID as clients write it. This avoids
   * the slow arithmetic of bigints. It returns null, and changes nothing, if the stream is new or if one of
   * its numbers is not a safe integer.
   */
  addNext(time: number, fields: string): string | null {
    const meta = this.#draft.get(META_MEMBER);
    if (typeof meta !== 'string') return null;
    const last = decodeUint64(meta, 0);
    const milliseconds = Math.max(Math.floor(time), last);
    const sequence = milliseconds > last ? 0 : decodeUint64(meta, 8) + 1;
    const added = decodeUint64(meta, 2 * ID_BYTES) + 1;
    if (Math.max(milliseconds, sequence, added) > Number.MAX_SAFE_INTEGER) return null;
    const high = encodeUint64(milliseconds);
    const low = encodeUint64(sequence);
    this.#draft.set(
      META_MEMBER,
      [high, low, meta.slice(ID_BYTES, 2 * ID_BYTES), encodeUint64(added)].join(''),
    );
    this.#draft.set(['e', high, low].join(''), fields);
    return `${milliseconds}-${sequence}`;
  }

  addEntry(id: StreamId, fields: string): void {
    this.#set(['e', encodeStreamId(id)], [fields]);
  }

  deleteEntry(id: StreamId): boolean {
    return this.#draft.delete(`e${encodeStreamId(id)}`);
  }

  setGroup(name: string, { lastId, read }: Group): void {
    this.#set(['g', encodeName(name)], [encodeStreamId(lastId), encodeBigUint64((read ?? -1n) + 1n)]);
  }

  /** Creates the consumer if necessary, and records when it was seen. */
  touchConsumer(group: string, consumer: string, time: number): void {
    this.#set([consumerMember(group, consumer)], [encodeBigUint64(BigInt(Math.floor(time)))]);
  }

  deleteConsumer(group: string, consumer: string): void {
    this.#draft.delete(consumerMember(group, consumer));
  }

  /** Makes an entry pending, and removes it from its previous consumer, if any. */
  setPending(group: string, { id, consumer, time, deliveries }: PendingEntry): void {
    const before = this.pending(group, id)?.consumer;
    const text = encodeStreamId(id);
    if (before !== consumer) {
      if (before !== undefined) this.#draft.delete(pendingPrefix(group, before) + text);
      this.#set([pendingPrefix(group, consumer), text], []);
    }
    this.#set(
      [pendingPrefix(group, null), text],
      [encodeBigUint64(BigInt(Math.floor(time))), encodeBigUint64(deliveries), consumer],
    );
  }

  /** Returns false if the entry was not pending. */
  deletePending(group: string, id: StreamId): boolean {
    const found = this.pending(group, id);
    if (found === null) return false;
    for (const consumer of [null, found.consumer])
      this.#draft.delete(pendingPrefix(group, consumer) + encodeStreamId(id));
    return true;
  }

  /**
   * Removes members.
   * @param ranges are in order, and do not overlap.
   */
  remove(ranges: readonly RankRange[]): void {
    const count = ranges.reduce((sum, each) => sum + lengthOf(each), 0);
    if (count === 0) return;
    if (!shouldRebuild(this.#draft, count)) {
      for (const [member] of ranges.flatMap((each) => [...this.walk(each)])) this.#draft.delete(member);
      return;
    }
    const gaps = [0, ...ranges.map(({ end }) => end)].map((start, at) => ({
      start,
      end: ranges[at]?.start ?? this.size,
    }));
    this.#draft.refill(gaps.flatMap((each) => [...this.walk(each)]));
  }

  /** `join` makes flat strings, whereas with `+` V8 would keep a rope (a tree of the pieces) in memory. */
  #set(member: readonly string[], value: readonly string[]): void {
    this.#draft.set(member.join(''), value.join(''));
  }
}

/** Calls `visit` with the stream, or with null if the key is absent. */
export function readStream<Result>(
  database: Database,
  key: string,
  visit: (stream: Stream | null) => Result,
): Result | KvError {
  return database.read(key, 'stream', (found) => visit(found === null ? null : new Stream(found)));
}

export function changeStream(
  database: Database,
  key: string,
  work: (stream: StreamDraft) => KvResult,
): KvResult {
  return database.change(key, 'stream', (draft) => work(new StreamDraft(draft)));
}

/** Returns the cost of an operation on the stream at `key`. The cost is zero if there is no such stream. */
export function streamCost(database: Database, key: string, cost: (stream: Stream) => Cost): Cost {
  return costAt(database, key, 'stream', (found) => cost(new Stream(found)));
}

function encodeName(name: string): string {
  return name.replaceAll('\0', '\0\xff') + NAME_END;
}

/** Returns the name that starts at `from` and fills the rest of the member. */
function decodeName(member: string, from: number): string {
  return member.slice(from, -NAME_END.length).replaceAll('\0\xff', '\0');
}

function consumerMember(group: string, consumer: string): string {
  return `c${encodeName(group)}${encodeName(consumer)}`;
}

function pendingPrefix(group: string, consumer: string | null): string {
  return consumer === null ? `p${encodeName(group)}` : `q${encodeName(group)}${encodeName(consumer)}`;
}

function decodeGroup(text: string): Group {
  const read = decodeBigUint64(text, ID_BYTES);
  return { lastId: decodeStreamId(text, 0), read: read === 0n ? null : read - 1n };
}

function decodePending(id: StreamId, text: string): PendingEntry {
  return {
    id,
    time: Number(decodeBigUint64(text, 0)),
    deliveries: decodeBigUint64(text, 8),
    consumer: text.slice(16),
  };
}
