import { randomInt } from 'node:crypto';
import type { KvMachine } from '@smalti/keyspace';
import { isKeyType, MAX_DIRECT_STEPS, redisEncodingOf } from '@smalti/keyspace/internal';
import { type Arguments, reject, SYNTAX_ERROR, withArgs } from '../arguments/arguments.ts';
import { matchesEveryKey, matchesKey } from '../arguments/glob.ts';
import { encodeCursor, pageHead, parseScanOptions, type ScanOptions } from '../arguments/scan-options.ts';
import { type Call, type RespCommand, unknownSubcommand, word, wrongArity } from '../context/command.ts';
import { ask, readMachine, streamedList } from '../execution/reads.ts';
import { withScanIndex } from '../execution/scan-index.ts';
import { submit } from '../execution/writes.ts';
import { array, bulk, failure, nil, type Reply, simple } from '../protocol/reply.ts';
import { ARRAY, COUNT } from '../protocol/shapes.ts';
import { parseDatabase, SAME_KEY_ERROR } from './databases.ts';

const noKeys = [0, 0, 0] as const;

/** The approximate maximum size of a page of keys, and the assumed size of one key. */
const PAGE_BYTES = 1024 * 1024;
const ASSUMED_KEY_BYTES = 1024;

/** A page of `SCAN` with more keys is filtered and sent in time slices. */
const MAX_DIRECT_PAGE_KEYS = 1_024;

/** The number of random values from which `RANDOMKEY` draws. `randomInt` allows fewer than 2^48. */
const RANDOM_RANGE = 2 ** 47;

/** Commands that work on keys of any type. */
export const keyspaceCommands: readonly RespCommand[] = [
  {
    name: 'del',
    arity: -2,
    flags: ['write'],
    keys: [1, -1, 1],
    group: 'generic',
    summary: 'Deletes keys, and returns how many existed.',
    run: remove,
  },
  {
    name: 'unlink',
    arity: -2,
    flags: ['write', 'fast'],
    keys: [1, -1, 1],
    group: 'generic',
    summary: 'Deletes keys, and returns how many existed.',
    run: remove,
  },
  {
    name: 'exists',
    arity: -2,
    flags: ['readonly', 'fast'],
    keys: [1, -1, 1],
    group: 'generic',
    summary: 'Counts how many of the given keys exist.',
    run: runExists,
  },
  {
    name: 'type',
    arity: 2,
    flags: ['readonly', 'fast'],
    keys: [1, 1, 1],
    group: 'generic',
    summary: 'Returns the type of a key.',
    run: runType,
  },
  {
    name: 'object',
    arity: -2,
    flags: ['readonly'],
    // Redis reports no keys for a command whose subcommands take keys.
    keys: [0, 0, 0],
    group: 'generic',
    summary: "Returns the encoding of a key's value.",
    differs: 'Supports only `ENCODING`, which returns one fixed encoding for each type.',
    hasSubcommands: true,
    run: runObject,
  },
  {
    name: 'memory',
    arity: -2,
    flags: ['readonly'],
    keys: [0, 0, 0],
    group: 'server',
    summary: 'Returns the memory of a key and its value.',
    differs: 'Supports only `USAGE`, which returns the same estimate on every node and ignores `SAMPLES`.',
    hasSubcommands: true,
    run: withArgs(memoryUsage),
  },
  {
    name: 'touch',
    arity: -2,
    flags: ['readonly', 'fast'],
    keys: [1, -1, 1],
    group: 'generic',
    summary: 'Counts how many of the given keys exist, like EXISTS.',
    run: runExists,
  },
  {
    name: 'rename',
    arity: 3,
    flags: ['write'],
    keys: [1, 2, 1],
    group: 'generic',
    summary: 'Renames a key, overwriting the destination.',
    run: (call) => rename(call, 'always'),
  },
  {
    name: 'renamenx',
    arity: 3,
    flags: ['write', 'fast'],
    keys: [1, 2, 1],
    group: 'generic',
    summary: 'Renames a key if the destination does not exist.',
    run: (call) => rename(call, 'nx'),
  },
  {
    name: 'copy',
    arity: -3,
    flags: ['write', 'denyoom'],
    keys: [1, 2, 1],
    group: 'generic',
    summary: "Copies a key's value to another key.",
    run: copy,
  },
  {
    name: 'keys',
    arity: 2,
    flags: ['readonly', 'sort_for_script'],
    keys: noKeys,
    group: 'generic',
    summary: 'Returns all keys that match a pattern, from one consistent snapshot.',
    differs:
      'Scans a snapshot of all keys. Use `SCAN` for large databases. In a script or a transaction, it can exceed the [limits](#differences-in-scripts).',
    inTransaction: 'script',
    run: runKeys,
  },
  {
    name: 'scan',
    arity: -2,
    flags: ['readonly'],
    keys: noKeys,
    group: 'generic',
    summary: 'Iterates over the keys with a cursor.',
    differs:
      'Returns each key that exists throughout the iteration exactly once. A call examines `COUNT` keys, at ' +
      'most 10,000. A cursor is valid on every node and never expires.',
    inTransaction: 'script',
    run: scan,
  },
  {
    name: 'randomkey',
    arity: 1,
    flags: ['readonly'],
    keys: noKeys,
    group: 'generic',
    summary: 'Returns a random key.',
    inTransaction: 'script',
    run: randomKey,
  },
  {
    name: 'dbsize',
    arity: 1,
    flags: ['readonly', 'fast'],
    keys: noKeys,
    group: 'server',
    summary: 'Counts the keys of the selected database.',
    run: (call) => ask(call, { op: 'dbsize' }),
  },
];

function remove(call: Call): string | null {
  return submit(call, { op: 'del', keys: call.words.slice(1) });
}

function runExists(call: Call): string | null {
  const keys = call.words.slice(1);
  if (keys.length <= MAX_DIRECT_STEPS || call.collect !== undefined) return ask(call, { op: 'exists', keys });
  const { protocol } = call.connection;
  return readMachine(call, (machine, db) =>
    streamedList(
      machine.keys(() => true, keys, db),
      COUNT,
      protocol,
    ),
  );
}

function runType(call: Call): string | null {
  const key = word(call, 1);
  return ask(call, { op: 'type', key }, (result, plain) => {
    return result.kind === 'value' ? simple(result.value ?? 'none') : plain(result);
  });
}

function runObject(call: Call): string | null {
  if (word(call, 1).toLowerCase() !== 'encoding') return failure(unknownSubcommand(call));
  if (call.words.length !== 3) return failure(wrongArity('object|encoding'));
  return ask(call, { op: 'type', key: word(call, 2) }, (result, plain) => {
    if (result.kind !== 'value' || result.value === null || !isKeyType(result.value)) return plain(result);
    return bulk(redisEncodingOf(result.value));
  });
}

function memoryUsage(call: Call, args: Arguments): string | null {
  if (!args.option('usage')) reject(unknownSubcommand(call));
  if (args.left === 0) reject(wrongArity('memory|usage'));
  const key = args.next();
  while (args.left > 0) if (!args.option('samples', 1) || args.integer() < 0) reject();
  return ask(call, { op: 'memory', key });
}

function rename(call: Call, when: 'always' | 'nx'): string | null {
  return submit(call, { op: 'rename', key: word(call, 1), to: word(call, 2), when });
}

/** `COPY source destination [DB number] [REPLACE]` */
function copy(call: Call): string | null {
  const [, key = '', to = '', ...options] = call.words;
  const { db } = call.connection;
  let when: 'nx' | 'always' = 'nx';
  let target: number | string = db;
  for (let at = 0; at < options.length; at++) {
    const option = options[at]?.toLowerCase();
    if (option === 'replace') when = 'always';
    else if (option === 'db' && at + 1 < options.length) target = parseDatabase(options[++at] ?? '');
    else return SYNTAX_ERROR;
    if (typeof target === 'string') return target;
  }
  if (target === db) return key === to ? SAME_KEY_ERROR : submit(call, { op: 'copy', key, to, when });
  return submit(call, { op: 'copyto', key, to, target, when });
}

function runKeys(call: Call): string | null {
  const pattern = word(call, 1);
  const { protocol, server } = call.connection;
  // While a snapshot of all keys exists, writes must copy what they change. So a pipeline holds only one such
  // snapshot at a time.
  call.weigh(server.maxReplyBytes);
  return readMachine(call, (machine, db) => {
    const stream = machine.keys((key) => matchesKey(pattern, key), undefined, db);
    return streamedList(stream, ARRAY, protocol);
  });
}

function scan(call: Call): string | null {
  const options = parseScanOptions(call.words);
  if (typeof options === 'string') return options;
  call.weigh(Math.min(options.count * ASSUMED_KEY_BYTES, PAGE_BYTES));
  return readMachine(call, (machine, db) => {
    const grow = (maxItems: number): boolean => machine.prepareScan(maxItems, db);
    return withScanIndex(call, grow, () => scanPage(call, options, db));
  });
}

function randomKey(call: Call): string | null {
  const { protocol } = call.connection;
  return readMachine(call, (machine, db) => {
    const key = machine.scansAt(db).randomKey(randomInt(RANDOM_RANGE) / RANDOM_RANGE);
    return key === null ? nil(protocol) : bulk(key);
  });
}

function scanPage({ connection }: Call, { from, count, pattern, type }: ScanOptions, db: number): Reply {
  const { machine } = connection.service;
  const { keys: all, next } = machine.scan(from, count, db);
  if (all.length > MAX_DIRECT_PAGE_KEYS) {
    const stream = machine.keys((key, its) => (type ?? its) === its && matchesKey(pattern, key), all, db);
    const shape = { ...ARRAY, head: (length: number) => pageHead(next, length) };
    return streamedList(stream, shape, connection.protocol);
  }
  const every = matchesEveryKey(pattern);
  const found = all.filter((key) => (every || matchesKey(pattern, key)) && hasType(machine, key, type, db));
  return array([bulk(encodeCursor(next)), array(found.map(bulk))]);
}

function hasType(machine: KvMachine, key: string, type: string | null, db: number): boolean {
  const found = type === null ? null : machine.query({ op: 'type', key, db });
  return found === null || (found.kind === 'value' && found.value === type);
}
