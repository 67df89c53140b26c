import type { KvInteger } from '@smalti/keyspace';
import type { StreamId } from '@smalti/keyspace/internal';
import { timeOf } from '@smalti/node/internal';
import { type Arguments, clampCount, reject, toInteger, withArgs } from '../arguments/arguments.ts';
import { parseId, toEnd, toId, toIdOrExtreme, toStart } from '../arguments/stream-ids.ts';
import { type Call, type RespCommand, unknownSubcommand, word, wrongArity } from '../context/command.ts';
import { askList } from '../execution/reads.ts';
import { shapeRenderer, submit } from '../execution/writes.ts';
import { array, simple } from '../protocol/reply.ts';
import { NESTED } from '../protocol/shapes.ts';
import { streamSpec } from './streams.ts';

/** The default numbers of entries of `XAUTOCLAIM` and of `XINFO STREAM … FULL`. */
const DEFAULT_AUTOCLAIM_COUNT = 100;
const DEFAULT_INFO_COUNT = 10;

interface Subcommand {
  /** The number of words, including both names. A negative arity is a minimum. */
  readonly arity: number;
  readonly usage: string;
  run(call: Call, args: Arguments): string | null;
}

const GROUP_SUBCOMMANDS: Readonly<Record<string, Subcommand>> = {
  create: {
    arity: -5,
    usage: '<key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]',
    run: (call, args) => setCursor(call, args, true),
  },
  setid: {
    arity: -5,
    usage: '<key> <group> <id|$> [ENTRIESREAD <count>]',
    run: (call, args) => setCursor(call, args, false),
  },
  destroy: {
    arity: 4,
    usage: '<key> <group>',
    run: (call, args) => submit(call, { op: 'xgroupdel', key: args.next(), group: args.next() }),
  },
  createconsumer: {
    arity: 5,
    usage: '<key> <group> <consumer>',
    run: (call, args) => submit(call, { op: 'xconsumeradd', ...parseConsumer(args) }),
  },
  delconsumer: {
    arity: 5,
    usage: '<key> <group> <consumer>',
    run: (call, args) => submit(call, { op: 'xconsumerdel', ...parseConsumer(args) }),
  },
};

const INFO_SUBCOMMANDS: Readonly<Record<string, Subcommand>> = {
  stream: { arity: -3, usage: '<key> [FULL [COUNT <count>]]', run: describeStream },
  groups: {
    arity: 3,
    usage: '<key>',
    run: (call, args) => askList(call, { op: 'xgroups', key: args.next() }, NESTED),
  },
  consumers: {
    arity: 4,
    usage: '<key> <group>',
    run: (call, args) =>
      askList(call, { op: 'xconsumers', key: args.next(), group: args.next(), now: nowOf(call) }, NESTED),
  },
};

/** The commands of consumer groups, except `XREADGROUP`. */
export const streamGroupCommands: readonly RespCommand[] = [
  {
    ...streamSpec,
    name: 'xgroup',
    arity: -2,
    flags: ['write', 'denyoom'],
    keys: [0, 0, 0],
    summary: 'Creates and deletes consumer groups and consumers, and sets the last delivered ID of a group.',
    differs: 'The name of a group or a consumer has at most 1,024 bytes.',
    hasSubcommands: true,
    run: withArgs((call, args) => runSubcommand(call, args, GROUP_SUBCOMMANDS)),
  },
  {
    ...streamSpec,
    name: 'xack',
    arity: -4,
    flags: ['write', 'fast'],
    summary: 'Acknowledges pending entries.',
    run: withArgs((call, args) =>
      submit(call, {
        op: 'xack',
        key: args.next(),
        group: args.next(),
        ids: args.rest().map((id) => toId(id)),
      }),
    ),
  },
  {
    ...streamSpec,
    name: 'xpending',
    arity: -3,
    flags: ['readonly'],
    summary: 'Returns the entries that were delivered and not acknowledged.',
    run: withArgs(listPending),
  },
  {
    ...streamSpec,
    name: 'xclaim',
    arity: -6,
    flags: ['write', 'fast'],
    summary: 'Transfers pending entries to another consumer.',
    run: withArgs(claim),
  },
  {
    ...streamSpec,
    name: 'xautoclaim',
    arity: -6,
    flags: ['write', 'fast'],
    summary: 'Transfers idle pending entries to another consumer, and returns a cursor.',
    differs: 'Claims at most 10,000 entries a call.',
    run: withArgs(autoClaim),
  },
  {
    ...streamSpec,
    name: 'xinfo',
    arity: -2,
    flags: ['readonly'],
    keys: [0, 0, 0],
    summary: 'Describes a stream, its groups or their consumers.',
    differs: '`radix-tree-keys` and `radix-tree-nodes` are derived from the length of the stream.',
    hasSubcommands: true,
    run: withArgs((call, args) => runSubcommand(call, args, INFO_SUBCOMMANDS)),
  },
];

function runSubcommand(
  call: Call,
  args: Arguments,
  table: Readonly<Record<string, Subcommand>>,
): string | null {
  const [command, name] = [word(call, 0).toLowerCase(), args.next().toLowerCase()];
  if (name !== 'help' && !Object.hasOwn(table, name)) reject(unknownSubcommand(call));
  const { arity = 2, run } = table[name] ?? {};
  if (arity < 0 ? call.words.length < -arity : call.words.length !== arity)
    reject(wrongArity(`${command}|${name}`));
  if (run !== undefined) return run(call, args);
  const lines = Object.entries(table).map(([each, { usage }]) => `${each.toUpperCase()} ${usage}`);
  return array(
    [`${command.toUpperCase()} <subcommand> [<arg> ...]. Subcommands are:`, ...lines, 'HELP'].map(simple),
  );
}

function rejectOptions(call: Call): never {
  const name = word(call, 0).toUpperCase();
  return reject(
    `ERR unknown subcommand or wrong number of arguments for '${word(call, 1)}'. Try ${name} HELP.`,
  );
}

function parseConsumer(args: Arguments): {
  readonly key: string;
  readonly group: string;
  readonly consumer: string;
} {
  return { key: args.next(), group: args.next(), consumer: args.next() };
}

/** Returns the current group time, or 0 in a transaction, which uses the time of its log entry instead. */
function nowOf(call: Call): number {
  return call.collect === undefined ? Math.floor(timeOf(call.connection.service)) : 0;
}

function setCursor(call: Call, args: Arguments, isNew: boolean): string | null {
  const [key, group, given] = [args.next(), args.next(), args.next()];
  let count: KvInteger = -1;
  let create = false;
  while (args.left > 0) {
    if (isNew && args.option('mkstream')) create = true;
    else count = args.option('entriesread', 1) ? args.integer() : rejectOptions(call);
    if (count < -1) reject('ERR value for ENTRIESREAD must be positive or -1');
  }
  const id = given === '$' ? null : isNew ? toId(given) : toIdOrExtreme(given);
  const cursor = { key, group, id, read: count === -1 ? null : count };
  return submit(call, isNew ? { op: 'xgroupadd', ...cursor, create } : { op: 'xgroupset', ...cursor });
}

function describeStream(call: Call, args: Arguments): string | null {
  const key = args.next();
  let full: number | null = null;
  if (args.option('full')) {
    const count = args.left === 2 && args.option('count') ? args.integer() : -1;
    full = count < 0 ? DEFAULT_INFO_COUNT : clampCount(count);
  }
  return args.left > 0 ? rejectOptions(call) : askList(call, { op: 'xinfo', key, full }, NESTED);
}

/** `XPENDING key group [[IDLE ms] start end count [consumer]]` */
function listPending(call: Call, args: Arguments): string | null {
  const [key, group] = [args.next(), args.next()];
  if (args.left === 0) return askList(call, { op: 'xpending', key, group }, NESTED);
  if (args.left < 3 || args.left > 6) reject();
  const minIdleMs = args.option('idle') ? args.integer() : 0;
  const [start, end, count] = [args.next(), args.next(), clampCount(args.integer())];
  const range = { from: toStart(start), to: toEnd(end), count, consumer: args.peek() ?? null };
  return askList(call, { op: 'xpendingrange', key, group, ...range, minIdleMs, now: nowOf(call) }, NESTED);
}

/**
 * `XCLAIM key group consumer min-idle-time id … [IDLE ms] [TIME ms] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id]`
 */
function claim(call: Call, args: Arguments): string | null {
  const names = parseConsumer(args);
  const minIdleMs = args.integer('ERR Invalid min-idle-time argument for XCLAIM');
  const ids: StreamId[] = [];
  while (parseId(args.peek() ?? '') !== null) ids.push(toId(args.next()));
  const argumentOf = (option: string): KvInteger =>
    args.integer(`ERR Invalid ${option} option argument for XCLAIM`);
  let delivered: readonly ['idle' | 'time', KvInteger] = ['idle', 0];
  let retries: KvInteger = -1;
  let [force, idsOnly, lastId] = [false, false, 0n];
  while (args.left > 0) {
    if (args.option('force')) force = true;
    else if (args.option('justid')) idsOnly = true;
    else if (args.option('idle', 1)) delivered = ['idle', argumentOf('IDLE')];
    else if (args.option('time', 1)) delivered = ['time', argumentOf('TIME')];
    else if (args.option('retrycount', 1)) retries = argumentOf('RETRYCOUNT');
    else if (args.option('lastid', 1)) lastId = toId(args.next());
    else reject(`ERR Unrecognized XCLAIM option '${args.next()}'`);
  }
  const options = {
    minIdleMs,
    idsOnly,
    ids,
    force,
    delivered,
    deliveries: retries < 0 ? null : retries,
    lastId,
  };
  return submit(call, { op: 'xclaim', ...names, ...options }, shapeRenderer(call, NESTED));
}

/** `XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]` */
function autoClaim(call: Call, args: Arguments): string | null {
  const names = parseConsumer(args);
  const minIdleMs = args.integer('ERR Invalid min-idle-time argument for XAUTOCLAIM');
  const from = toStart(args.next());
  const invalidCount = 'ERR COUNT must be > 0';
  let count: KvInteger = DEFAULT_AUTOCLAIM_COUNT;
  let idsOnly = false;
  while (args.left > 0) {
    if (args.option('justid')) idsOnly = true;
    else count = args.option('count', 1) ? toInteger(args.next(), invalidCount) : reject();
    if (count < 1 || count >= 2 ** 59) reject(invalidCount);
  }
  return submit(
    call,
    { op: 'xautoclaim', ...names, minIdleMs, idsOnly, from, count: clampCount(count) },
    shapeRenderer(call, NESTED),
  );
}
