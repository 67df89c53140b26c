import { DecodeError } from '@smalti/core';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  decodeClientFrame,
  decodePlain,
  encodeClientFrame,
  encodePlain,
  type Request,
} from '../src/internal.ts';

const RUNS = { seed: 45, numRuns: 2_000 };
const COMMAND = encodePlain({ op: 'hset', key: 'k', items: [['a', 'b']], at: 5n, score: -0.5, when: null });
const FRAME = encodeClientFrame([
  { hello: { minVersion: 1, maxVersion: 1, password: 'secret', seen: 2 ** 40 } },
  { id: 1, write: { sequence: 2, through: 1, first: true, command: COMMAND } },
  { id: 2, follow: { subject: COMMAND, index: 7, ordinal: Number.MAX_SAFE_INTEGER, credit: 100 } },
]);

function requestsIn(frame: Uint8Array): Request[] {
  const requests: Request[] = [];
  decodeClientFrame(frame, (request) => requests.push(request) > 0);
  return requests;
}

/** Generates random bytes, and copies of `sample` that are overwritten in places and cut off. */
function damaged(sample: Uint8Array): fc.Arbitrary<Uint8Array> {
  const edits = fc.array(fc.tuple(fc.nat(sample.length - 1), fc.nat(255)), { maxLength: 4 });
  const edited = fc.tuple(edits, fc.nat(2 * sample.length)).map(([changes, length]) => {
    const bytes = Uint8Array.from(sample);
    for (const [at, byte] of changes) bytes[at] = byte;
    return bytes.subarray(0, length);
  });
  return fc.oneof(edited, fc.uint8Array({ maxLength: 64 }));
}

it('decodes 64-bit fields as numbers', () => {
  expect(requestsIn(FRAME)).toMatchObject([
    { hello: { seen: 2 ** 40 } },
    { id: 1, write: { sequence: 2 } },
    { follow: { ordinal: Number.MAX_SAFE_INTEGER } },
  ]);
});

it.each([
  ['frame', FRAME, requestsIn],
  ['plain value', COMMAND, decodePlain],
])('throws only DecodeError for a damaged %s', (_, sample, decode) => {
  let refused = 0;
  const property = fc.property(damaged(sample), (bytes) => {
    try {
      decode(bytes);
    } catch (error) {
      refused++;
      expect(error).toBeInstanceOf(DecodeError);
    }
  });
  fc.assert(property, RUNS);
  expect(refused).toBeGreaterThan(RUNS.numRuns / 4);
  expect(refused).toBeLessThan(RUNS.numRuns);
});

it('refuses a plain value that is nested too deeply', () => {
  expect(() => decodePlain(encodePlain([[[[[[[[[[1]]]]]]]]]]))).toThrow(/nested deeper/);
});

it('refuses an object that could pass for a string of any length', () => {
  const query = encodePlain({ op: 'mget', keys: [{ length: Number.POSITIVE_INFINITY }] });
  expect(() => decodePlain(query)).toThrow(DecodeError);
});
