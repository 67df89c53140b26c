import { rangeRemovalCost, removalCost } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { emitsNewConsumer, emitsOnKey } from '../../operation/events.ts';
import { atLeast, boolean, integer, optional, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { error, type KvError, type KvResult, NO, OK, YES } from '../../operation/result.ts';
import { writesKey } from '../../operation/touches.ts';
import { idField } from './id.ts';
import { changeStream, EMPTY_META, lengthOf, type StreamDraft, streamCost } from './stream.ts';

/**
 * The maximum length of a group name or consumer name. It is limited because every pending entry repeats both
 * names.
 */
export const MAX_NAME_BYTES = 1024;
export const NAME_TOO_LONG = error(
  `ERR the name of a consumer group or a consumer has at most ${MAX_NAME_BYTES} bytes`,
);

const NEEDS_KEY = error(
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.',
);

/** A null `id` stands for the stream's last ID, and a null `read` for an unknown number of entries read. */
const cursorFields = { key: text, group: text, id: optional(idField), read: optional(atLeast(0, integer)) };

/** Creates a consumer group, and with `create` also the stream. */
const xgroupadd = defineCommand({
  op: 'xgroupadd',
  number: 170,
  since: 4,
  touches: writesKey,
  grows: true,
  batches: false,
  fields: { ...cursorFields, create: boolean },
  events: emitsOnKey('t', 'xgroup-create'),
  run: (database, { key, group, id, read, create }) =>
    changeStream(database, key, (stream) => {
      if (!stream.exists && !create) return NEEDS_KEY;
      if (group.length > MAX_NAME_BYTES) return NAME_TOO_LONG;
      if (stream.group(group) !== null) return error('BUSYGROUP Consumer Group name already exists');
      if (!stream.exists) stream.setMeta(EMPTY_META);
      stream.setGroup(group, { lastId: id ?? stream.meta.lastId, read: read === null ? null : BigInt(read) });
      return OK;
    }),
});

/** Sets the last ID that was delivered to a group. */
const xgroupset = defineCommand({
  op: 'xgroupset',
  number: 171,
  since: 4,
  touches: writesKey,
  batches: false,
  fields: cursorFields,
  events: emitsOnKey('t', 'xgroup-setid'),
  run: (database, { key, group, id, read }) =>
    changeGroup(database, key, group, (stream) => {
      stream.setGroup(group, { lastId: id ?? stream.meta.lastId, read: read === null ? null : BigInt(read) });
      return OK;
    }),
});

/**
 * Deletes a group with its consumers and pending entries. The result is 1, or 0 if there was no such group.
 */
const xgroupdel = defineCommand({
  op: 'xgroupdel',
  number: 172,
  since: 4,
  touches: writesKey,
  batches: false,
  fields: { key: text, group: text },
  events: emitsOnKey('t', 'xgroup-destroy'),
  cost: (database, { key, group }) =>
    streamCost(database, key, (stream) => {
      const members = stream.ranksOfGroup(group).reduce((sum, each) => sum + lengthOf(each), 0);
      return rangeRemovalCost('stream', members, stream.size);
    }),
  run: (database, { key, group }) =>
    changeStream(database, key, (stream) => {
      if (!stream.exists) return NEEDS_KEY;
      if (stream.group(group) === null) return NO;
      stream.remove(stream.ranksOfGroup(group));
      return YES;
    }),
});

/** Creates a consumer. The result is 1, or 0 if it existed. */
const xconsumeradd = defineCommand({
  op: 'xconsumeradd',
  number: 173,
  since: 4,
  touches: writesKey,
  grows: true,
  batches: false,
  fields: { key: text, group: text, consumer: text },
  events: emitsNewConsumer,
  run: (database, { key, group, consumer }) =>
    changeGroup(database, key, group, (stream) => {
      if (consumer.length > MAX_NAME_BYTES) return NAME_TOO_LONG;
      if (stream.hasConsumer(group, consumer)) return NO;
      stream.touchConsumer(group, consumer, database.time);
      return YES;
    }),
});

/** Deletes a consumer and its pending entries. The result is the number of pending entries deleted. */
const xconsumerdel = defineCommand({
  op: 'xconsumerdel',
  number: 174,
  since: 4,
  touches: writesKey,
  batches: false,
  fields: { key: text, group: text, consumer: text },
  events({ key }, at) {
    if (at(key).before.hasConsumer) at(key).emit('t', 'xgroup-delconsumer');
  },
  cost: (database, { key, group, consumer }) =>
    streamCost(database, key, (stream) =>
      removalCost('stream', 4 * lengthOf(stream.pendingRanks(group, consumer))),
    ),
  run: (database, { key, group, consumer }) =>
    changeGroup(database, key, group, (stream) => {
      const ids = Array.from(stream.pendingAt(group, stream.pendingRanks(group, consumer)), ({ id }) => id);
      for (const id of ids) stream.deletePending(group, id);
      stream.deleteConsumer(group, consumer);
      return { kind: 'integer', value: ids.length };
    }),
});

function changeGroup(
  database: Database,
  key: string,
  group: string,
  work: (stream: StreamDraft) => KvResult,
): KvResult {
  return changeStream(database, key, (stream) => {
    if (!stream.exists) return NEEDS_KEY;
    return stream.group(group) === null ? noSuchGroup(key, group) : work(stream);
  });
}

export function noSuchGroup(key: string, group: string): KvError {
  return error(`NOGROUP No such consumer group '${group}' for key name '${key}'`);
}

export function noKeyOrGroup(key: string, group: string, suffix = ''): KvError {
  return error(`NOGROUP No such key '${key}' or consumer group '${group}'${suffix}`);
}

export const groupCommands = [xgroupadd, xgroupset, xgroupdel, xconsumeradd, xconsumerdel] as const;
