import { DecodeError } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT, toChunkName } from '@smalti/core/checkpoint';
import { type CheckpointOutcome, decodeOutcome, encodeOutcome } from '@smalti/core-internal';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeMarker, encodeMarker } from '../../src/cutting/marker.ts';

const roots = fc
  .uint8Array({ minLength: 32, maxLength: 32 })
  .map((bytes) => toChunkName(Buffer.from(bytes).toString('hex')));
const indices = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }) as fc.Arbitrary<never>;

describe('markers and outcomes', () => {
  it('round-trip', async () => {
    const marker = { format: DEFAULT_CHECKPOINT_FORMAT };
    expect(decodeMarker(encodeMarker(marker))).toEqual(marker);
    const outcomes = fc.oneof(
      fc.record({ verdict: fc.constant('agreed' as const), marker: indices, root: roots }),
      fc.record({ verdict: fc.constantFrom('disputed' as const, 'abandoned' as const), marker: indices }),
    );
    await fc.assert(
      fc.property(outcomes, (outcome: CheckpointOutcome) => {
        expect(decodeOutcome(encodeOutcome(outcome))).toEqual(outcome);
      }),
    );
  });

  it('are rejected with a missing byte, an extra byte or an unknown layout', () => {
    const all: [Uint8Array, (bytes: Uint8Array) => unknown][] = [
      [encodeMarker({ format: DEFAULT_CHECKPOINT_FORMAT }), decodeMarker],
      [
        encodeOutcome({ verdict: 'agreed', marker: 7 as never, root: toChunkName('0b'.repeat(32)) }),
        decodeOutcome,
      ],
      [encodeOutcome({ verdict: 'disputed', marker: 7 as never }), decodeOutcome],
    ];
    for (const [bytes, decode] of all) {
      for (let length = 0; length < bytes.length; length++) {
        expect(() => decode(bytes.subarray(0, length))).toThrow(DecodeError);
      }
      expect(() => decode(new Uint8Array([...bytes, 0]))).toThrow(DecodeError);
      expect(() => decode(new Uint8Array([9, ...bytes.subarray(1)]))).toThrow(/layout 9/);
    }
    expect(() => decodeOutcome(new Uint8Array([1, 7, 1]))).toThrow(/invalid checkpoint outcome/);
  });
});
