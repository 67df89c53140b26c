import { promisify } from 'node:util';
import type { CompressionCodec, Compressor } from '@smalti/core';
import { decodeHandshake, encodeHandshake, type HandshakeMessage } from '@smalti/core/transport';
import { nodePlatform } from '@smalti/platform-node';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import { encodeMessage } from '@smalti/wire/internal';
import { describe, expect, it } from 'vitest';
import { PLAIN_SYNC_TEXT } from '../src/message-samples.ts';
import { CLUSTER_CRC, fromHex, type RecordedMessages, toHex, withBytes } from '../src/record-messages.ts';
import { LAST_RELEASE, recordedJson } from '../src/released.ts';

const kept: RecordedMessages = JSON.parse(recordedJson(LAST_RELEASE, 'messages'));

// A message may gain fields, as long as the bytes sent to a node of the last release stay the same.
describe(`a message of ${LAST_RELEASE.version} is decoded, and encoded to the same bytes`, () => {
  it.each(kept.group)('$message.type', ({ message, bytes }) => {
    const body = withBytes(message) as GroupMessage;
    expect(decodeMessage(fromHex(bytes))).toMatchObject({ cluster: CLUSTER_CRC, body });
    expect(toHex(encodeMessage(CLUSTER_CRC, body))).toBe(bytes);
  });

  it.each(kept.handshake)('$message.kind', ({ message, bytes }) => {
    const handshake = withBytes(message) as HandshakeMessage;
    expect(decodeHandshake(fromHex(bytes))).toMatchObject(handshake);
    expect(toHex(encodeHandshake(handshake))).toBe(bytes);
  });
});

it(`the compressed sync messages of ${LAST_RELEASE.version} are decompressed`, async () => {
  const compressor = nodePlatform().compressor as Compressor;
  const decompress = promisify(compressor.decompress.bind(compressor));
  const texts: Record<string, string> = {};
  for (const { bytes } of kept.group) {
    const { body } = decodeMessage(fromHex(bytes));
    if (body?.type !== 'sync' || body.codec === undefined) continue;
    const plain = await decompress(body.codec as CompressionCodec, body.bytes, body.plainLength ?? 0);
    texts[body.codec] = Buffer.from(plain).toString();
  }
  expect(texts).toEqual({ zstd: PLAIN_SYNC_TEXT, deflate: PLAIN_SYNC_TEXT });
});
