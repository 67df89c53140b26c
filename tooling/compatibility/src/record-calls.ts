import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Keyspace from '@smalti/keyspace';
import type * as Internals from '@smalti/keyspace/internal';
import {
  CALLS,
  jobEndingCommands,
  LIVE_STORE_FRAMES,
  LIVE_STORE_REQUESTS,
  NAMES,
  NODE_FRAMES,
  REQUESTS,
  SETUP,
  VERSION_5_CALLS,
  VERSION_5_FRAMES,
  VERSION_5_SETUP,
  VERSION_6_CALLS,
  VERSION_6_FRAMES,
  VERSION_6_SETUP,
  VERSION_7_CALLS,
  VERSION_7_FRAMES,
  VERSION_7_REQUESTS,
} from './call-samples.ts';
import { fromHex, type RecordedMessage, toHex, withBytes } from './record-messages.ts';
import { addedUpTo, type Release, recordJson } from './released.ts';

/** A command or query, in hex. */
export interface RecordedCall {
  readonly op: string;
  readonly isQuery: boolean;
  /** What a client sends: the operation's name, and its fields by name. */
  readonly sent: string;
  /** What the node makes of it: the encoding of the log, which has no names. */
  readonly logged: string;
  /** The result on the state that `setup` builds. */
  readonly result: string;
}

/** The client protocol of a release. */
export interface RecordedCalls {
  readonly machineVersion: number;
  /** Commands in the encoding of the log, in hex. */
  readonly setup: readonly string[];
  readonly calls: readonly RecordedCall[];
  readonly requests: readonly RecordedMessage[];
  readonly nodeFrames: readonly RecordedMessage[];
}

/** The part of a release's keyspace, or of today's, that runs a call. */
type KeyspaceModule = Pick<typeof Keyspace & typeof Internals, 'KvMachine' | 'kvCommands' | 'kvQueries'>;
type OperationRow = (typeof Internals.operations)[number];

const TIME = 1_700_000_000_000;
/** The number of random calls of each operation, from which the recorded ones are chosen. */
const SAMPLES_PER_OPERATION = 500;
/** This many of them are also run to find every kind of result. */
const EXECUTED_SAMPLES = 50;

/** Returns the result of a call on a new machine, after the commands of `setup`. */
export function runCall(
  { KvMachine, kvCommands, kvQueries }: KeyspaceModule,
  setup: readonly string[],
  { isQuery, logged }: Pick<RecordedCall, 'isQuery' | 'logged'>,
  version: number,
): Keyspace.KvResult {
  const machine = new KvMachine();
  const context = { time: TIME, version };
  for (const command of setup) machine.apply(kvCommands.decode(fromHex(command)), context);
  const bytes = fromHex(logged);
  return isQuery ? machine.query(kvQueries.decode(bytes)) : machine.apply(kvCommands.decode(bytes), context);
}

/**
 * Replaces the JSON documents in a result, in which queues, schedules and locks are described, with their
 * values.
 */
export function withDocuments(result: Keyspace.KvResult): object {
  if (result.kind === 'results') return { ...result, results: { ...result.results.map(withDocuments) } };
  const isDocument = result.kind === 'value' && /^\[?\{"/.test(result.value ?? '');
  return isDocument ? { kind: 'value', document: JSON.parse(result.value ?? '') } : result;
}

/**
 * Records the release's frames, and calls of every operation that together have every field, word and flag.
 */
export async function recordCalls(release: Release, source: string): Promise<void> {
  const load = (path: string) => import(pathToFileURL(join(source, 'packages', path)).href);
  const keyspace: typeof Keyspace & typeof Internals = {
    ...(await load('keyspace/dist/index.js')),
    ...(await load('keyspace/dist/internal.js')),
  };
  const { encodeClientFrame, encodeNodeFrame, encodePlain } = await load('client/dist/internal.js');
  const { operations, isQueryOpcode, kvCommands, kvQueries, kvResults } = keyspace;
  const { version } = new keyspace.KvMachine();

  const encode = (given: object): Omit<RecordedCall, 'result'> => {
    const { op } = given as Keyspace.KvCommand;
    const isQuery = operations.some((row) => row.op === op && isQueryOpcode(row.number));
    const bytes = isQuery
      ? kvQueries.encode(given as Keyspace.KvQuery)
      : kvCommands.encode(given as Keyspace.KvCommand);
    const call = (isQuery ? kvQueries : kvCommands).decode(bytes);
    return { op, isQuery, sent: toHex(encodePlain(call)), logged: toHex(bytes) };
  };
  const setup = SETUP.map((command) => encode(command).logged);
  const taken = runCall(keyspace, setup.slice(0, -1), encode(SETUP.at(-1) ?? {}), version);
  setup.push(
    ...jobEndingCommands(keyspace.decodeTakenJobs(taken).jobs).map((command) => encode(command).logged),
  );
  const laterSetup = addedUpTo(release, { '0.4.0': VERSION_5_SETUP, '0.5.0': VERSION_6_SETUP }).flat();
  setup.push(...laterSetup.map((command) => encode(command).logged));
  const keep = (given: object): RecordedCall => {
    const call = encode(given);
    return { ...call, result: toHex(kvResults.encode(runCall(keyspace, setup, call, version))) };
  };

  const drawn = operations.flatMap((row) => {
    const seen = new Set<string>();
    const calls = sampleCalls(row).flatMap((given, i) => {
      const traits = traitsOf(given);
      if (i >= EXECUTED_SAMPLES && traits.every((trait) => seen.has(trait))) return [];
      let call: RecordedCall;
      try {
        call = keep(given);
      } catch {
        // The codec refuses these values.
        return [];
      }
      const before = seen.size;
      for (const trait of [...traits, kvResults.decode(fromHex(call.result)).kind]) seen.add(trait);
      return seen.size > before ? [call] : [];
    });
    assert.ok(calls.length > 0, `no valid call of ${row.op} was drawn`);
    return calls;
  });

  const proto = readFileSync(join(source, 'packages', 'client', 'proto', 'client.proto'), 'utf8');
  const nodeFrames = [
    ...NODE_FRAMES,
    ...addedUpTo(release, {
      '0.4.0': VERSION_5_FRAMES,
      '0.5.0': VERSION_6_FRAMES,
      '0.6.0': VERSION_7_FRAMES,
      '0.7.0': LIVE_STORE_FRAMES,
    }).flat(),
  ];
  const requests = [
    ...REQUESTS,
    ...addedUpTo(release, { '0.6.0': VERSION_7_REQUESTS, '0.7.0': LIVE_STORE_REQUESTS }).flat(),
  ];
  const samples = JSON.stringify([{ requests }, nodeFrames]).toLowerCase();
  for (const [, field = ''] of proto.matchAll(/(\w+) = \d+;/g))
    assert.ok(
      samples.includes(`"${field.replaceAll('_', '')}":`),
      `no sample in call-samples.ts has the field ${field}`,
    );
  const laterCalls = addedUpTo(release, {
    '0.4.0': VERSION_5_CALLS,
    '0.5.0': VERSION_6_CALLS,
    '0.6.0': VERSION_7_CALLS,
  }).flat();
  const kept: RecordedCalls = {
    machineVersion: version,
    setup,
    calls: [...drawn, ...[...CALLS, ...laterCalls].map(keep)],
    requests: requests.map((message) => ({ message, bytes: toHex(encodeClientFrame([withBytes(message)])) })),
    nodeFrames: nodeFrames.map((message) => ({
      message,
      bytes: toHex(encodeNodeFrame(withBytes(message))),
    })),
  };
  recordJson(release, 'calls', kept);
}

/**
 * Returns seeded calls of an operation. Its own field decoders build them from a reader that returns random
 * values.
 */
function sampleCalls(row: OperationRow): object[] {
  let state = row.number + 1;
  const below = (limit: number): number => {
    state = (state * 48_271) % 0x7fff_ffff;
    return state % limit;
  };
  const name = (): string => NAMES[below(NAMES.length)] ?? '';
  const reader = {
    u8: () => below([1, 2, 2, 2, 4, 8, 256][below(7)] ?? 1),
    varint: () => below(4),
    i64: () => BigInt(below(2) * below(9)),
    integer: () => below(2) * below(9),
    f64: () => below(8) / 2,
    raw: (length: number) => String.fromCharCode(below(4)).padStart(length, '\0'),
    field: name,
    rest: name,
  } as unknown as Parameters<OperationRow['fields'][string]['read']>[0];
  const drawField = (field: OperationRow['fields'][string]): unknown => {
    for (let attempt = 0; attempt < SAMPLES_PER_OPERATION; attempt++) {
      try {
        return field.read(reader);
      } catch {
        // The random bytes are not a value of this field.
      }
    }
    throw new Error(`no valid field of ${row.op} was drawn`);
  };
  return Array.from({ length: SAMPLES_PER_OPERATION }, () => ({
    op: row.op,
    ...Object.fromEntries(Object.entries(row.fields).map(([key, field]) => [key, drawField(field)])),
  }));
}

/**
 * Lists what a call can pin: each field with its word, flag or type, and each pair of fields with different
 * values, which could otherwise swap their names unnoticed.
 */
function traitsOf(call: object): string[] {
  const leavesOf = (value: unknown, path: string): (readonly [string, unknown])[] => {
    if (typeof value !== 'object' || value === null) return [[path, value]];
    return Object.entries(value).flatMap(([key, part]) =>
      leavesOf(part, Array.isArray(value) ? `${path}[]` : `${path}.${key}`),
    );
  };
  const leaves = leavesOf(call, '');
  return leaves.flatMap(([path, value], i) => {
    const isWord =
      value === null || typeof value === 'boolean' || (typeof value === 'string' && !NAMES.includes(value));
    const others = leaves
      .slice(0, i)
      .filter(([at, other]) => at !== path && typeof other === typeof value && other !== value);
    return [
      `${path}: ${isWord ? value : typeof value}`,
      ...others.map(([at]) => `${path} differs from ${at}`),
    ];
  });
}
