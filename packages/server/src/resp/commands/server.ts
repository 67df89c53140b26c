import { timeOf } from '@smalti/node/internal';
import type { ConnectionState } from '../connection-state.ts';
import { array, bulk, failure, integer, map, nil, type Protocol, set, simple, verbatim } from '../reply.ts';
import { type Call, type RespCommand, unknownSubcommand, word, wrongArity } from './command.ts';
import { matchesGlob } from './glob.ts';
import { infoText } from './info.ts';

type Table = ReadonlyMap<string, RespCommand>;

/** Commands about the server. `table` returns all commands, including these. */
export function serverCommands(table: () => Table): readonly RespCommand[] {
  const plain = { keys: [0, 0, 0], group: 'server' } as const;
  return [
    {
      ...plain,
      name: 'command',
      arity: -1,
      flags: ['loading', 'stale'],
      summary: 'Describes the supported commands.',
      differs: 'Supports `COUNT`, `LIST`, `INFO` and `DOCS`.',
      run: (call) => command(call, table()),
    },
    {
      ...plain,
      name: 'config',
      arity: -2,
      flags: ['admin', 'noscript', 'loading', 'stale'],
      summary: 'Returns the settings that Redis clients commonly read.',
      differs: 'Supports only `GET`.',
      run: config,
    },
    {
      ...plain,
      name: 'info',
      arity: -1,
      flags: ['loading', 'stale'],
      summary: 'Returns information and statistics about this node.',
      run: (call) => verbatim(infoText(call.connection, call.words.slice(1)), call.connection.protocol),
    },
    {
      ...plain,
      name: 'time',
      arity: 1,
      flags: ['loading', 'stale', 'fast'],
      summary: 'Returns the time, in seconds and microseconds.',
      run: ({ connection }) => time(timeOf(connection.service)),
    },
  ];
}

function time(now: number): string {
  return array([bulk(String(Math.floor(now / 1_000))), bulk(String((now % 1_000) * 1_000))]);
}

function command(call: Call, table: Table): string {
  const { protocol } = call.connection;
  const named = call.words.slice(2);
  const subcommand = word(call, 1).toLowerCase();
  if (call.words.length === 1) {
    return array([...table.values()].map((each) => describe(each, protocol)));
  }
  switch (subcommand) {
    case 'count':
      if (named.length > 0) return failure(wrongArity('command|count'));
      return integer(table.size);
    case 'list':
      if (named.length > 0) return failure(wrongArity('command|list'));
      return set([...table.keys()].map(bulk), protocol);
    case 'info': {
      const names = named.length === 0 ? [...table.keys()] : named;
      return array(names.map((name) => describe(table.get(name.toLowerCase()), protocol)));
    }
    case 'docs': {
      const names = named.length === 0 ? [...table.keys()] : new Set(named.map((name) => name.toLowerCase()));
      const pairs: [string, string][] = [];
      for (const name of names) {
        const found = table.get(name);
        if (found !== undefined) pairs.push([bulk(name), documentation(found, protocol)]);
      }
      return map(pairs, protocol);
    }
    default:
      return failure(unknownSubcommand(call));
  }
}

/** Encodes an entry of `COMMAND INFO`: name, arity, flags, key positions, and four lists that are empty here. */
function describe(each: RespCommand | undefined, protocol: Protocol): string {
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

function documentation(each: RespCommand, protocol: Protocol): string {
  return map(
    [
      [bulk('summary'), bulk(each.summary)],
      [bulk('group'), bulk(each.group)],
    ],
    protocol,
  );
}

function config(call: Call): string {
  if (word(call, 1).toLowerCase() !== 'get') return failure(unknownSubcommand(call));
  if (call.words.length < 3) return failure(wrongArity('config|get'));
  const patterns = call.words.slice(2).map((pattern) => pattern.toLowerCase());
  const pairs: [string, string][] = [];
  for (const [name, value] of Object.entries(settings(call.connection))) {
    if (patterns.some((pattern) => matchesGlob(pattern, name))) pairs.push([bulk(name), bulk(value)]);
  }
  return map(pairs, call.connection.protocol);
}

/** Returns the Redis settings that describe this node. For example, every write is on disk before it is acknowledged. */
function settings({ service, server }: ConnectionState): Record<string, string> {
  return {
    appendfsync: 'always',
    appendonly: 'yes',
    bind: service.node.resp.slice(0, service.node.resp.lastIndexOf(':')),
    databases: '16',
    maxclients: String(server.maxConnections),
    maxmemory: String(service.memory?.use.limit ?? 0),
    'maxmemory-policy': 'noeviction',
    'notify-keyspace-events': '',
    port: service.node.resp.slice(service.node.resp.lastIndexOf(':') + 1),
    save: '',
    timeout: '0',
  };
}
