import { integer, natural, optional, position, text } from '../../operation/fields.ts';
import { defineListQuery } from '../../operation/operation.ts';
import type { Steps } from '../../operation/reads/listing.ts';
import {
  arrayToken,
  integerToken,
  mapTokens,
  nestedListing,
  type ReplyToken,
  Tag,
  textToken,
} from '../../operation/reads/nested.ts';
import { NO_KEY } from '../../operation/result.ts';
import { loggedCalendarOffset } from '../../operation/system/calendar.ts';
import { readsKey } from '../../operation/touches.ts';
import { idToken } from './delivery.ts';
import { entryReply } from './entry.ts';
import { noKeyOrGroup, noSuchGroup } from './groups.ts';
import { idField } from './id.ts';
import { entriesReply, limitRanks } from './operations.ts';
import { GroupProgress } from './progress.ts';
import { lengthOf, type PendingEntry, readStream, type Stream, streamCost } from './stream.ts';

/*
 * These queries return nested results. The state's time is that of the last log entry, which is stale in an
 * idle Raft group. So the queries that compute idle times take the caller's estimate of group time as `now`.
 */

/**
 * Redis stores this many entries in a node of its radix tree. Clients expect XINFO to report counts of those
 * nodes.
 */
const ENTRIES_PER_NODE = 100;

/**
 * Summarizes the pending entries of a group: the total count, the first and last ID, and the count per
 * consumer.
 */
const xpending = defineListQuery({
  op: 'xpending',
  number: 188,
  since: 4,
  touches: readsKey,
  fields: { key: text, group: text },
  cost: (database, { key, group }) =>
    streamCost(database, key, (stream) => ({ work: 16 * lengthOf(stream.consumerRanks(group)) })),
  list: (database, { key, group }) =>
    readStream(database, key, (stream) => {
      if (stream?.group(group) == null) return noKeyOrGroup(key, group);
      return nestedListing(function* () {
        const ranks = stream.pendingRanks(group, null);
        yield* [arrayToken(4), integerToken(lengthOf(ranks))];
        if (lengthOf(ranks) === 0) return yield* [null, null, Tag.noArray];
        yield* stream.edgesOf(ranks).map(idToken);
        yield* filteredReply(
          () => stream.consumers(group),
          0,
          ([name]) => {
            const count = lengthOf(stream.pendingRanks(group, name));
            return count === 0 ? null : [arrayToken(2), textToken(name), textToken(String(count))];
          },
        );
      });
    }),
});

/**
 * Returns up to `count` pending entries of a group or a consumer in an inclusive range, if they have been
 * idle for `minIdleMs`.
 */
const xpendingrange = defineListQuery({
  op: 'xpendingrange',
  number: 189,
  since: 4,
  touches: readsKey,
  fields: {
    key: text,
    group: text,
    consumer: optional(text),
    from: idField,
    to: idField,
    count: natural,
    minIdleMs: integer,
    now: position,
  },
  cost: (database, { key, group, consumer, from, to, count, minIdleMs }) =>
    streamCost(database, key, (stream) => {
      const pending = lengthOf(stream.pendingRanks(group, consumer, from, to));
      const returned = Math.min(pending, count);
      return {
        work: 4 * (minIdleMs > 0 ? pending : returned) + 10 * returned,
        answerBytes: 1_024 * returned,
      };
    }),
  list(database, { key, group, consumer, from, to, count, minIdleMs, now }) {
    const time = Math.floor(Math.max(now, database.time));
    return readStream(database, key, (stream) => {
      if (stream?.group(group) == null) return noKeyOrGroup(key, group);
      const ranks = stream.pendingRanks(group, consumer, from, to);
      const describe = (each: PendingEntry): ReplyToken[] | null =>
        time - each.time < minIdleMs ? null : pendingReply({ ...each, time: time - each.time }, true);
      return nestedListing(() =>
        count === 0 ? [arrayToken(0)] : filteredReply(() => stream.pendingAt(group, ranks), count, describe),
      );
    });
  },
});

/**
 * Describes a stream. With `full`, it includes the groups and a limited number of their entries; a limit of 0
 * means all.
 */
const xinfo = defineListQuery({
  op: 'xinfo',
  number: 190,
  since: 4,
  touches: readsKey,
  fields: { key: text, full: optional(natural) },
  list(database, { key, full }) {
    const leadMs = loggedCalendarOffset(database) ?? 0;
    return readStream(database, key, (stream) =>
      stream === null ? NO_KEY : nestedListing(() => streamInfoReply(stream, full, leadMs)),
    );
  },
});

/** Describes the groups of a stream. */
const xgroups = defineListQuery({
  op: 'xgroups',
  number: 197,
  since: 4,
  touches: readsKey,
  fields: { key: text },
  list: (database, { key }) =>
    readStream(database, key, (stream) => {
      if (stream === null) return NO_KEY;
      return nestedListing(function* () {
        const progress = new GroupProgress(stream);
        yield arrayToken(lengthOf(stream.groupRanks));
        for (const [name, group] of stream.groups()) {
          yield* mapTokens({
            name: textToken(name),
            consumers: integerToken(lengthOf(stream.consumerRanks(name))),
            pending: integerToken(lengthOf(stream.pendingRanks(name, null))),
            'last-delivered-id': idToken(group.lastId),
            'entries-read': integerToken(group.read),
            lag: integerToken(progress.lagOf(group)),
          });
        }
      });
    }),
});

/** Describes the consumers of a group. */
const xconsumers = defineListQuery({
  op: 'xconsumers',
  number: 198,
  since: 4,
  touches: readsKey,
  fields: { key: text, group: text, now: position },
  list(database, { key, group, now }) {
    const time = Math.floor(Math.max(now, database.time));
    return readStream(database, key, (stream) => {
      if (stream?.group(group) == null) return stream === null ? NO_KEY : noSuchGroup(key, group);
      return nestedListing(function* () {
        yield arrayToken(lengthOf(stream.consumerRanks(group)));
        for (const [name, seenAt] of stream.consumers(group)) {
          const pending = integerToken(lengthOf(stream.pendingRanks(group, name)));
          yield* mapTokens({ name: textToken(name), pending, idle: integerToken(time - seenAt) });
        }
      });
    });
  },
});

/**
 * Yields an array of the first `limit` items that `describe` accepts, where 0 means all. A first pass counts
 * them.
 */
function* filteredReply<Item>(
  items: () => Iterable<Item>,
  limit: number,
  describe: (item: Item) => readonly ReplyToken[] | null,
): Steps<ReplyToken> {
  let count = 0;
  for (const item of items()) {
    if (describe(item) !== null && ++count === limit) break;
    yield;
  }
  yield arrayToken(count);
  for (const item of items()) {
    if (count === 0) return;
    const tokens = describe(item);
    if (tokens !== null) count--;
    yield* tokens ?? [undefined];
  }
}

function pendingReply({ id, consumer, time, deliveries }: PendingEntry, withConsumer: boolean): ReplyToken[] {
  const tokens = [
    idToken(id),
    ...(withConsumer ? [textToken(consumer)] : []),
    integerToken(time),
    integerToken(deliveries),
  ];
  return [arrayToken(tokens.length), ...tokens];
}

function streamInfoReply(stream: Stream, full: number | null, leadMs: number): Steps<ReplyToken> {
  const { length, meta, edges } = stream;
  const nodes = Math.ceil(length / ENTRIES_PER_NODE);
  const common = {
    length: integerToken(length),
    'radix-tree-keys': integerToken(nodes),
    'radix-tree-nodes': integerToken(nodes + 1),
    'last-generated-id': idToken(meta.lastId),
    'max-deleted-entry-id': idToken(meta.maxDeletedId),
    'entries-added': integerToken(meta.added),
    'recorded-first-entry-id': idToken(edges[0]),
  };
  if (full !== null) {
    const entries = entriesReply(stream, limitRanks(stream.entryRanks(), full));
    return mapTokens({ ...common, entries, groups: fullGroupReply(stream, full, leadMs) });
  }
  const [first = null, last = null] =
    length === 0 ? [] : edges.map((id) => entryReply(id, stream.fieldsOf(id) ?? ''));
  return mapTokens({
    ...common,
    groups: integerToken(lengthOf(stream.groupRanks)),
    'first-entry': first,
    'last-entry': last,
  });
}

function* fullGroupReply(stream: Stream, count: number, leadMs: number): Steps<ReplyToken> {
  const pendingOf = (group: string, consumer: string | null) => {
    const all = stream.pendingRanks(group, consumer);
    function* pending(): Steps<ReplyToken> {
      const ranks = limitRanks(all, count);
      yield arrayToken(lengthOf(ranks));
      for (const each of stream.pendingAt(group, ranks))
        yield* pendingReply({ ...each, time: each.time - leadMs }, consumer === null);
    }
    return { 'pel-count': integerToken(lengthOf(all)), pending: pending() };
  };
  function* consumersOf(group: string): Steps<ReplyToken> {
    yield arrayToken(lengthOf(stream.consumerRanks(group)));
    for (const [name, seenAt] of stream.consumers(group))
      yield* mapTokens({
        name: textToken(name),
        'seen-time': integerToken(seenAt - leadMs),
        ...pendingOf(group, name),
      });
  }
  const progress = new GroupProgress(stream);
  yield arrayToken(lengthOf(stream.groupRanks));
  for (const [name, group] of stream.groups()) {
    yield* mapTokens({
      name: textToken(name),
      'last-delivered-id': idToken(group.lastId),
      'entries-read': integerToken(group.read),
      lag: integerToken(progress.lagOf(group)),
      ...pendingOf(name, null),
      consumers: consumersOf(name),
    });
  }
}

export const inspectionQueries = [xpending, xpendingrange, xinfo, xgroups, xconsumers] as const;
