import { calendarTimeOf, type KvService, timeOf } from '@smalti/node/internal';
import type { MemberStatus } from '@smalti/raft';
import { type Arguments, reject, withArgs } from '../arguments/arguments.ts';
import { findKeys, hasKeys } from '../arguments/command-keys.ts';
import { matchesKey } from '../arguments/glob.ts';
import { type Call, fitsArity, type RespCommand, word } from '../context/command.ts';
import { infoText } from '../execution/info-text.ts';
import { subcommands } from '../execution/subcommands.ts';
import {
  array,
  bulk,
  failure,
  integer,
  map,
  nil,
  type Protocol,
  set,
  simple,
  verbatim,
} from '../protocol/reply.ts';

type CommandTable = ReadonlyMap<string, RespCommand>;

/** Commands about the server. `table` returns all commands, including these. */
export function serverCommands(table: () => CommandTable): readonly RespCommand[] {
  const plain = { keys: [0, 0, 0], group: 'server' } as const;
  return [
    {
      ...plain,
      name: 'command',
      arity: -1,
      flags: ['loading', 'stale'],
      summary: 'Describes the supported commands.',
      differs: 'Supports `COUNT`, `LIST`, `INFO`, `DOCS` and `GETKEYS`. `LIST` cannot filter by `ACLCAT`.',
      hasSubcommands: true,
      run: commandSubcommands(table),
    },
    {
      ...plain,
      name: 'info',
      arity: -1,
      flags: ['loading', 'stale'],
      summary: 'Returns information and statistics about this node.',
      differs:
        'It omits `keyspace_hits`, `keyspace_misses` and `expired_keys`, and `used_memory_peak` is the peak of resident memory. See [inspecting a node](#inspecting-a-node).',
      inTransaction: 'after',
      run: (call) => verbatim(infoText(call.connection, call.words.slice(1)), call.connection.protocol),
    },
    {
      ...plain,
      name: 'role',
      arity: 1,
      flags: ['noscript', 'loading', 'stale', 'fast'],
      summary: 'Returns the replication role.',
      differs: 'Every node is a `master`, because every node accepts writes.',
      run: ({ connection }) =>
        array([bulk('master'), integer(connection.service.group?.status().applied.index ?? 0), array([])]),
    },
    {
      ...plain,
      name: 'wait',
      arity: 3,
      flags: ['noscript'],
      summary: 'Returns how many replicas have the earlier writes of this connection.',
      differs:
        'Never waits: every write is on a majority before its reply. Returns the number of voters that make a majority, minus one.',
      run: withArgs(runWait),
    },
    {
      ...plain,
      name: 'waitaof',
      arity: 4,
      flags: ['noscript'],
      summary:
        'Returns whether this node, and how many replicas, have the earlier writes of this connection on disk.',
      differs:
        'Never waits, like `WAIT`: every write is also on the disk of this node before its reply. The reply does not count ephemeral nodes.',
      run: withArgs(runWaitAof),
    },
    {
      ...plain,
      name: 'lastsave',
      arity: 1,
      flags: ['loading', 'stale', 'fast'],
      summary: 'Returns the Unix time up to which all writes are on disk.',
      differs: 'Returns the current time.',
      run: ({ connection }) => integer(Math.floor(calendarTimeOf(connection.service) / 1_000)),
    },
    {
      ...plain,
      name: 'cluster',
      arity: -2,
      flags: ['noscript', 'loading', 'stale'],
      summary: 'Returns the error by which clients detect that there are no hash slots.',
      run: () => failure('ERR This instance has cluster support disabled'),
    },
    {
      ...plain,
      name: 'time',
      arity: 1,
      flags: ['loading', 'stale', 'fast'],
      summary: 'Returns the time, in seconds and microseconds.',
      run: ({ connection, script }) =>
        encodeTime(script?.microseconds?.() ?? nextMicroseconds(connection.service)),
    },
  ];
}

function runWait({ connection }: Call, args: Arguments): string {
  args.integer();
  if (args.integer() < 0) reject('ERR timeout is negative');
  return integer(othersInMajority(connection.service.group?.status().members ?? []));
}

/**
 * During a change of members, only the new voters count. A majority of them has every write, but not one of
 * both sets together.
 */
function othersInMajority(members: readonly MemberStatus[]): number {
  return Math.floor(members.filter(({ role }) => role === 'voter').length / 2);
}

/**
 * A node applies only the entries that are in its own log store, and replies are sent in order, so there is
 * nothing to wait for.
 */
function runWaitAof({ connection }: Call, args: Arguments): string {
  const local = args.integer();
  if (local < 0 || local > 1) reject('ERR value is out of range, value must between 0 and 1');
  if (args.integer('ERR value is out of range, must be positive') < 0)
    reject('ERR value is out of range, must be positive');
  if (args.integer('ERR timeout is not an integer or out of range') < 0) reject('ERR timeout is negative');
  const { id, members = [] } = connection.service.group?.status() ?? {};
  const ephemeral = members.filter((member) => member.ephemeral === true);
  const hasDisk = !ephemeral.some((member) => member.id === id);
  if (local === 1 && !hasDisk)
    reject('ERR WAITAOF cannot be used when numlocal is set but this node is ephemeral.');
  const diskless = ephemeral.filter((member) => member.role === 'voter' && member.id !== id).length;
  return array([integer(Number(hasDisk)), integer(Math.max(0, othersInMajority(members) - diskless))]);
}

/** The group time that each node has last returned, in microseconds. */
const lastTimes = new WeakMap<KvService, number>();

/**
 * Returns the calendar time. Group time counts milliseconds, but clients use the microseconds of `TIME` as
 * unique values.
 */
function nextMicroseconds(service: KvService): number {
  const now = timeOf(service) * 1_000;
  const last = lastTimes.get(service) ?? 0;
  const unique = last >= now && last < now + 1_000 ? Math.min(last + 1, now + 999) : now;
  lastTimes.set(service, unique);
  return unique - service.machine.leadMs * 1_000;
}

function encodeTime(microseconds: number): string {
  return array([bulk(String(Math.floor(microseconds / 1e6))), bulk(String(microseconds % 1e6))]);
}

function commandSubcommands(table: () => CommandTable): (call: Call) => string | null {
  const namesIn = ({ words }: Call): readonly string[] =>
    words.length === 2 ? [...table().keys()] : words.slice(2).map((name) => name.toLowerCase());
  const describeAll = ({ connection }: Call, names: readonly string[]): string =>
    array(names.map((name) => encodeCommandInfo(table().get(name), connection.protocol)));
  const run = subcommands({
    count: { arity: 2, help: 'Return the number of commands.', run: () => integer(table().size) },
    list: {
      arity: -2,
      help: '[FILTERBY (PATTERN <pattern>|MODULE <name>)]: Return the names of the commands.',
      run: withArgs((_, args) => array(filterNames([...table().keys()], args).map(bulk))),
    },
    info: {
      arity: -2,
      help: '[<name> ...]: Return the arity, flags and key positions of commands.',
      run: (call) => describeAll(call, namesIn(call)),
    },
    docs: {
      arity: -2,
      help: '[<name> ...]: Return the summaries of commands.',
      run(call) {
        const { protocol } = call.connection;
        const found = [...new Set(namesIn(call))].flatMap((name) => table().get(name) ?? []);
        return map(
          found.map((each) => [bulk(each.name), encodeCommandDocs(each, protocol)]),
          protocol,
        );
      },
    },
    getkeys: {
      arity: -3,
      help: '<command> [<arg> ...]: Return the keys in a request.',
      run: (call) => getKeys(table().get(word(call, 2).toLowerCase()), call.words.slice(2)),
    },
  });
  return (call) => (call.words.length === 1 ? describeAll(call, [...table().keys()]) : run(call));
}

function filterNames(names: readonly string[], args: Arguments): readonly string[] {
  args.next();
  if (args.left === 0) return names;
  if (args.left !== 3 || !args.option('filterby')) reject();
  const [filter, value] = [args.next().toLowerCase(), args.next().toLowerCase()];
  if (filter === 'pattern') return names.filter((name) => matchesKey(value, name));
  if (filter === 'aclcat') reject('ERR Smalti does not support ACL categories: filter by PATTERN');
  return filter === 'module' ? [] : reject();
}

function getKeys(command: RespCommand | undefined, words: readonly string[]): string {
  if (command === undefined) return failure('ERR Invalid command specified');
  if (!hasKeys(command)) return failure('ERR The command has no key arguments');
  if (!fitsArity(command.arity, words))
    return failure('ERR Invalid number of arguments specified for command');
  const keys = findKeys(command, words);
  if (keys === null && !command.flags.includes('no_mandatory_keys'))
    return failure('ERR Invalid arguments specified for command');
  return array(keys?.map(bulk) ?? []);
}

/**
 * Encodes an entry of `COMMAND INFO`: name, arity, flags, key positions, and four lists that are empty here.
 */
function encodeCommandInfo(each: RespCommand | undefined, protocol: Protocol): string {
  if (each === undefined) return nil(protocol);
  const [first, last, step] = each.keys;
  return array([
    bulk(each.name),
    integer(each.arity),
    set(each.flags.map(simple), protocol),
    integer(first),
    integer(last),
    integer(step),
    set([], protocol),
    array([]),
    array([]),
    array([]),
  ]);
}

function encodeCommandDocs(each: RespCommand, protocol: Protocol): string {
  return map(
    [
      [bulk('summary'), bulk(each.summary)],
      [bulk('group'), bulk(each.group)],
    ],
    protocol,
  );
}
