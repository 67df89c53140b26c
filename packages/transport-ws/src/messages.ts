import { ByteReader, ByteWriter, DecodeError, type Refusal } from '@smalti/core';
import { readRefusal, writeRefusal } from '@smalti/core/transport';

/**
 * The kind of a link's WebSocket message, stored in its first byte. The numbers are part of the wire format.
 * The small frames of one event loop turn share a message, so that both sides pay the per-message cost only
 * once.
 */
export const MessageKind = Object.freeze({
  /** One frame. */
  single: 0,
  /** Several frames, each prefixed with its length as a varint. */
  batch: 1,
  /** Sent on the control lane by the accepting side, to ask the dialling side to open the bulk lane. */
  wantBulk: 2,
  /**
   * The dialling side's first message on the bulk lane. It identifies the link and authenticates the
   * connection.
   */
  ticket: 3,
  /** Sent on the control lane to close the link, with the reason. */
  bye: 4,
  /** The accepting side's answer to a ticket, from group protocol 6 on. It authenticates that side. */
  receipt: 5,
});

/** The first byte of an unfragmented binary WebSocket frame, and the mask bit of its second byte. */
const FINAL_BINARY_FRAME = 0x82;
const MASK_BIT = 0x80;
const MASK_BYTES = 4;

/** The length of the id in a bulk connection's ticket, in bytes. */
export const TICKET_ID_BYTES = 16;
/** The length of the proof in a bulk connection's ticket, in bytes. */
export const TICKET_PROOF_BYTES = 32;

/** A frame in two pieces: the header that identifies its bond and kind, and the payload. */
export interface Frame {
  readonly head: Uint8Array;
  readonly body: Uint8Array;
}

/** Copies one frame into a message. For large frames, see {@link encodeSingleHead}. */
export function encodeSingle({ head, body }: Frame): Buffer {
  const message = Buffer.allocUnsafe(1 + head.length + body.length);
  message[0] = MessageKind.single;
  message.set(head, 1);
  message.set(body, 1 + head.length);
  return message;
}

/**
 * Encodes everything in a single-frame message that precedes the body, including the WebSocket frame header
 * (RFC 6455, 5.2). The body can then be written straight to the socket without being copied.
 *
 * @param bodyBytes at least 126, because shorter lengths have a different encoding.
 * @param masked true on the dialling side, which must set the mask bit. The mask is all zeros, as everywhere
 * in this transport.
 */
export function encodeSingleHead(head: Uint8Array, bodyBytes: number, masked: boolean): Buffer {
  const length = 1 + head.length + bodyBytes;
  const lengthBytes = length > 0xffff ? 8 : 2;
  const at = 2 + lengthBytes + (masked ? MASK_BYTES : 0);
  const bytes = Buffer.alloc(at + 1 + head.length);
  bytes[0] = FINAL_BINARY_FRAME;
  bytes[1] = (masked ? MASK_BIT : 0) | (lengthBytes === 8 ? 127 : 126);
  // Six bytes are enough, because no message comes near 2^48 bytes.
  if (lengthBytes === 8) bytes.writeUIntBE(length, 4, 6);
  else bytes.writeUInt16BE(length, 2);
  bytes[at] = MessageKind.single;
  bytes.set(head, at + 1);
  return bytes;
}

/** Returns the maximum size of a batch of `frames` frames that total `bytes` bytes. */
export function maxBatchBytes(frames: number, bytes: number): number {
  // A varint of a length below 2^28 takes at most 4 bytes.
  return 1 + bytes + frames * 4;
}

/** Writes one length-prefixed frame of a batch. Returns the offset of the next frame. */
export function writeFrame(message: Uint8Array, at: number, { head, body }: Frame): number {
  let next = at;
  let length = head.length + body.length;
  while (length > 0x7f) {
    message[next++] = (length & 0x7f) | 0x80;
    length >>>= 7;
  }
  message[next++] = length;
  message.set(head, next);
  next += head.length;
  message.set(body, next);
  return next + body.length;
}

/** Encodes several frames as one message. `bytes` is the sum of their lengths. */
export function encodeBatch(frames: readonly Frame[], bytes: number): Buffer {
  const message = Buffer.allocUnsafe(maxBatchBytes(frames.length, bytes));
  let at = 0;
  message[at++] = MessageKind.batch;
  for (const frame of frames) at = writeFrame(message, at, frame);
  return message.subarray(0, at);
}

/**
 * Passes the frames of a `batch` message to `take`, in order, until it returns false.
 *
 * @throws DecodeError if the message is malformed. The frames before the error have already been delivered.
 */
export function readBatch(message: Uint8Array, take: (frame: Uint8Array) => boolean): void {
  let at = 1;
  while (at < message.length) {
    let length = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = message[at++];
      if (byte === undefined || shift > 21) throw new DecodeError('invalid length', at);
      length |= (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    if (length > message.length - at) throw new DecodeError('a frame that is longer than its message', at);
    if (!take(message.subarray(at, at + length))) return;
    at += length;
  }
}

/** Encodes the last message of a link. */
export function encodeBye(code: Refusal['code'], detail: string): Uint8Array {
  const writer = new ByteWriter(64).u8(MessageKind.bye);
  writeRefusal(writer, code, detail);
  return writer.finish();
}

/** @throws DecodeError if the message is malformed. */
export function decodeBye(message: Uint8Array): { code: Refusal['code']; detail: string } {
  const reader = new ByteReader(message);
  reader.u8();
  const reason = readRefusal(reader);
  reader.end();
  return reason;
}
