import { allocateWithHeadroom, type Codec, DecodeError } from '@smalti/core';
import { natural, position, tuple } from '../operation/fields.ts';
import { Latin1Reader, Latin1Writer } from '../storage/values/latin1-bytes.ts';
import type { KvLimits } from './budget.ts';
import {
  decodeOperation,
  encodeOperation,
  isQueryOpcode,
  operationBytes,
  operationOf,
  readOpcode,
  writeOperation,
} from './operations.ts';
import { decodeTransaction, transactionBytes, writeTransaction } from './transaction-codec.ts';
import type { KvCommand, KvQuery, KvStep } from './types.ts';

const TRANSACTION_OPCODE = 11;
const ATOMIC_OPCODE = 12;
/** This opcode is followed by the limits, and then by a command without limits. */
const LIMITS_OPCODE = 150;
const limitFields = tuple(natural, position, position, position);

/**
 * This opcode precedes a command that holds a script, so that a leader can recognise such a command by its
 * first byte.
 */
const UNPREPARED_OPCODE = 200;

/** A command of this size gets headroom, so that the group can put it into its envelope without a copy. */
const MIN_HEADROOM_COMMAND_BYTES = 64 * 1024;

/** Returns true for an encoded command that holds a script. */
export function isUnprepared(bytes: Uint8Array): boolean {
  return bytes[0] === UNPREPARED_OPCODE;
}

/** Encodes commands as they are stored in the log. */
export const kvCommands: Codec<KvCommand> = {
  encode(command) {
    const isMarked = holdsScript(command);
    const limits = command.limits === undefined ? null : limitsToTuple(command.limits);
    const headBytes = (isMarked ? 1 : 0) + (limits === null ? 0 : 1 + limitFields.bytes(limits));
    const stepBytes = command.op === 'transaction' ? command.steps.map(measureStep) : [];
    const length =
      headBytes +
      (command.op === 'transaction' ? transactionBytes(command, stepBytes) : operationBytes(command));
    const withHeadroom = length < MIN_HEADROOM_COMMAND_BYTES ? null : allocateWithHeadroom(length);
    const writer = new Latin1Writer(withHeadroom ?? length);
    if (isMarked) writer.u8(UNPREPARED_OPCODE);
    if (limits !== null) limitFields.write(writer.u8(LIMITS_OPCODE), limits);
    if (command.op !== 'transaction') writeOperation(writer, command);
    else writeTransaction(writer, command.whole ? ATOMIC_OPCODE : TRANSACTION_OPCODE, command, stepBytes);
    return withHeadroom ?? writer.finish();
  },

  decode(bytes) {
    const isMarked = isUnprepared(bytes);
    const reader = new Latin1Reader(bytes);
    if (isMarked) reader.u8();
    const limits = bytes[isMarked ? 1 : 0] === LIMITS_OPCODE ? readLimits(reader) : null;
    const command = readCommand(reader, bytes);
    if (isMarked !== holdsScript(command))
      throw new DecodeError(`opcode ${UNPREPARED_OPCODE} must precede exactly the commands with a script`, 0);
    if (limits !== null) (command as { limits?: KvLimits }).limits = limits;
    return command;
  },
};

function holdsScript(command: KvCommand): boolean {
  return command.op === 'transaction' ? command.steps.some(isScript) : isScript(command);
}

function isScript({ op }: KvStep): boolean {
  return op === 'eval';
}

function limitsToTuple({
  work,
  allowance,
  spent,
  spare,
}: KvLimits): readonly [number, number, number, number] {
  return [work, allowance, spent, spare];
}

function readLimits(reader: Latin1Reader): KvLimits {
  reader.u8();
  const { 0: work, 1: allowance, 2: spent, 3: spare } = limitFields.read(reader);
  return { work, allowance, spent, spare };
}

/**
 * Reads a command without limits.
 * @param bytes is the reader's input.
 */
function readCommand(reader: Latin1Reader, bytes: Uint8Array): KvCommand {
  const at = bytes.length - reader.remaining;
  const number = bytes[at] ?? 0;
  if (isQueryOpcode(readOpcode(bytes, at)))
    throw new DecodeError(`unknown command opcode ${readOpcode(bytes, at)}`, 0);
  if (number !== TRANSACTION_OPCODE && number !== ATOMIC_OPCODE) return decodeOperation(reader) as KvCommand;
  reader.u8();
  const transaction = decodeTransaction(reader, readStep);
  return number === TRANSACTION_OPCODE ? transaction : { ...transaction, whole: true };
}

/** Encodes queries. They are stored in the log as steps of transactions. */
export const kvQueries: Codec<KvQuery> = {
  encode: encodeOperation,
  decode(bytes) {
    const number = readOpcode(bytes);
    if (!isQueryOpcode(number)) throw new DecodeError(`unknown query opcode ${number}`, 0);
    return decodeOperation(new Latin1Reader(bytes)) as KvQuery;
  },
};

function measureStep(step: KvStep): number {
  if (!isStep(step.op)) throw new RangeError(`${step.op} is not allowed in a transaction`);
  return operationBytes(step);
}

/** Reads a length-prefixed step. A transaction is not in the operation table, so transactions cannot nest. */
function readStep(reader: Latin1Reader): KvStep {
  const step = reader.within(reader.varint(), decodeOperation);
  if (!isStep(step.op)) throw new DecodeError(`${step.op} is not allowed in a transaction`, 0);
  return step as KvStep;
}

function isStep(op: string): boolean {
  return op !== 'transaction' && operationOf(op).allowedInTransaction !== false;
}
