import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { GROUP_MESSAGES, HANDSHAKES, PROTOCOL_2_MESSAGES, PROTOCOL_3_MESSAGES } from './message-samples.ts';
import { isAtLeast, keepJson, type Release } from './released.ts';

/** A message, and the release's encoding of it in hex. */
export interface KeptMessage {
  /** The message as JSON, with bytes written as `{ "hex": … }`. */
  readonly message: object;
  readonly bytes: string;
}

export interface KeptMessages {
  readonly group: readonly KeptMessage[];
  /** The messages of group protocol 2, which release 0.2.0 added. */
  readonly protocol2?: readonly KeptMessage[];
  /** The messages of group protocol 3, which release 0.3.0 added. */
  readonly protocol3?: readonly KeptMessage[];
  readonly handshake: readonly KeptMessage[];
}

/** The cluster id's CRC-32, which every message of a group carries. */
export const CLUSTER = 0x01020304;

export const bytesOf = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));
export const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

/** Converts the hex values in a message back to bytes. */
export function withBytes(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withBytes);
  if (typeof value !== 'object' || value === null) return value;
  if ('hex' in value) return bytesOf(String(value.hex));
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withBytes(each)]));
}

/** Records the bytes that the release sends for each kind of message. */
export async function keepMessages(release: Release, source: string): Promise<void> {
  const load = (name: string) =>
    import(pathToFileURL(join(source, 'packages', name, 'dist', 'index.js')).href);
  const { encodeGroupMessage, encodeMessage } = await load('wire');
  const { encodeHandshake } = await load('core');
  const keep = (all: readonly object[], encode: (message: unknown) => Uint8Array): KeptMessage[] =>
    all.map((message) => ({ message, bytes: hexOf(encode(withBytes(message))) }));
  const kept: KeptMessages = {
    group: keep(GROUP_MESSAGES, (message) => encodeGroupMessage(CLUSTER, message)),
    ...(isAtLeast(release, '0.2.0') && {
      protocol2: keep(PROTOCOL_2_MESSAGES, (message) => encodeMessage(CLUSTER, message)),
    }),
    ...(isAtLeast(release, '0.3.0') && {
      protocol3: keep(PROTOCOL_3_MESSAGES, (message) => encodeMessage(CLUSTER, message)),
    }),
    handshake: keep(HANDSHAKES, encodeHandshake),
  };
  keepJson(release, 'messages', kept);
}
