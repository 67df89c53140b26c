import { type ChunkName, DecodeError, toHex } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { smalti } from '../src/generated/messages.js';
import {
  CHUNK_OVERHEAD_BYTES,
  CHUNKS_OVERHEAD_BYTES,
  MAX_NAMES,
  messageCodec,
  type SnapshotSyncMessage,
} from '../src/messages.ts';

const number = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const name = fc.uint8Array({ minLength: 32, maxLength: 32 }).map((bytes) => toHex(bytes) as ChunkName);
const at = fc.record({ index: number, term: fc.nat() });
const bytes = fc.uint8Array({ maxLength: 40 });
const ids = { nonce: number, id: number };
const range = fc
  .tuple(fc.integer({ min: 1, max: 1_000_000 }), fc.nat(1_000))
  .map(([first, more]) => ({ first, last: first + more }));

const entries = fc.oneof(
  fc.record({ type: fc.constant('ask' as const), nonce: number }),
  fc
    .tuple(number, range)
    .map(([nonce, { first, last }]) => ({ type: 'available' as const, nonce, first, last })),
  fc.tuple(fc.record(ids), range, number).map(([id, { first, last }, maxBytes]) => ({
    type: 'fetch' as const,
    ...id,
    first,
    last,
    maxBytes,
  })),
  fc.record({ type: fc.constant('run' as const), ...ids, first: number, prevTerm: fc.nat(), frames: bytes }),
  fc.tuple(fc.record(ids), range).map(([id, { first, last }]) => ({
    type: 'unavailable' as const,
    ...id,
    first,
    last,
  })),
);

const messages = fc.oneof(
  fc.record({ type: fc.constant('ask' as const), nonce: number }),
  fc.record({
    type: fc.constant('offer' as const),
    nonce: number,
    checkpoints: fc.array(fc.record({ at, root: name, bytes: fc.nat() }), { maxLength: 16 }),
  }),
  fc.record({
    type: fc.constant('fetch' as const),
    ...ids,
    names: fc.array(name, { minLength: 1, maxLength: 20 }),
    maxBytes: number,
  }),
  fc.record({
    type: fc.constant('parts' as const),
    ...ids,
    parts: fc.array(bytes, { minLength: 1, maxLength: 20 }),
  }),
  fc.record({ type: fc.constant('lease' as const), nonce: number, at, root: name, release: fc.boolean() }),
  fc.record({ type: fc.constant('entries' as const), message: entries }),
) as unknown as fc.Arbitrary<SnapshotSyncMessage>;

/** Converts byte fields to plain arrays, so that views and buffers compare equal. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return [...value];
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, plain(each)]));
}

describe('messages', () => {
  it('round-trip', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        expect(plain(messageCodec.decode(messageCodec.encode(message)))).toEqual(plain(message));
      }),
    );
  });

  it('with chunks match the protobuf encoding', async () => {
    const several = fc.array(bytes, { minLength: 1, maxLength: 20 });
    await fc.assert(
      fc.property(number, number, several, (nonce, id, chunks) => {
        const plain = smalti.snapshotsync.v1.SnapshotSyncMessage.encode({
          parts: { nonce, id, parts: chunks },
        });
        expect(toHex(messageCodec.encode({ type: 'parts', nonce, id, parts: chunks }))).toBe(
          toHex(plain.finish()),
        );
      }),
      { numRuns: 50 },
    );
  });

  it('are rejected with a specific error if malformed', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (noise) => {
        try {
          messageCodec.decode(noise);
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }),
    );
    expect(() => messageCodec.decode(new Uint8Array(0))).toThrow(DecodeError);
    for (const body of [
      { fetch: { id: 1, names: new Uint8Array(32), maxBytes: 1 } },
      { parts: { nonce: 1, parts: [new Uint8Array(1)] } },
    ]) {
      const unnumbered = smalti.snapshotsync.v1.SnapshotSyncMessage.encode(body).finish();
      expect(() => messageCodec.decode(unnumbered)).toThrow(DecodeError);
    }
    const bad: object[] = [
      { type: 'ask', nonce: 0 },
      { type: 'fetch', nonce: 1, id: 1, names: [], maxBytes: 1 },
      { type: 'fetch', nonce: 1, id: 1, names: ['abcd'], maxBytes: 1 },
      { type: 'parts', nonce: 1, id: 1, parts: [] },
      {
        type: 'parts',
        nonce: 1,
        id: 1,
        parts: Array.from({ length: MAX_NAMES + 1 }, () => new Uint8Array(0)),
      },
      { type: 'lease', nonce: 1, at: { index: 0, term: 0 }, root: 'ab'.repeat(32), release: false },
      { type: 'entries', message: { type: 'fetch', nonce: 1, id: 1, first: 5, last: 4, maxBytes: 1 } },
    ];
    for (const message of bad) {
      const encoded = messageCodec.encode(message as SnapshotSyncMessage);
      expect(() => messageCodec.decode(encoded)).toThrow(DecodeError);
    }
  });

  it('with chunks stay within the declared overhead', () => {
    const max = Number.MAX_SAFE_INTEGER;
    for (const lengths of [[0], [1, 2, 3], [100_000, 5], [300_000]]) {
      const chunks = lengths.map((length) => new Uint8Array(length));
      const all = lengths.reduce((sum, length) => sum + length + CHUNK_OVERHEAD_BYTES, CHUNKS_OVERHEAD_BYTES);
      expect(
        messageCodec.encode({ type: 'parts', nonce: max, id: max, parts: chunks }).length,
      ).toBeLessThanOrEqual(all);
    }
  });
});
