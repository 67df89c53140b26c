import type { KvMachine } from '@smalti/keyspace';
import type { StreamId } from '@smalti/keyspace/internal';
import { clearTimeout, setTimeout, type Timeout } from '@smalti/platform-node/internal';
import { type Arguments, clampCount, reject, withArgs } from '../arguments/arguments.ts';
import { toId } from '../arguments/stream-ids.ts';
import type { Call, RespCommand } from '../context/command.ts';
import { type BlockingPop, MAX_TIMER_MS, popOrBlock } from '../execution/blocking-pop.ts';
import { askList, listReply, readMachine } from '../execution/reads.ts';
import { shapeRenderer } from '../execution/writes.ts';
import { failure, nullArray, type Reply } from '../protocol/reply.ts';
import { NESTED } from '../protocol/shapes.ts';
import { streamSpec } from './streams.ts';

/** A blocked `XREAD` without `COUNT` returns at most this many entries of each stream, as in Redis. */
const WOKEN_COUNT = 1_000;

const KEY_GONE_ERROR = failure('UNBLOCKED the stream key no longer exists');
const GROUP_GONE_ERROR = failure('NOGROUP the consumer group this client was blocked on no longer exists');

/** The commands that read new entries, and can wait for them. */
export const streamReadCommands: readonly RespCommand[] = [
  {
    ...streamSpec,
    name: 'xread',
    arity: -4,
    flags: ['readonly', 'blocking', 'movablekeys'],
    keys: [0, 0, 0],
    summary: 'Returns the entries after given IDs, or waits for some.',
    run: withArgs((call, args) => {
      const read = parseRead(args, false);
      if (read.timeoutMs !== null && call.collect === undefined)
        return blockingRead(call, read, read.timeoutMs);
      return askList(call, { op: 'xread', streams: read.streams, count: read.count }, NESTED);
    }),
  },
  {
    ...streamSpec,
    name: 'xreadgroup',
    arity: -7,
    flags: ['write', 'blocking', 'movablekeys'],
    keys: [0, 0, 0],
    summary: 'Delivers entries to a consumer of a group, or waits for some.',
    differs: 'Delivers at most 20,000 entries a call, and fewer when memory is short.',
    run: withArgs((call, args) => {
      const read = parseRead(args, true);
      return popOrBlock(call, groupReadPop(call, read), read.timeoutMs);
    }),
  },
];

interface ReadArguments {
  /** Each key with the ID after which to read; null for `$` or `>`. */
  readonly streams: readonly (readonly [key: string, after: StreamId | null])[];
  readonly count: number;
  /** Null without `BLOCK`. */
  readonly timeoutMs: number | null;
  readonly group: string;
  readonly consumer: string;
  readonly noAck: boolean;
}

function parseRead(args: Arguments, inGroup: boolean): ReadArguments {
  let timeoutMs: number | null = null;
  let names: readonly [string, string] | null = null;
  let [count, noAck] = [0, false];
  const needsGroup = (option: string): void => {
    if (!inGroup)
      reject(`ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`);
  };
  while (!args.option('streams', 1)) {
    if (args.option('block', 1)) {
      timeoutMs = Number(args.integer('ERR timeout is not an integer or out of range'));
      if (timeoutMs < 0) reject('ERR timeout is negative');
    } else if (args.option('count', 1)) {
      count = clampCount(args.integer());
    } else if (args.option('group', 2)) {
      needsGroup('GROUP');
      names = [args.next(), args.next()];
    } else if (args.option('noack')) {
      needsGroup('NOACK');
      noAck = true;
    } else reject();
  }
  const words = args.rest();
  if (words.length % 2 === 1)
    reject("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
  if (inGroup && names === null) reject('ERR Missing GROUP option for XREADGROUP');
  const streams = words
    .splice(words.length / 2)
    .map((id, at) => [words[at] ?? '', toCursor(id, inGroup)] as const);
  const [group, consumer] = names ?? ['', ''];
  return { streams, count, timeoutMs, group, consumer, noAck };
}

function toCursor(text: string, inGroup: boolean): StreamId | null {
  if (text === (inGroup ? '>' : '$')) return null;
  if (text === '>')
    reject(
      'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
    );
  if (text !== '$') return toId(text);
  return reject(
    'ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, ' +
      'or use the > ID to get new messages. The $ ID would just return an empty result set.',
  );
}

interface Cursor {
  readonly lastId: StreamId;
  readonly newestId: StreamId;
}

/** Reads this node's state of a stream. Returns null if the key holds no stream. */
function cursorAt(machine: KvMachine, db: number, key: string): Cursor | null {
  const found = machine.query({ op: 'xcursor', db, key, group: '' });
  if (found.kind !== 'values') return null;
  const [lastId, newestId] = found.values;
  return { lastId: BigInt(lastId ?? 0), newestId: BigInt(newestId ?? 0) };
}

/**
 * Runs a blocking `XREAD`. `$` is resolved once, in a linearizable read. After that, this node's state only
 * moves forward, so it is read directly while the client waits. Nothing is written to the log, and a new
 * entry wakes every reader of its key.
 */
function blockingRead(call: Call, { streams, count }: ReadArguments, timeoutMs: number): string | null {
  const nothing = nullArray(call.connection.protocol);
  let timer: Timeout | undefined;
  let unsubscribes: (() => void)[] | null = null;
  let isOver = false;
  const finish = (reply: Reply): void => {
    clearTimeout(timer);
    for (const unsubscribe of unsubscribes?.splice(0) ?? []) unsubscribe();
    call.reply(reply);
  };
  // A stop does not interrupt the first read, because that read may find entries.
  const stop = (): void => {
    isOver = true;
    if (unsubscribes !== null) finish(nothing);
  };
  const refusal = readMachine(call, (machine, db) => {
    const cursors = streams.map(
      ([key, after]) => [key, after ?? cursorAt(machine, db, key)?.lastId ?? 0n] as const,
    );
    const ready = (): typeof cursors =>
      cursors.filter(([key, after]) => (cursorAt(machine, db, key)?.newestId ?? 0n) > after);
    const first = listReply(call, machine, { op: 'xread', db, streams: cursors, count }, NESTED);
    const isError = typeof first === 'string' && first.startsWith('-');
    if (isError || isOver || ready().length > 0) return first;
    if (typeof first === 'object') first.release();
    const attempt = (): void => {
      const found = ready();
      if (found.length > 0)
        finish(
          listReply(call, machine, { op: 'xread', db, streams: found, count: count || WOKEN_COUNT }, NESTED),
        );
    };
    unsubscribes = [...new Set(streams.map(([key]) => key))].map((key) =>
      machine.changesAt(db).follow(key, attempt),
    );
    if (timeoutMs > 0) timer = setTimeout(stop, Math.min(timeoutMs, MAX_TIMER_MS));
    return null;
  });
  if (refusal === null) call.hold(stop);
  return refusal;
}

function groupReadPop(call: Call, { streams, group, consumer, count, noAck }: ReadArguments): BlockingPop {
  const { db } = call.connection;
  return {
    command: { op: 'xreadgroup', group, consumer, streams, count, noAck },
    render: shapeRenderer(call, NESTED),
    nothing: nullArray,
    // An entry that was delivered to a disconnected client stays pending, as in Redis.
    putBack: () => null,
    explain(error) {
      if (!/^-(NOGROUP|WRONGTYPE)/.test(error)) return error;
      const { machine } = call.connection.service;
      return streams.some(([key]) => cursorAt(machine, db, key) === null) ? KEY_GONE_ERROR : GROUP_GONE_ERROR;
    },
  };
}
