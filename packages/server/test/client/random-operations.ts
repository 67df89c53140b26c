import { type KvCommand, KvMachine, type KvQuery } from '@smalti/keyspace';
import { isQueryOpcode, kvCommands, kvQueries, operations } from '@smalti/keyspace/internal';
import * as fc from 'fast-check';

export type Row = (typeof operations)[number];
export type Operation = KvCommand | KvQuery;

/**
 * The keys of {@link machineWith}. Randomly generated operations use them for every string, including members
 * and values.
 */
export const NAMES = ['k0', 'k1', 'k2', 'k3', 'k4', 'k5', 'k6', 'k7'];
export const TYPES = ['string', 'hash', 'list', 'set', 'zset', 'stream'] as const;

export const isQuery = ({ op }: Operation): boolean =>
  operations.some((row) => row.op === op && isQueryOpcode(row.number));

/** The id of a stream entry has 128 bits, and the client protocol carries only 64. */
function narrowTo64Bits(value: unknown): unknown {
  if (typeof value === 'bigint') return BigInt.asIntN(64, value);
  if (Array.isArray(value)) return value.map(narrowTo64Bits);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, narrowTo64Bits(part)]));
}

/**
 * Returns seeded, valid operations for one row of the operation table. The row's own field decoders build the
 * operations from a reader that returns random values, so a new row needs no sample here.
 */
export async function randomOperations(row: Row, count: number, names = NAMES): Promise<Operation[]> {
  const random = await fc.sample(fc.noBias(fc.nat()), { seed: row.number, numRuns: 1_009 });
  let drawn = 0;
  const below = (limit: number): number => (random[drawn++ % random.length] as number) % limit;
  const name = (): string => names[below(names.length)] as string;
  const reader = {
    u8: () => below([1, 2, 2, 4, 8][below(5)] as number),
    varint: () => below(4),
    integer: () => below(4),
    f64: () => below(4),
    raw: (length: number) => '\0'.repeat(length),
    field: name,
    rest: name,
  } as unknown as Parameters<Row['fields'][string]['read']>[0];
  const fields = () =>
    Object.entries(row.fields).map(([key, field]) => [key, narrowTo64Bits(field.read(reader))]);
  const codec = isQueryOpcode(row.number) ? kvQueries : kvCommands;
  const found: Operation[] = [];
  for (let attempt = 0; found.length < count; attempt++) {
    if (attempt > 200 * count) throw new Error(`cannot draw the fields of ${row.op}`);
    try {
      found.push(codec.decode(codec.encode({ op: row.op, ...Object.fromEntries(fields()) })));
    } catch {}
  }
  return found;
}

/** Returns a state machine in which each of {@link NAMES} holds a value of this type. */
export function machineWith(type: (typeof TYPES)[number]): KvMachine {
  const machine = new KvMachine();
  const members = NAMES.slice(0, 4);
  for (const key of NAMES) {
    const commands = {
      string: { op: 'set', key, value: '1', when: 'always', expiry: 'never', get: false },
      hash: { op: 'hset', key, when: 'always', expiry: 'never', items: members.map((each) => [each, '1']) },
      list: { op: 'push', key, side: 'left', when: 'always', values: members },
      set: { op: 'sadd', key, members },
      zset: { op: 'zadd', key, when: 'always', options: {}, items: members.map((each) => [1, each, null]) },
      stream: { op: 'xadd', key, generate: 'auto', id: 0n, create: true, trim: null, fields: members },
    };
    machine.apply(kvCommands.decode(kvCommands.encode(commands[type] as KvCommand)), { time: 1 });
  }
  return machine;
}

export function run(machine: KvMachine, operation: Operation): unknown {
  return isQuery(operation)
    ? machine.query(operation as KvQuery)
    : machine.apply(operation as KvCommand, { time: 2 });
}
