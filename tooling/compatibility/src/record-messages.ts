import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Compressor } from '@smalti/core';
import {
  COMPRESSION_MESSAGES,
  GROUP_MESSAGES,
  HANDSHAKES,
  LATER_FIELDS,
  LATER_HANDSHAKES,
  PLAIN_SYNC_TEXT,
  PROTOCOL_2_MESSAGES,
  PROTOCOL_3_MESSAGES,
} from './message-samples.ts';
import { addedUpTo, hasVersion5, isAtLeast, type Release, recordJson } from './released.ts';

/** A message, and the release's encoding of it in hex. */
export interface RecordedMessage {
  /** The message as JSON, with bytes written as `{ "hex": … }`. */
  readonly message: object;
  readonly bytes: string;
}

export interface RecordedMessages {
  readonly group: readonly RecordedMessage[];
  /** The messages of group protocol 2, which release 0.2.0 added. */
  readonly protocol2?: readonly RecordedMessage[];
  /** The messages of group protocol 3, which release 0.3.0 added. */
  readonly protocol3?: readonly RecordedMessage[];
  /**
   * The messages of compression, which release 0.4.0 added. They include one compressed sync message for each
   * codec.
   */
  readonly compression?: readonly RecordedMessage[];
  readonly handshake: readonly RecordedMessage[];
}

/** The cluster id's CRC-32, which every message of a group carries. */
export const CLUSTER_CRC = 0x01020304;

export const fromHex = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));
export const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

/** Converts the hex values in a message back to bytes. */
export function withBytes(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withBytes);
  if (typeof value !== 'object' || value === null) return value;
  if ('hex' in value) return fromHex(String(value.hex));
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withBytes(each)]));
}

/** Records the bytes that the release sends for each kind of message. */
export async function recordMessages(release: Release, source: string): Promise<void> {
  const load = (name: string) =>
    import(pathToFileURL(join(source, 'packages', name, 'dist', 'index.js')).href);
  const { encodeGroupMessage, encodeMessage } = await load('wire');
  const { encodeHandshake } = await load('core');
  const keep = (all: readonly object[], encode: (message: unknown) => Uint8Array): RecordedMessage[] =>
    all.map((message) => ({ message, bytes: toHex(encode(withBytes(message))) }));
  const kept: RecordedMessages = {
    group: keep(GROUP_MESSAGES, (message) => encodeGroupMessage(CLUSTER_CRC, message)),
    ...(isAtLeast(release, '0.2.0') && {
      protocol2: keep(PROTOCOL_2_MESSAGES, (message) => encodeMessage(CLUSTER_CRC, message)),
    }),
    ...(isAtLeast(release, '0.3.0') && {
      protocol3: keep([...PROTOCOL_3_MESSAGES, ...addedUpTo(release, LATER_FIELDS).flat()], (message) =>
        encodeMessage(CLUSTER_CRC, message),
      ),
    }),
    ...(hasVersion5(release) && {
      compression: keep(
        [
          ...COMPRESSION_MESSAGES,
          ...(await compressedSamples((await load('platform-node')).nodePlatform().compressor)),
        ],
        (message) => encodeMessage(CLUSTER_CRC, message),
      ),
    }),
    handshake: keep([...HANDSHAKES, ...addedUpTo(release, LATER_HANDSHAKES)], encodeHandshake),
  };
  recordJson(release, 'messages', kept);
}

/** Returns a sync message for each codec of the release's compressor. */
function compressedSamples(compressor: Compressor): Promise<object[]> {
  const plain = Buffer.from(PLAIN_SYNC_TEXT);
  const compress = promisify(compressor.compress.bind(compressor));
  return Promise.all(
    compressor.codecs.map(async (codec) => {
      const bytes = { hex: toHex(await compress(codec, plain)) };
      return { type: 'sync', strategy: 'auto', version: 2, bytes, codec, plainLength: plain.length };
    }),
  );
}
