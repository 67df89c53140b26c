import { type Cost, FREE, rangeRemovalCost } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { type EventRule, emitChange, emitsOnKey } from '../../operation/events.ts';
import {
  atLeast,
  boolean,
  integer,
  list,
  natural,
  oneOf,
  optional,
  text,
  tuple,
  type ValueOf,
} from '../../operation/fields.ts';
import { defineCommand, defineListQuery, defineQuery } from '../../operation/operation.ts';
import type { Steps } from '../../operation/reads/listing.ts';
import { arrayToken, nestedListing, type ReplyToken, Tag } from '../../operation/reads/nested.ts';
import { error, type KvError, type KvResult, NO_KEY, NONE, OK } from '../../operation/result.ts';
import { calendarTime } from '../../operation/system/calendar.ts';
import { readsKey, withRight, writesKey } from '../../operation/touches.ts';
import { packFields } from '../../storage/entries/stream-format.ts';
import { entryReply } from './entry.ts';
import { formatId, idField, MAX_STREAM_ID, type StreamId, streamId } from './id.ts';
import {
  changeStream,
  lengthOf,
  type RankRange,
  readStream,
  type Stream,
  type StreamDraft,
  streamCost,
} from './stream.ts';

/** An `xadd` removes at most this many entries, so that it needs no `cost` function. */
export const MAX_TRIMMED_BY_ADD = 10_000;
/**
 * Removing one entry uses as much of the `mayLook` budget as examining this many entries. That bounds the
 * total trimming in a whole batch of `xadd` commands.
 */
const EXAMINE_COST_PER_REMOVAL = 8;

const ID_TOO_SMALL = error(
  'ERR The ID specified in XADD is equal or smaller than the target stream top item',
);
const IDS_EXHAUSTED = error('ERR The stream has exhausted the last possible ID, unable to add more items');

/**
 * Which of the oldest entries to remove: those beyond the length `threshold`, or those before the ID
 * `threshold`. At most `limit` are removed, where 0 means no limit. Unless all entries are removed, the
 * number to remove is rounded down to a multiple of `unit`.
 */
const trim = tuple(oneOf(['maxlen', 'minid']), idField, atLeast(1, natural), natural);
export type StreamTrim = ValueOf<typeof trim>;

const addFields = {
  key: text,
  /**
   * How the entry's ID is generated: `auto` ignores `id`, and `sequence` ignores only the sequence number of
   * `id`.
   */
  generate: oneOf(['auto', 'sequence', 'no']),
  id: idField,
  /** If false, an absent key stays absent, and the result is null. */
  create: boolean,
  trim: optional(trim),
  /** Alternating field names and values. */
  fields: list(text),
};

const emitsEntry: EventRule<{ readonly key: string }> = ({ key }, at) => {
  const write = at(key);
  emitChange(write, 't', 'xadd');
  if (write.isWritten && write.after.entries <= write.before.entries) write.emit('t', 'xtrim');
};

/**
 * Appends an entry, and trims the stream by at most {@link MAX_TRIMMED_BY_ADD} entries. The result is the
 * entry's ID.
 */
const xadd = defineCommand({
  op: 'xadd',
  number: 165,
  since: 4,
  touches: writesKey,
  grows: true,
  batches: true,
  fields: addFields,
  events: emitsEntry,
  run: (database, command) =>
    addAndTrim(database, command, (ranks) => {
      const count = Math.min(lengthOf(ranks), MAX_TRIMMED_BY_ADD);
      return count > 0 && database.mayLook(count * EXAMINE_COST_PER_REMOVAL) ? count : 0;
    }),
});

/** Like `xadd`, but trims any number of entries. */
const xaddtrim = defineCommand({
  op: 'xaddtrim',
  number: 166,
  since: 4,
  touches: writesKey,
  grows: true,
  batches: false,
  fields: addFields,
  events: emitsEntry,
  cost: (database, { key, trim }) => (trim === null ? FREE : trimCost(database, key, trim)),
  run: (database, command) => addAndTrim(database, command, lengthOf),
});

/** Removes the oldest entries. The result is the number removed. */
const xtrim = defineCommand({
  op: 'xtrim',
  number: 167,
  since: 4,
  touches: writesKey,
  batches: false,
  mayBeNoOp: true,
  fields: { key: text, trim },
  events: emitsOnKey('t', 'xtrim'),
  cost: (database, { key, trim }) => trimCost(database, key, trim),
  run: (database, { key, trim }) =>
    changeStream(database, key, (stream) => {
      const ranks = selectTrimmed(stream, trim);
      stream.remove([ranks]);
      return { kind: 'integer', value: lengthOf(ranks) };
    }),
});

/**
 * Deletes entries from the stream. They stay pending in any consumer group that has not acknowledged them.
 * The result counts those that existed.
 */
const xdel = defineCommand({
  op: 'xdel',
  number: 168,
  since: 4,
  touches: writesKey,
  batches: false,
  fields: { key: text, ids: list(idField) },
  events: emitsOnKey('t', 'xdel'),
  run: (database, { key, ids }) =>
    changeStream(database, key, (stream) => {
      const { meta } = stream;
      const deleted = ids.filter((id) => stream.deleteEntry(id));
      let { maxDeletedId } = meta;
      for (const id of deleted) if (id > maxDeletedId) maxDeletedId = id;
      if (deleted.length > 0) stream.setMeta({ ...meta, maxDeletedId });
      return { kind: 'integer', value: deleted.length };
    }),
});

/**
 * Sets the last ID. If `added` is null or `maxDeletedId` is 0, the corresponding stored value is left
 * unchanged.
 */
const xsetid = defineCommand({
  op: 'xsetid',
  number: 169,
  since: 4,
  touches: writesKey,
  batches: false,
  fields: { key: text, id: idField, added: optional(atLeast(0, integer)), maxDeletedId: idField },
  events: emitsOnKey('t', 'xsetid'),
  run: (database, { key, id, added, maxDeletedId }) =>
    changeStream(database, key, (stream) => {
      if (!stream.exists) return NO_KEY;
      if (id < stream.edges[1])
        return error('ERR The ID specified in XSETID is smaller than the target stream top item');
      if (added !== null && added < stream.length)
        return error('ERR The entries_added specified in XSETID is smaller than the target stream length');
      const { meta } = stream;
      stream.setMeta({
        lastId: id,
        added: BigInt(added ?? meta.added),
        maxDeletedId: maxDeletedId || meta.maxDeletedId,
      });
      return OK;
    }),
});

const xlen = defineQuery({
  op: 'xlen',
  number: 185,
  since: 4,
  touches: readsKey,
  fields: { key: text },
  run: (database, { key }) =>
    readStream<KvResult>(database, key, (stream) => ({ kind: 'integer', value: stream?.length ?? 0 })),
});

/**
 * Returns the entries of an inclusive range as a nested result: all of them, or the first `count`. A `count`
 * of 0 gives a null array, as in Redis.
 */
const xrange = defineListQuery({
  op: 'xrange',
  number: 186,
  since: 4,
  touches: readsKey,
  fields: { key: text, from: idField, to: idField, backwards: boolean, count: optional(natural) },
  list: (database, { key, from, to, backwards, count }) =>
    readStream(database, key, (stream) =>
      nestedListing(() => {
        if (stream === null) return [arrayToken(0)];
        if (count === 0) return [Tag.noArray];
        return entriesReply(
          stream,
          limitRanks(stream.entryRanks(from, to), count ?? 0, backwards),
          backwards,
        );
      }),
    ),
});

/**
 * Returns the entries after an ID for each stream that has some, as a nested result. A null ID stands for the
 * stream's last ID, and a `count` of 0 for all entries.
 */
const xread = defineListQuery({
  op: 'xread',
  number: 187,
  since: 4,
  touches: ({ streams }) =>
    withRight(
      'read',
      streams.map(([key]) => key),
    ),
  fields: { streams: list(tuple(text, optional(idField))), count: natural },
  list(database, { streams, count }) {
    const found: (readonly [key: string, stream: Stream, ranks: RankRange])[] = [];
    for (const [key, after] of streams) {
      const problem = readStream(database, key, (stream) => {
        if (stream === null || after === null) return null;
        const ranks = limitRanks(stream.entryRanks(after + 1n), count);
        if (lengthOf(ranks) > 0) found.push([key, stream, ranks]);
        return null;
      });
      if (problem !== null) return problem;
    }
    return nestedListing(function* () {
      yield found.length === 0 ? Tag.noArray : Tag.byKey + found.length;
      for (const [key, stream, ranks] of found) {
        yield Tag.key + key;
        yield* entriesReply(stream, ranks);
      }
    });
  },
});

/**
 * Returns three IDs that a blocked reader needs, as decimal numbers: the stream's last ID, the ID of its
 * newest entry, and the last ID delivered to `group`. The third is null if there is no such group. The result
 * is null if the key is absent.
 */
const xcursor = defineQuery({
  op: 'xcursor',
  number: 191,
  since: 4,
  touches: readsKey,
  fields: { key: text, group: text },
  run: (database, { key, group }) =>
    readStream<KvResult>(database, key, (stream) => {
      if (stream === null) return NONE;
      const ids = [stream.meta.lastId, stream.edges[1], stream.group(group)?.lastId];
      return { kind: 'values', values: ids.map((id) => id?.toString() ?? null) };
    }),
});

type AddFields = { readonly [Name in keyof typeof addFields]: ValueOf<(typeof addFields)[Name]> };

/** @param allowed receives the entries that `trim` selects, and returns how many of them to remove. */
function addAndTrim(database: Database, command: AddFields, allowed: (ranks: RankRange) => number): KvResult {
  return changeStream(database, command.key, (stream) => {
    if (!stream.exists && !command.create) return NONE;
    const id = addEntry(stream, command, calendarTime(database));
    if (typeof id !== 'string') return id;
    if (command.trim !== null) {
      const ranks = selectTrimmed(stream, command.trim);
      stream.remove([{ start: ranks.start, end: ranks.start + allowed(ranks) }]);
    }
    return { kind: 'value', value: id };
  });
}

/** Returns the ID of the new entry, as clients write it. */
function addEntry(stream: StreamDraft, command: AddFields, time: number): string | KvError {
  const fields = packFields(command.fields);
  const next = command.generate === 'auto' ? stream.addNext(time, fields) : null;
  if (next !== null) return next;
  const { meta } = stream;
  const id = nextId(command, meta.lastId, time);
  if (typeof id !== 'bigint') return id;
  stream.addEntry(id, fields);
  stream.setMeta({ ...meta, lastId: id, added: meta.added + 1n });
  return formatId(id);
}

/**
 * `last` comes from the meta data and not from the newest entry, so the ID of a deleted entry is never used
 * again.
 */
function nextId({ generate, id }: AddFields, last: StreamId, time: number): StreamId | KvError {
  if (last === MAX_STREAM_ID) return IDS_EXHAUSTED;
  if (generate === 'no') return id > last ? id : ID_TOO_SMALL;
  const milliseconds = generate === 'auto' ? BigInt(Math.floor(time)) : id >> 64n;
  const first = streamId(milliseconds, 0n);
  const next = first > last ? first : last + 1n;
  return generate === 'auto' || next >> 64n === milliseconds ? next : ID_TOO_SMALL;
}

/**
 * The choice of entries to trim depends only on the stream's content, and not on the shape of the tree, which
 * differs between replicas.
 */
function selectTrimmed(stream: Stream, { 0: by, 1: threshold, 2: unit, 3: limit }: StreamTrim): RankRange {
  // Most approximate trims remove nothing, which the size shows without a search: at least one member is not
  // an entry.
  if (by === 'maxlen' && threshold > 0n && stream.size - 1 - Number(threshold) < unit)
    return { start: 0, end: 0 };
  const all = stream.entryRanks();
  const excess =
    by === 'maxlen'
      ? Math.max(0, lengthOf(all) - Number(threshold))
      : lengthOf(stream.entryRanks(0n, threshold - 1n));
  const max = Math.min(excess, limit || excess);
  return { start: all.start, end: all.start + (max === lengthOf(all) ? max : max - (max % unit)) };
}

function trimCost(database: Database, key: string, how: StreamTrim): Cost {
  return streamCost(database, key, (stream) =>
    rangeRemovalCost('stream', lengthOf(selectTrimmed(stream, how)), stream.size),
  );
}

/** Returns the first `count` members in the direction of reading; all of them if `count` is 0. */
export function limitRanks(ranks: RankRange, count: number, backwards = false): RankRange {
  const { start, end } = ranks;
  if (count === 0 || count >= end - start) return ranks;
  return backwards ? { start: end - count, end } : { start, end: start + count };
}

/** Yields an array of entries. */
export function* entriesReply(stream: Stream, ranks: RankRange, backwards = false): Steps<ReplyToken> {
  yield arrayToken(lengthOf(ranks));
  for (const [id, fields] of stream.entries(ranks, backwards)) yield entryReply(id, fields);
}

export const streamCommands = [xadd, xaddtrim, xtrim, xdel, xsetid] as const;
export const streamQueries = [xlen, xrange, xread, xcursor] as const;
