import { ByteReader, ByteWriter, DecodeError, fromHex } from '@smalti/core';
import { hasHeadroom, prependHeader } from '@smalti/core/internal';
import { CLIENT_SESSION_BYTES, type SessionKey, sessionKeyAt, writeSessionKey } from '@smalti/core-internal';

/**
 * The position of a command in an atomic run, a sequence of commands that are applied together or not at all.
 */
export interface RunPart {
  /** The zero-based position in the run. */
  readonly part: number;
  /** The number of commands in the run, or 1 for a single command. */
  readonly of: number;
}

/**
 * A command outside any client session. It is appended to the log at most once. The sending node recognizes
 * the command by (origin, request), whatever log index the command gets.
 */
export interface PlainCommand extends RunPart {
  readonly type: 'plain';
  /** A random id of the sending process: 16 hex digits. */
  readonly origin: string;
  /** The sender's request counter, starting at 1. */
  readonly request: number;
  readonly command: Uint8Array;
}

/** The fields shared by all envelopes that use a sequence number of a client session. */
export interface SessionPlace {
  /** The client session in which the command is numbered. */
  readonly session: SessionKey;
  /**
   * The sequence number, starting at 1. All commands of an atomic run (one `executeMany`) share one number.
   */
  readonly sequence: number;
  /**
   * The client no longer needs the replies up to and including this sequence number, which is less than
   * `sequence`.
   */
  readonly through: number;
  /**
   * The log index that the client's node had applied when the session id was created. If this field is not
   * null, the entry opens the session, unless the session already exists.
   */
  readonly opening: number | null;
}

/** A command that takes effect once, however many entries contain it. */
export interface SessionCommand extends SessionPlace, RunPart {
  readonly type: 'command';
  readonly command: Uint8Array;
  /**
   * True if the run holds one split command: the command's bytes are those of all parts together, and it is
   * applied at the run's last entry. Only a leader splits commands.
   */
  readonly isSplit?: boolean;
}

/**
 * A no-op that uses up a sequence number, unless the number is already used. Sequence number 0 only opens the
 * session.
 */
export interface SessionFill extends SessionPlace {
  readonly type: 'fill';
}

/** Closes a client session. */
export interface SessionClose {
  readonly type: 'close';
  readonly session: SessionKey;
}

/**
 * The payload of a command entry. It identifies the sender and the command's position in an atomic run.
 *
 * A run of `of` > 1 commands occupies that many consecutive entries of one term, and takes effect when its
 * last entry is applied. If another entry interrupts the run, because its leader failed before replicating
 * the rest, the run has no effect on any replica.
 */
export type CommandEnvelope = PlainCommand | SessionCommand | SessionFill | SessionClose;

/** The maximum bytes that an envelope adds to its command. */
export const MAX_ENVELOPE_BYTES = 1 + CLIENT_SESSION_BYTES + 5 * 8;

/** The maximum number of commands in an atomic run. */
export const MAX_RUN_PARTS = 65_536;

const TYPES = ['plain', 'command', 'fill', 'close'] as const;
const [PLAIN, COMMAND, FILL, CLOSE] = [0, 1, 2, 3];

/* The first byte holds the type in its low two bits, and these flags for optional fields. */
const OPENING_FLAG = 4;
const RUN_FLAG = 8;
const SPLIT_FLAG = 16;

const NO_COMMAND = new Uint8Array(0);

/**
 * Encodes an envelope. It shares the memory of a command that has headroom, unless `writer` is given.
 *
 * @param writer a writer to share between many envelopes. By default each envelope gets its own.
 */
export function encodeEnvelope(envelope: CommandEnvelope, writer?: ByteWriter): Uint8Array {
  if (writer === undefined && 'command' in envelope && hasHeadroom(MAX_ENVELOPE_BYTES, envelope.command))
    return prependHeader(encodeEnvelope({ ...envelope, command: NO_COMMAND }), envelope.command);
  const out = writer?.reset() ?? new ByteWriter(MAX_ENVELOPE_BYTES + commandLength(envelope));
  switch (envelope.type) {
    case 'plain':
      out.u8(PLAIN | (envelope.of === 1 ? 0 : RUN_FLAG));
      out.raw(fromHex(envelope.origin)).varint(envelope.request);
      writeCommand(out, envelope);
      break;
    case 'command':
      writeSessionFields(
        out,
        COMMAND | (envelope.of === 1 ? 0 : envelope.isSplit ? RUN_FLAG | SPLIT_FLAG : RUN_FLAG),
        envelope,
      );
      writeCommand(out, envelope);
      break;
    case 'fill':
      writeSessionFields(out, FILL, envelope);
      break;
    case 'close':
      writeSessionKey(out.u8(CLOSE), envelope.session);
  }
  return out.cut();
}

function commandLength(envelope: CommandEnvelope): number {
  return 'command' in envelope ? envelope.command.length : 0;
}

function writeSessionFields(
  writer: ByteWriter,
  first: number,
  { session, sequence, through, opening }: SessionPlace,
): void {
  writeSessionKey(writer.u8(first | (opening === null ? 0 : OPENING_FLAG)), session);
  writer.varint(sequence).varint(Math.max(0, sequence - 1) - through);
  if (opening !== null) writer.varint(opening);
}

function writeCommand(
  writer: ByteWriter,
  { part, of, command }: RunPart & { readonly command: Uint8Array },
): void {
  if (of !== 1) writer.varint(part).varint(of);
  writer.raw(command);
}

const HEX_BY_BYTE = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/**
 * Decodes an envelope. Its command is a view into `bytes`.
 *
 * @param from the offset of the envelope, which extends to the end of `bytes`.
 * @throws DecodeError if the bytes are not an envelope.
 */
export function decodeEnvelope(bytes: Uint8Array, from = 0): CommandEnvelope {
  const reader = new ByteReader(bytes, from);
  const first = reader.u8();
  const type = TYPES[first & 3] as CommandEnvelope['type'];
  const isCommand = type === 'plain' || type === 'command';
  const opens = (first & OPENING_FLAG) !== 0;
  const isRun = (first & RUN_FLAG) !== 0;
  const isSplit = (first & ~OPENING_FLAG) === (COMMAND | RUN_FLAG | SPLIT_FLAG);
  const hasUnknownFlag = first >= SPLIT_FLAG && !isSplit;
  if (hasUnknownFlag || (isRun && !isCommand) || (opens && (type === 'plain' || type === 'close'))) {
    throw new DecodeError('unknown envelope type', 0);
  }
  switch (type) {
    case 'plain': {
      let origin = '';
      for (const byte of reader.raw(8)) origin += HEX_BY_BYTE[byte];
      const request = reader.varint();
      const { part, of } = readPart(reader, isRun);
      return { type, origin, request, part, of, command: reader.raw(reader.remaining) };
    }
    case 'command': {
      const session = readKey(reader, bytes);
      const sequence = reader.varint();
      const through = readAckedSequence(reader, sequence, opens);
      if (sequence === 0) throw new DecodeError('a command has no sequence number', reader.offset);
      const opening = opens ? reader.varint() : null;
      if (!isRun) {
        const command = bytes.subarray(reader.offset);
        return { type, session, sequence, through, opening, part: 0, of: 1, command };
      }
      const { part, of } = readPart(reader, isRun);
      const command = bytes.subarray(reader.offset);
      return { type, session, sequence, through, opening, part, of, command, ...(isSplit && { isSplit }) };
    }
    case 'fill': {
      const session = readKey(reader, bytes);
      const sequence = reader.varint();
      const through = readAckedSequence(reader, sequence, opens);
      const opening = opens ? reader.varint() : null;
      reader.end();
      if (sequence === 0 && opening === null) throw new DecodeError('an empty fill command', 0);
      return { type, session, sequence, through, opening };
    }
    case 'close': {
      const session = readKey(reader, bytes);
      reader.end();
      return { type, session };
    }
  }
}

function readKey(reader: ByteReader, bytes: Uint8Array): SessionKey {
  const at = reader.offset;
  reader.skip(CLIENT_SESSION_BYTES);
  return sessionKeyAt(bytes, at);
}

function readAckedSequence(reader: ByteReader, sequence: number, opens: boolean): number {
  const through = Math.max(0, sequence - 1) - reader.varint();
  if (through < 0 || (opens && sequence > 1)) {
    throw new DecodeError(
      `sequence number ${sequence} is not above the acknowledged replies, ${through}`,
      reader.offset,
    );
  }
  return through;
}

function readPart(reader: ByteReader, isRun: boolean): RunPart {
  if (!isRun) return { part: 0, of: 1 };
  const part = reader.varint();
  const of = reader.varint();
  if (of < 2 || of > MAX_RUN_PARTS || part >= of) {
    throw new DecodeError(`part ${part} of a run of ${of}`, reader.offset);
  }
  return { part, of };
}
