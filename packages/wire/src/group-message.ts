import { ByteWriter, DecodeError, reusedWriter } from '@smalti/core';
import { hasHeadroom, prependHeader } from '@smalti/core/internal';
import protobuf from 'protobufjs/minimal.js';
import { checkMessage, type Decoded } from './checks.ts';
import { smalti } from './generated/messages.js';
import {
  type GroupMessage,
  readGroupMessage,
  type SyncMessage,
  writeGroupMessage,
} from './generated/typed-messages.ts';

const { GroupMessage: Schema, SyncMessage: SyncSchema } = smalti.group.v1;
const withWriter = reusedWriter(() => protobuf.Writer.create());

/** Protobuf field tags, each of which combines a field number and a wire type. */
const CLUSTER_TAG = 13;
const SYNC_TAG = 130;
const SYNC_PAYLOAD_TAG = 26;
/**
 * The maximum size of the header that precedes a sync message's payload. A strategy's name takes up to 64
 * bytes of it.
 */
const MAX_SYNC_HEAD = 100;

/**
 * Encodes a group message. `cluster` is the CRC-32 of the sender's cluster id, or 0 if the sender belongs to
 * no cluster.
 */
export function encodeMessage(cluster: number, body: GroupMessage): Uint8Array {
  if (body.type === 'sync' && hasHeadroom(MAX_SYNC_HEAD, body.bytes))
    return prependHeader(encodeSyncHeader(cluster, body), body.bytes);
  return withWriter((writer) => writeGroupMessage(body, cluster, writer));
}

/**
 * Encodes the part of a sync message before its payload. The payload may be 1 MiB, so it comes last and is
 * not copied.
 */
function encodeSyncHeader(cluster: number, message: SyncMessage): Uint8Array {
  const { strategy, version, bytes, codec = null, plainLength = null, receipt = null } = message;
  const length = new ByteWriter(16).u8(SYNC_PAYLOAD_TAG).varint(bytes.length).finish();
  const fields = SyncSchema.encode({ strategy, version, codec, plainLength, receipt }).finish();
  const head = new ByteWriter(MAX_SYNC_HEAD);
  if (cluster !== 0) head.u8(CLUSTER_TAG).u32(cluster);
  return head
    .varint(SYNC_TAG)
    .varint(fields.length + length.length + bytes.length)
    .raw(fields)
    .raw(length)
    .finish();
}

/**
 * Decodes a message from a peer. Byte fields are views into `bytes`.
 *
 * @throws DecodeError if the message is invalid for this version. No part of it may then be used.
 */
export function decodeMessage(bytes: Uint8Array): { readonly cluster: number; readonly body: GroupMessage } {
  let message: Decoded;
  try {
    message = Schema.decode(bytes);
  } catch (error) {
    throw new DecodeError(`not a group message: ${(error as Error).message}`, 0);
  }
  const { body: field } = message;
  if (field === undefined) throw new DecodeError('a group message with an unknown or missing body', 0);
  checkMessage(message, field);
  return { cluster: message.cluster, body: readGroupMessage(message, field) };
}
