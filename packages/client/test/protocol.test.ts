import { join } from 'node:path';
import { DecodeError } from '@smalti/core';
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { expect, it } from 'vitest';
import {
  decodeClientFrame,
  decodeNodeFrame,
  decodePlain,
  encodeClientFrame,
  encodeNodeFrame,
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

it('writes the bytes that protobufjs writes, and reads them', async () => {
  const reference = protobuf
    .loadSync(join(import.meta.dirname, '../proto/client.proto'))
    .lookupType('smalti.client.v1.NodeFrame');
  const uint64 = fc.oneof(
    fc.integer({ min: 1, max: 300 }),
    fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
  );
  // The sizes cover message length prefixes of one, two and three bytes.
  const result = fc
    .constantFrom(0, 100, 120, 16_360, 16_400)
    .chain((min) => fc.nat(30).map((more) => Buffer.alloc(min + more, 'result')));
  const reply = fc.oneof(
    fc.record({
      id: uint64,
      answer: fc.record({ results: fc.array(result, { maxLength: 2 }), index: uint64 }),
    }),
    fc.record({ failure: fc.record({ message: fc.string({ unit: 'binary', minLength: 1 }) }) }),
  );
  const frames = fc.record({
    replies: fc.array(reply, { maxLength: 3 }),
    applied: uint64,
    time: fc.double({ min: 1, noNaN: true }),
    online: fc.constant(true),
    caughtUp: fc.array(uint64),
  });
  const property = fc.property(frames, (frame) => {
    const expected = reference.encode(frame).finish();
    expect(Buffer.compare(encodeNodeFrame(frame), expected)).toBe(0);
    expect(Buffer.compare(reference.encode(decodeNodeFrame(expected)).finish(), expected)).toBe(0);
  });
  await fc.assert(property, { ...RUNS, numRuns: 150 });
});

it('skips the fields of a later version', () => {
  const later = protobuf.Writer.create()
    .uint32(800)
    .int64(-1)
    .uint32(809)
    .double(1)
    .uint32(818)
    .string('new');
  const frame = later.uint32(829).fixed32(1).uint32(16).uint32(7).finish();
  expect(decodeNodeFrame(frame).applied).toBe(7);
});

it.each([
  ['frame of a client', FRAME, requestsIn],
  [
    'frame of a node',
    encodeNodeFrame({ replies: [{ id: 1, answer: { results: [COMMAND] } }], time: 1, caughtUp: [1, 300] }),
    decodeNodeFrame,
  ],
  ['plain value', COMMAND, decodePlain],
])('throws only DecodeError for a damaged %s', async (_, sample, decode) => {
  let refused = 0;
  const property = fc.property(damaged(sample), (bytes) => {
    try {
      decode(bytes);
    } catch (error) {
      refused++;
      expect(error).toBeInstanceOf(DecodeError);
    }
  });
  await fc.assert(property, RUNS);
  expect(refused).toBeGreaterThan(RUNS.numRuns / 4);
  expect(refused).toBeLessThan(RUNS.numRuns);
});

it.each([
  ['lists', (value: unknown) => [value]],
  ['objects', (value: unknown) => ({ value })],
])('takes a plain value in eight levels of %s, and refuses a deeper one', (_, wrap) => {
  const deepest = Array.from({ length: 8 }).reduce(wrap, 1);
  expect(decodePlain(encodePlain(deepest))).toEqual(deepest);
  expect(() => decodePlain(encodePlain(wrap(deepest)))).toThrow(/nested deeper/);
});

it('refuses a plain value whose objects would fill the heap', () => {
  expect(decodePlain(encodePlain(Array(249_999).fill({})))).toHaveLength(249_999);
  expect(() => decodePlain(encodePlain(Array(250_000).fill({})))).toThrow(/more than 250000 values/);
  expect(() => decodePlain(encodePlain({ 1023: 0 }))).toThrow(DecodeError);
});

it('refuses an object that would set its own prototype', () => {
  expect(() => decodePlain(encodePlain(JSON.parse('{ "__proto__": { "op": "get" } }')))).toThrow(DecodeError);
});

it('refuses an object that could pass for a string of any length', () => {
  const query = encodePlain({ op: 'mget', keys: [{ length: Number.POSITIVE_INFINITY }] });
  expect(() => decodePlain(query)).toThrow(DecodeError);
});

it('tells apart short strings that differ only in the middle', () => {
  const value = [{ abc: 'axc', axc: 'abc' }, 'a', '', 'abc', 'ab\xff', 'abcc'];
  expect(decodePlain(encodePlain(value))).toEqual(value);
});

it('reads the report of a stall', () => {
  expect(decodeNodeFrame(Uint8Array.of(0x20, 1, 0x48, 1))).toMatchObject({ online: true, stalled: true });
  expect(decodeNodeFrame(Uint8Array.of(0x20, 1))).toMatchObject({ online: true, stalled: false });
});

it('the original input of a call keeps its bytes, and an empty one differs from none', () => {
  const frame = encodeClientFrame([
    { write: { given: new Uint8Array(0) } },
    { read: { given: Uint8Array.of(4, 5) } },
    { write: {} },
  ]);
  expect(Buffer.from(frame).toString('hex')).toMatchInlineSnapshot(`"0a04120232000a061a04320204050a021200"`);
  expect(requestsIn(frame).map(({ write, read }) => (write ?? read)?.given?.length)).toEqual([
    0,
    2,
    undefined,
  ]);
});
