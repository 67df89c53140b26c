import type { Database } from '../../operation/database.ts';
import { emitNewConsumer, emitsNewConsumer } from '../../operation/events.ts';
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
} from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { arrayToken, nestedResult, type ReplyToken, Tag, textToken } from '../../operation/reads/nested.ts';
import { ANSWER_TOO_LARGE, type KvResult, NONE } from '../../operation/result.ts';
import { groupTimeOf } from '../../operation/system/calendar.ts';
import { withRight, writesKey } from '../../operation/touches.ts';
import { entryReply } from './entry.ts';
import { MAX_NAME_BYTES, NAME_TOO_LONG, noKeyOrGroup } from './groups.ts';
import { formatId, idField, type StreamId } from './id.ts';
import { limitRanks } from './operations.ts';
import { GroupProgress } from './progress.ts';
import {
  changeStream,
  type Group,
  lengthOf,
  type RankRange,
  readStream,
  type Stream,
  type StreamDraft,
  streamCost,
} from './stream.ts';

/*
 * Consumers must be able to drain a stream while memory is full, so these operations draw on the reserve. The
 * memory of a new pending entry counts as part of the result's size, and the command's limits bound that
 * size.
 */

/** One command delivers at most this many entries. */
export const MAX_DELIVERED = 20_000;
/** The work of delivering one entry, and of examining a pending one. */
const DELIVERY_WORK = 12;
const EXAMINE_WORK = 2;
/** The memory of a pending entry besides the names of its group and consumer. */
const PENDING_ENTRY_BYTES = 256;
/** `xautoclaim` examines this many pending entries for each one that it may claim, as Redis does. */
const EXAMINED_PER_CLAIM = 10;
const MAX_AUTOCLAIMED = 10_000;

interface Consumer {
  readonly group: string;
  readonly consumer: string;
}

const consumerFields = { group: text, consumer: text };

/**
 * Delivers up to `count` entries of each stream, where 0 means no limit. A null ID selects entries that are
 * new to the consumer group, which become pending unless `noAck` is set. Any other ID selects the consumer's
 * pending entries after that ID. The result is nested, or null if no stream had anything.
 */
const xreadgroup = defineCommand({
  op: 'xreadgroup',
  number: 175,
  since: 4,
  touches: ({ streams }) =>
    withRight(
      'write',
      streams.map(([key]) => key),
    ),
  shortens: true,
  reserve: () => 'draining',
  copiedBytes: (command) => command.streams.length * nameBytes(command),
  batches: false,
  fields: {
    ...consumerFields,
    streams: list(tuple(text, optional(idField))),
    count: natural,
    noAck: boolean,
  },
  events({ streams }, at) {
    for (const key of new Set(streams.map(([name]) => name))) emitNewConsumer(at(key));
  },
  cost(database, command) {
    let entries = 0;
    for (const [key, after] of command.streams)
      entries += streamCost(database, key, (stream) => ({
        work: lengthOf(findDeliverable(stream, command, after)),
      })).work;
    return { work: Math.min(entries, MAX_DELIVERED) * DELIVERY_WORK };
  },
  run(database, command) {
    const { group, consumer, streams } = command;
    if (consumer.length > MAX_NAME_BYTES) return NAME_TOO_LONG;
    for (const [key] of streams) {
      const problem = readStream(database, key, (stream) =>
        stream?.group(group) == null ? noKeyOrGroup(key, group, ' in XREADGROUP with GROUP option') : null,
      );
      if (problem !== null) return problem;
    }
    const tokens: ReplyToken[] = [];
    let [served, left, isShortened] = [0, MAX_DELIVERED, false];
    for (const [key, after] of streams) {
      changeStream(database, key, (stream) => {
        const all = findDeliverable(stream, command, after);
        const ranks = { start: all.start, end: Math.min(all.end, all.start + left) };
        const entries = (after === null ? deliverNew : deliverAgain)(database, stream, command, ranks);
        isShortened ||= entries.length < lengthOf(all);
        // An empty list of pending entries tells the client that nothing is pending. So it must not be
        // returned when entries exist but did not fit in the answer.
        if (entries.length === 0 && (after === null || lengthOf(all) > 0)) return NONE;
        stream.touchConsumer(group, consumer, database.time);
        tokens.push(Tag.key + key, arrayToken(entries.length));
        for (const entry of entries) tokens.push(entry);
        served += 1;
        left -= entries.length;
        return NONE;
      });
    }
    if (served > 0) return nestedResult([Tag.byKey + served, ...tokens]);
    return isShortened ? ANSWER_TOO_LARGE : NONE;
  },
});

/** Acknowledges entries. The result counts those that were pending. */
const xack = defineCommand({
  op: 'xack',
  number: 176,
  since: 4,
  touches: writesKey,
  batches: true,
  fields: { key: text, group: text, ids: list(idField) },
  events: null,
  run: (database, { key, group, ids }) =>
    changeStream(database, key, (stream) => {
      if (group.length > MAX_NAME_BYTES) return { kind: 'integer', value: 0 };
      return { kind: 'integer', value: ids.filter((id) => stream.deletePending(group, id)).length };
    }),
});

const claimFields = { key: text, ...consumerFields, minIdleMs: integer, idsOnly: boolean };

/**
 * Assigns to the consumer the pending entries that have been idle for `minIdleMs`. With `force`, it also
 * claims entries that are not pending. Pending entries that were deleted from the stream are dropped. The
 * result is nested.
 */
const xclaim = defineCommand({
  op: 'xclaim',
  number: 177,
  since: 4,
  touches: writesKey,
  reserve: () => 'draining',
  copiedBytes: (command) => command.ids.length * nameBytes(command),
  batches: false,
  fields: {
    ...claimFields,
    ids: list(idField),
    force: boolean,
    /** The time of the delivery, as an idle time or as a calendar time. */
    delivered: tuple(oneOf(['idle', 'time']), integer),
    /** The new delivery count. If it is null, the count is incremented, unless `idsOnly` is set. */
    deliveries: optional(atLeast(0, integer)),
    /** The consumer group's last delivered ID is raised to this ID if it is lower. */
    lastId: idField,
  },
  events: emitsNewConsumer,
  cost: (database, command) =>
    streamCost(database, command.key, (stream) => ({
      work: command.ids.length * DELIVERY_WORK,
      answerBytes: claimedBytes(stream, command),
    })),
  run(database, command) {
    const { group, consumer, ids, force, minIdleMs, idsOnly, deliveries, lastId } = command;
    return claimIn(database, command, (stream, cursor) => {
      if (!database.mayAnswer(ids.length, claimedBytes(stream, command))) return ANSWER_TOO_LARGE;
      if (lastId > cursor.lastId) stream.setGroup(group, { ...cursor, lastId });
      const now = database.time;
      const [form, amount] = command.delivered;
      const given = form === 'idle' ? now - Number(amount) : Number(groupTimeOf(database, amount));
      const time = given < 0 || (form === 'time' && amount < 0) || given > now ? now : given;
      const claimed: ReplyToken[] = [];
      for (const id of ids) {
        const [fields, pending] = [stream.fieldsOf(id), stream.pending(group, id)];
        if (fields === null) stream.deletePending(group, id);
        if (fields === null || (pending === null ? !force : now - pending.time < minIdleMs)) continue;
        const counted = (pending?.deliveries ?? 1n) + (idsOnly ? 0n : 1n);
        stream.setPending(group, { id, consumer, time, deliveries: BigInt(deliveries ?? counted) });
        claimed.push(idsOnly ? idToken(id) : entryReply(id, fields));
      }
      if (claimed.length > 0) stream.touchConsumer(group, consumer, now);
      return nestedResult([arrayToken(claimed.length), ...claimed]);
    });
  },
});

/**
 * Like `xclaim`, for up to `count` pending entries from the ID `from` on. The result is nested, and has three
 * parts: the ID at which to continue (0 at the end), the claimed entries, and the IDs of the dropped entries.
 */
const xautoclaim = defineCommand({
  op: 'xautoclaim',
  number: 178,
  since: 4,
  touches: writesKey,
  shortens: true,
  reserve: () => 'draining',
  batches: false,
  fields: { ...claimFields, from: idField, count: atLeast(1, natural) },
  events: emitsNewConsumer,
  cost: (database, { key, group, from, count }) =>
    streamCost(database, key, (stream) => {
      const pending = lengthOf(stream.pendingRanks(group, null, from));
      const max = Math.min(count, MAX_AUTOCLAIMED);
      return {
        work:
          Math.min(pending, max * EXAMINED_PER_CLAIM) * EXAMINE_WORK + Math.min(pending, max) * DELIVERY_WORK,
      };
    }),
  run(database, command) {
    const { group, consumer, from, minIdleMs, idsOnly } = command;
    const count = Math.min(command.count, MAX_AUTOCLAIMED);
    return claimIn(database, command, (stream) => {
      const { time } = database;
      const claimed: (readonly [id: StreamId, deliveries: bigint, token: ReplyToken])[] = [];
      const dropped: StreamId[] = [];
      let [next, examined] = [0n, 0];
      for (const { id, time: deliveredAt, deliveries } of stream.pendingAt(
        group,
        stream.pendingRanks(group, null, from),
      )) {
        next = id;
        if (examined++ === count * EXAMINED_PER_CLAIM || claimed.length + dropped.length === count) break;
        const fields = stream.fieldsOf(id);
        if (fields === null) {
          dropped.push(id);
        } else if (time - deliveredAt >= minIdleMs) {
          if (!database.mayAnswer(1, (idsOnly ? 0 : fields.length) + pendingBytes(command))) break;
          claimed.push([
            id,
            deliveries + (idsOnly ? 0n : 1n),
            idsOnly ? idToken(id) : entryReply(id, fields),
          ]);
        }
        next = 0n;
      }
      for (const id of dropped) stream.deletePending(group, id);
      for (const [id, deliveries] of claimed) stream.setPending(group, { id, consumer, time, deliveries });
      if (claimed.length > 0) stream.touchConsumer(group, consumer, time);
      return nestedResult([
        arrayToken(3),
        idToken(next),
        arrayToken(claimed.length),
        ...claimed.map(([, , token]) => token),
        arrayToken(dropped.length),
        ...dropped.map(idToken),
      ]);
    });
  },
});

/**
 * Locates what `xreadgroup` delivers from one stream: new entries if `after` is null, and otherwise the
 * consumer's pending entries.
 */
function findDeliverable(
  stream: Stream,
  { group, consumer, count }: Consumer & { readonly count: number },
  after: StreamId | null,
): RankRange {
  if (after !== null) return limitRanks(stream.pendingRanks(group, consumer, after + 1n), count);
  const cursor = stream.group(group);
  return cursor === null ? { start: 0, end: 0 } : limitRanks(stream.entryRanks(cursor.lastId + 1n), count);
}

/**
 * Returns the number of entries that are new to a consumer group; null if the key holds no stream with that
 * group.
 */
export function undeliveredCount(database: Database, key: string, group: string): number | null {
  const count = readStream(database, key, (stream) =>
    stream?.group(group) == null
      ? null
      : lengthOf(findDeliverable(stream, { group, consumer: '', count: 0 }, null)),
  );
  return typeof count === 'number' ? count : null;
}

/** The group's cursor advances only past the entries that fit into the answer. */
function deliverNew(
  database: Database,
  stream: StreamDraft,
  reader: Consumer & { readonly noAck: boolean },
  ranks: RankRange,
): ReplyToken[] {
  const { group, consumer, noAck } = reader;
  const entries: (readonly [StreamId, string])[] = [];
  for (const entry of stream.entries(ranks)) {
    if (!database.mayAnswer(1, entry[1].length + pendingBytes(reader))) break;
    entries.push(entry);
  }
  const cursor = stream.group(group);
  if (cursor === null || entries.length === 0) return [];
  const progress = new GroupProgress(stream);
  stream.setGroup(
    group,
    entries.reduce((before, [id]) => progress.afterDelivery(before, id), cursor),
  );
  if (!noAck)
    for (const [id] of entries)
      stream.setPending(group, { id, consumer, time: database.time, deliveries: 1n });
  return entries.map(([id, fields]) => entryReply(id, fields));
}

function deliverAgain(
  database: Database,
  stream: StreamDraft,
  { group }: Consumer,
  ranks: RankRange,
): ReplyToken[] {
  const tokens: ReplyToken[] = [];
  for (const pending of [...stream.pendingAt(group, ranks)]) {
    const fields = stream.fieldsOf(pending.id);
    if (!database.mayAnswer(1, fields?.length ?? 0)) break;
    if (fields !== null)
      stream.setPending(group, { ...pending, time: database.time, deliveries: pending.deliveries + 1n });
    tokens.push(entryReply(pending.id, fields ?? ''));
  }
  return tokens;
}

function claimIn(
  database: Database,
  { key, group, consumer }: Consumer & { readonly key: string },
  work: (stream: StreamDraft, cursor: Group) => KvResult,
): KvResult {
  return changeStream(database, key, (stream) => {
    const cursor = stream.group(group);
    if (cursor === null) return noKeyOrGroup(key, group);
    return consumer.length > MAX_NAME_BYTES ? NAME_TOO_LONG : work(stream, cursor);
  });
}

/** Returns an upper bound on the memory of the entries that `xclaim` returns and stores. */
function claimedBytes(
  stream: Stream,
  command: Consumer & { readonly ids: readonly StreamId[]; readonly idsOnly: boolean },
): number {
  const { ids, idsOnly } = command;
  const fields = idsOnly ? 0 : ids.reduce((sum, id) => sum + (stream.fieldsOf(id)?.length ?? 0), 0);
  return fields + ids.length * pendingBytes(command);
}

function pendingBytes(command: Consumer): number {
  return PENDING_ENTRY_BYTES + nameBytes(command);
}

/** A pending entry stores the names of its group and its consumer twice. */
function nameBytes({ group, consumer }: Consumer): number {
  return 2 * (group.length + consumer.length);
}

export function idToken(id: StreamId): ReplyToken {
  return textToken(formatId(id));
}

export const deliveryCommands = [xreadgroup, xack, xclaim, xautoclaim] as const;
