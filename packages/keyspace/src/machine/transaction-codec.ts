import { DecodeError } from '@smalti/core';
import {
  atLeast,
  databaseNumber,
  integer,
  natural,
  optional,
  position,
  text,
  tuple,
} from '../operation/fields.ts';
import { narrowInteger } from '../storage/values/integer.ts';
import { expiryOf, type KvItem, textOf } from '../storage/values/item.ts';
import {
  fieldBytes,
  type Latin1Reader,
  type Latin1Writer,
  varintBytes,
} from '../storage/values/latin1-bytes.ts';
import { writeOperation } from './operations.ts';
import type { KvCondition, KvStep, KvTransaction } from './types.ts';

/*
 * A transaction is encoded as its opcode, the number of conditions, the conditions, and then length-prefixed
 * steps up to the end. A step has the same encoding as a standalone command or query, so any future command
 * can be a step.
 */

/**
 * The kinds of condition. New kinds may be appended. A condition on a database other than 0 is prefixed with
 * `database` and the database's number, from 1 to 15.
 */
const ConditionKind = Object.freeze({
  absent: 0,
  lasting: 1,
  expiring: 2,
  revision: 3,
  entry: 4,
  token: 5,
  database: 6,
});

/**
 * Returns the length of the encoded transaction, given that of each step.
 * @throws RangeError if a value cannot be encoded.
 */
export function transactionBytes({ conditions }: KvTransaction, stepBytes: readonly number[]): number {
  let length = 1 + varintBytes(conditions.length);
  for (const each of stepBytes) length += varintBytes(each) + each;
  for (const each of conditions) length += conditionBytes(each);
  return length;
}

/** Writes a transaction in place. The caller has measured the transaction, which validates it. */
export function writeTransaction(
  writer: Latin1Writer,
  opcode: number,
  { conditions, steps }: KvTransaction,
  stepBytes: readonly number[],
): void {
  writer.u8(opcode).varint(conditions.length);
  for (const each of conditions) writeCondition(writer, each);
  for (let i = 0; i < steps.length; i++)
    writeOperation(writer.varint(stepBytes[i] as number), steps[i] as KvStep);
}

/** @param readStep reads one length-prefixed step. */
export function decodeTransaction(
  reader: Latin1Reader,
  readStep: (reader: Latin1Reader) => KvStep,
): KvTransaction {
  const conditions: KvCondition[] = [];
  // Do not preallocate: the encoded count is untrusted.
  for (let left = reader.varint(); left > 0; left--) conditions.push(readCondition(reader));
  const steps: KvStep[] = [];
  while (reader.remaining > 0) steps.push(readStep(reader));
  return { op: 'transaction', conditions, steps };
}

/** Returns the encoded size of a condition. */
export function conditionBytes(condition: KvCondition): number {
  const key = 1 + fieldBytes(condition.key) + (condition.db ? 1 + databaseNumber.bytes(condition.db) : 0);
  if ('revision' in condition) return key + revisionFields.bytes([condition.revision, condition.size]);
  if ('token' in condition) return key + tokenFields.bytes([condition.member, condition.token]);
  if ('member' in condition) return key + memberFields.bytes([condition.member, condition.held]);
  const { held } = condition;
  if (held === null) return key;
  const at = expiryOf(held);
  return key + (at === null ? 0 : integer.bytes(at)) + fieldBytes(textOf(held));
}

const revisionFields = tuple(position, natural);
const memberFields = tuple(text, optional(text));
const tokenFields = tuple(text, position);

function writeCondition(writer: Latin1Writer, condition: KvCondition): void {
  const { key, db } = condition;
  if (db) writer.u8(ConditionKind.database).u8(db);
  if ('revision' in condition) {
    revisionFields.write(writer.u8(ConditionKind.revision).field(key), [condition.revision, condition.size]);
  } else if ('token' in condition) {
    tokenFields.write(writer.u8(ConditionKind.token).field(key), [condition.member, condition.token]);
  } else if ('member' in condition) {
    memberFields.write(writer.u8(ConditionKind.entry).field(key), [condition.member, condition.held]);
  } else if (condition.held === null) {
    writer.u8(ConditionKind.absent).field(key);
  } else {
    const at = expiryOf(condition.held);
    writer.u8(at === null ? ConditionKind.lasting : ConditionKind.expiring).field(key);
    if (at !== null) writer.i64(BigInt(at));
    writer.field(textOf(condition.held));
  }
}

function readCondition(reader: Latin1Reader): KvCondition {
  const form = reader.u8();
  if (form !== ConditionKind.database) return readKeyCondition(reader, form);
  const db = atLeast(1, databaseNumber).read(reader);
  return { ...readKeyCondition(reader, reader.u8()), db };
}

function readKeyCondition(reader: Latin1Reader, form: number): KvCondition {
  const key = reader.field();
  switch (form) {
    case ConditionKind.absent:
      return { key, held: null };
    case ConditionKind.lasting:
    case ConditionKind.expiring:
      return { key, held: readItem(reader, form === ConditionKind.expiring) };
    case ConditionKind.revision: {
      const [index, size] = revisionFields.read(reader);
      return { key, revision: index, size };
    }
    case ConditionKind.entry: {
      const [member, held] = memberFields.read(reader);
      return { key, member, held };
    }
    case ConditionKind.token: {
      const [member, held] = tokenFields.read(reader);
      return { key, member, token: held };
    }
    default:
      throw new DecodeError(`unknown condition form ${form}`, 0);
  }
}

function readItem(reader: Latin1Reader, expires: boolean): KvItem {
  if (!expires) return reader.field();
  const at = narrowInteger(reader.i64());
  return { value: reader.field(), at };
}
