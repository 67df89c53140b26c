import { DecodeError } from '@smalti/core';
import { atLeast, databaseNumber, type Field } from '../operation/fields.ts';
import type { AnyOperation, CommandFacts, OperationCodec, Sent } from '../operation/operation.ts';
import { type Latin1Reader, Latin1Writer, varintBytes } from '../storage/values/latin1-bytes.ts';
import { batchCommands, batchQueries } from '../types/batches/operations.ts';
import { fieldExpiryCommands, fieldExpiryQueries } from '../types/hashes/field-expiry.ts';
import { hashCommands, hashQueries } from '../types/hashes/operations.ts';
import { addCommands } from '../types/jobs/add.ts';
import { controlCommands } from '../types/jobs/control.ts';
import { jobQueries } from '../types/jobs/queries.ts';
import { settleCommands } from '../types/jobs/settle.ts';
import { takeCommands } from '../types/jobs/take.ts';
import { databaseCommands } from '../types/keys/databases.ts';
import { guardCommands } from '../types/keys/guards.ts';
import { notificationCommands } from '../types/keys/notify.ts';
import { keyCommands, keyQueries } from '../types/keys/operations.ts';
import { publishCommands } from '../types/keys/publish.ts';
import { sortCommands, sortQueries } from '../types/keys/sort.ts';
import { listCommands, listQueries } from '../types/lists/operations.ts';
import { leaseCommands, leaseQueries } from '../types/locks/leases.ts';
import { lockListingQueries } from '../types/locks/lock-listing.ts';
import { waiterCommands, waiterQueries } from '../types/locks/waiters.ts';
import { rateLimitCommands, rateLimitQueries } from '../types/rate-limits/operations.ts';
import { scheduleCommands, scheduleQueries } from '../types/schedules/declared.ts';
import { storedScheduleCommands, storedScheduleQueries } from '../types/schedules/stored.ts';
import { setCommands, setQueries } from '../types/sets/operations.ts';
import { sortedSetCommands, sortedSetQueries } from '../types/sorted-sets/operations.ts';
import { deliveryCommands } from '../types/streams/delivery.ts';
import { groupCommands } from '../types/streams/groups.ts';
import { inspectionQueries } from '../types/streams/inspection.ts';
import { streamCommands, streamQueries } from '../types/streams/operations.ts';
import { bitCommands, bitQueries } from '../types/strings/bits.ts';
import { stringCommands, stringQueries } from '../types/strings/operations.ts';
import { scriptCommands, scriptQueries } from './scripts/operations.ts';

/** A length-prefixed write command that a script issued. */
const scriptStepField: Field<{ readonly op: string }> = {
  bytes(step) {
    const length = operationBytes(step);
    if (!isScriptStep(operationOf(step.op)))
      throw new RangeError(`${step.op} cannot be an effect of a script`);
    return varintBytes(length) + length;
  },
  write: (writer, step) => writer.prefixed(step, writeOperation),
  read: (reader) => reader.within(reader.varint(), readScriptStep),
};

function readScriptStep(reader: Latin1Reader): KvPlainCommand | KvQuery {
  return decodeOperation(reader, checkScriptStep);
}

function checkScriptStep(row: AnyOperation): void {
  if (!isScriptStep(row)) throw new DecodeError(`${row.op} cannot be an effect of a script`, 0);
}

function isScriptStep({ op, number, allowedInTransaction }: AnyOperation): boolean {
  return op !== 'eval' && op !== 'effects' && allowedInTransaction !== false && !isQueryOpcode(number);
}

const commands = [
  ...keyCommands,
  ...databaseCommands,
  ...sortCommands,
  ...stringCommands,
  ...bitCommands,
  ...hashCommands,
  ...fieldExpiryCommands,
  ...listCommands,
  ...setCommands,
  ...sortedSetCommands,
  ...streamCommands,
  ...groupCommands,
  ...deliveryCommands,
  ...leaseCommands,
  ...waiterCommands,
  ...addCommands,
  ...takeCommands,
  ...settleCommands,
  ...controlCommands,
  ...batchCommands,
  ...scheduleCommands,
  ...storedScheduleCommands,
  ...rateLimitCommands,
  ...guardCommands,
  ...notificationCommands,
  ...publishCommands,
  ...scriptCommands(scriptStepField),
] as const satisfies readonly Record<keyof CommandFacts<never>, unknown>[];

const queries = [
  ...keyQueries,
  ...sortQueries,
  ...stringQueries,
  ...bitQueries,
  ...hashQueries,
  ...fieldExpiryQueries,
  ...listQueries,
  ...setQueries,
  ...sortedSetQueries,
  ...streamQueries,
  ...inspectionQueries,
  ...leaseQueries,
  ...waiterQueries,
  ...lockListingQueries,
  ...jobQueries,
  ...batchQueries,
  ...scheduleQueries,
  ...storedScheduleQueries,
  ...rateLimitQueries,
  ...scriptQueries,
] as const;

/** A row of the operation table, with its exact type. */
export type OperationRow = (typeof commands)[number] | (typeof queries)[number];

/** Names the database of an operation or a condition. */
export type InDatabase = {
  /** The database number, from 0 (the default) to 15. A number other than 0 requires machine version 4. */
  readonly db?: number;
};

/**
 * Any command but a transaction. Each command is described where it is declared: in `hashes/operations.ts`,
 * for example.
 */
export type KvPlainCommand = Sent<(typeof commands)[number]> & InDatabase;

/** A read of the state. A key that has expired by group time does not exist. */
export type KvQuery = Sent<(typeof queries)[number]> & InDatabase;

/**
 * Every row starts from these properties. V8 then gives all rows one shape, and reads their properties much
 * faster.
 */
const ROW_DEFAULTS: Record<keyof AnyOperation | 'client', undefined> = {
  op: undefined,
  number: undefined,
  since: undefined,
  touches: undefined,
  grows: undefined,
  reserve: undefined,
  completesJob: undefined,
  copiedBytes: undefined,
  lighter: undefined,
  priority: undefined,
  allowedInTransaction: undefined,
  mayBeNoOp: undefined,
  fields: undefined,
  codec: undefined,
  cost: undefined,
  shortens: undefined,
  answerBytes: undefined,
  run: undefined,
  list: undefined,
  batches: undefined,
  events: undefined,
  client: undefined,
};

/** The operation table. The codecs, the version check and the memory check are derived from it. */
export const operations = [...commands, ...queries].map((row) => ({
  ...ROW_DEFAULTS,
  ...row,
})) as unknown as readonly AnyOperation[];

const queryOpcodes: ReadonlySet<number> = new Set(queries.map(({ number }) => number));

/** This opcode is followed by the number of a database other than 0, and then by an operation. */
const DATABASE_OPCODE = 160;
const otherDatabaseField = atLeast(1, databaseNumber);

interface Row {
  readonly operation: AnyOperation;
  readonly codec: OperationCodec<Readonly<Record<string, unknown>>>;
}

/** Returns the codec that encodes an operation's fields in order. */
function createCodec({ op, fields: byName }: AnyOperation): Row['codec'] {
  const fields = Object.entries(byName).map(([name, field]) => ({ name, field }));
  return {
    bytes(values) {
      let length = 0;
      for (const { name, field } of fields) length += field.bytes(values[name]);
      return length;
    },
    write(writer, values) {
      for (const { name, field } of fields) field.write(writer, values[name]);
    },
    decode(reader) {
      const sent: { op: string; [name: string]: unknown } = { op };
      for (const { name, field } of fields) sent[name] = field.read(reader);
      return sent;
    },
  };
}

const rows = operations.map(
  (operation): Row => ({ operation, codec: operation.codec ?? createCodec(operation) }),
);
const byOp: ReadonlyMap<string, Row> = new Map(rows.map((row) => [row.operation.op, row]));
const byOpcode: ReadonlyMap<number, Row> = new Map(rows.map((row) => [row.operation.number, row]));

/** @throws RangeError if the machine has no operation with the name `op`. */
export function operationOf(op: string): AnyOperation {
  return rowOf(op).operation;
}

/** Returns true for the opcode of a query. */
export function isQueryOpcode(number: number): boolean {
  return queryOpcodes.has(number);
}

/** Returns the opcode of the encoded operation that starts at the offset `at`. */
export function readOpcode(bytes: Uint8Array, at = 0): number {
  return bytes[bytes[at] === DATABASE_OPCODE ? at + 2 : at] ?? 0;
}

/**
 * Returns the length of the encoded operation.
 * @throws RangeError if a value cannot be encoded.
 */
export function operationBytes(sent: { readonly op: string } & InDatabase): number {
  const prefix = sent.db === undefined || sent.db === 0 ? 0 : 1 + otherDatabaseField.bytes(sent.db);
  return prefix + 1 + rowOf(sent.op).codec.bytes(sent);
}

/**
 * Encodes the opcode, and then the fields.
 * @throws RangeError if a value cannot be encoded.
 */
export function encodeOperation(sent: { readonly op: string } & InDatabase): Uint8Array {
  const writer = new Latin1Writer(operationBytes(sent));
  writeOperation(writer, sent);
  return writer.finish();
}

/**
 * Writes the bytes of {@link encodeOperation} in place. The caller has measured the operation, which
 * validates it.
 */
export function writeOperation(writer: Latin1Writer, sent: { readonly op: string } & InDatabase): void {
  const { operation, codec } = rowOf(sent.op);
  if (sent.db) writer.u8(DATABASE_OPCODE).u8(sent.db);
  codec.write(writer.u8(operation.number), sent);
}

/**
 * Decodes an operation that fills the rest of the reader. Each operation has exactly one encoding.
 *
 * @param check may reject the operation before its fields are read.
 * @throws DecodeError
 */
export function decodeOperation(
  reader: Latin1Reader,
  check?: (row: AnyOperation) => void,
): KvPlainCommand | KvQuery {
  const number = reader.u8();
  if (number !== DATABASE_OPCODE) return decodeRow(reader, number, check);
  const db = otherDatabaseField.read(reader);
  return { ...decodeRow(reader, reader.u8(), check), db };
}

function decodeRow(
  reader: Latin1Reader,
  number: number,
  check?: (row: AnyOperation) => void,
): KvPlainCommand | KvQuery {
  const row = byOpcode.get(number);
  if (row === undefined) throw new DecodeError(`unknown opcode ${number}`, 0);
  check?.(row.operation);
  const sent = row.codec.decode(reader);
  reader.end();
  return sent as KvPlainCommand | KvQuery;
}

function rowOf(op: string): Row {
  const row = byOp.get(op);
  if (row === undefined) throw new RangeError(`unknown operation ${op}`);
  return row;
}
