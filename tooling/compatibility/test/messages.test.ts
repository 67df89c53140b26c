import { readFileSync } from 'node:fs';
import { decodeHandshake, encodeHandshake, type HandshakeMessage } from '@smalti/core';
import { decodeGroupMessage, encodeGroupMessage, type GroupBody } from '@smalti/wire';
import { describe, expect, it } from 'vitest';
import { CLUSTER, type KeptMessages, withBytes } from '../src/keep-messages.ts';
import { findRelease, keptFile } from '../src/released.ts';

const release = findRelease('0.1.0');

const kept = JSON.parse(readFileSync(keptFile(release, 'messages.json'), 'utf8')) as KeptMessages;
const bytesOf = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));
const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

// What is new may be in a message besides, as long as a node of the release is sent the same bytes as ever.
describe('a message of the release is read, and written as it was', () => {
  it.each(kept.group)('$message.type', ({ message, bytes }) => {
    const body = withBytes(message) as GroupBody;
    expect(decodeGroupMessage(bytesOf(bytes))).toMatchObject({ cluster: CLUSTER, body });
    expect(hexOf(encodeGroupMessage(CLUSTER, body))).toBe(bytes);
  });

  it.each(kept.handshake)('$message.kind', ({ message, bytes }) => {
    const handshake = withBytes(message) as HandshakeMessage;
    expect(decodeHandshake(bytesOf(bytes))).toMatchObject(handshake);
    expect(hexOf(encodeHandshake(handshake))).toBe(bytes);
  });
});
