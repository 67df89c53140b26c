import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Compressor } from '@smalti/core';
import { GROUP_MESSAGES, HANDSHAKES, PLAIN_SYNC_TEXT } from './message-samples.ts';
import { type Release, recordJson } from './released.ts';

/** A message, and the release's encoding of it in hex. */
export interface RecordedMessage {
  /** The message as JSON, with bytes written as `{ "hex": … }`. */
  readonly message: object;
  readonly bytes: string;
}

export interface RecordedMessages {
  /** These include one compressed sync message for each codec. */
  readonly group: readonly RecordedMessage[];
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
  const load = (path: string) => import(pathToFileURL(join(source, 'packages', path)).href);
  const { encodeMessage } = await load('wire/dist/internal.js');
  const { encodeHandshake } = await load('core/dist/building-blocks/transport/index.js');
  const { compressor } = (await load('platform-node/dist/index.js')).nodePlatform();
  const keep = (all: readonly object[], encode: (message: unknown) => Uint8Array): RecordedMessage[] =>
    all.map((message) => ({ message, bytes: toHex(encode(withBytes(message))) }));
  const kept: RecordedMessages = {
    group: keep([...GROUP_MESSAGES, ...(await compressedSamples(compressor))], (message) =>
      encodeMessage(CLUSTER_CRC, message),
    ),
    handshake: keep(HANDSHAKES, encodeHandshake),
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
