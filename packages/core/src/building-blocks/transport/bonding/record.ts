import { ByteReader } from '../../../codec/byte-reader.ts';
import { ByteWriter } from '../../../codec/byte-writer.ts';

/**
 * The kinds of frames on a link. A frame consists of its kind (1 byte), its channel (a varint) and a body.
 * The dialling side numbers channels from 1 and never reuses a number, so a frame for one bond cannot reach a
 * later bond. These values are part of the wire format.
 */
export const RecordKind = Object.freeze({
  /** A handshake message. On a new channel, it starts a handshake. */
  handshake: 0,
  /** A group's message. */
  data: 1,
  /** The end of a bond: code and detail. */
  end: 2,
  /** The opener confirms the bond, so the acceptor may start using the bulk lane. */
  ready: 3,
  /** A keepalive request, on channel 0. */
  ping: 4,
  /** The answer to a ping, on channel 0. */
  pong: 5,
  /**
   * A coalesced heartbeat that lists quiescent bonds, on channel 0. A bond is listed only if the peer has
   * agreed to coalesced heartbeats for that bond.
   */
  pulse: 6,
  /** The answer to a pulse, on channel 0. It lists the bonds that are not confirmed. */
  pulseAnswer: 7,
});

/** The maximum size of a frame header, in bytes. */
export const MAX_HEAD_BYTES = 9;

/** Encodes a frame header. */
export function encodeHead(kind: number, channel: number): Uint8Array {
  return new ByteWriter(MAX_HEAD_BYTES).u8(kind).varint(channel).finish();
}

/** A received frame. */
export interface FrameRecord {
  readonly kind: number;
  readonly channel: number;
  readonly body: Uint8Array;
}

/** @throws DecodeError if the frame header is malformed. */
export function readRecord(bytes: Uint8Array): FrameRecord {
  const kind = bytes[0] ?? 255;
  const first = bytes[1] ?? 255;
  // Nearly every channel's number is below 128.
  if (first < 0x80) return { kind, channel: first, body: bytes.subarray(2) };
  const reader = new ByteReader(bytes);
  reader.u8();
  const channel = reader.varint();
  return { kind, channel, body: reader.raw(reader.remaining) };
}
