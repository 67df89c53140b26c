import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type ClusterId,
  DecodeError,
  EntryKind,
  joinFrames,
  payloadOf,
  readFrames,
  toHex,
  toIndex,
  toTerm,
} from '../src/index.ts';
import {
  type EntryDraft,
  FRAME_HEADER_BYTES,
  Framer,
  isKnownKind,
  MAX_PAYLOAD_BYTES,
} from '../src/internal.ts';
import { nodeHasher } from './node-hasher.ts';

const CLUSTER = '000102030405060708090a0b0c0d0e0f' as ClusterId;
const framer = new Framer(CLUSTER, nodeHasher);
const drafts = fc.array(
  fc.record({
    kind: fc.constantFrom(...Object.values(EntryKind)),
    payload: fc.uint8Array({ maxLength: 64 }),
  }),
  { minLength: 1, maxLength: 8 },
);

describe('entry frames', () => {
  it('are read and verified as they were sealed', async () => {
    await fc.assert(
      fc.property(drafts, fc.nat(), fc.nat(), fc.nat(), (list: EntryDraft[], index, term, stamp) => {
        const sealed = framer.seal(list, toIndex(index + 1), toTerm(term), stamp);
        const opened = framer.open(joinFrames(sealed));
        expect(opened).toEqual(sealed);
        expect(opened.map(({ kind }) => kind)).toEqual(list.map(({ kind }) => kind));
        expect(opened.map((entry) => [...payloadOf(entry)])).toEqual(list.map(({ payload }) => [...payload]));
        expect(opened.map((entry) => entry.index)).toEqual(list.map((_, i) => index + 1 + i));
      }),
    );
  });

  it('have a fixed encoding on disk and on the wire', () => {
    const [entry] = framer.seal(
      [{ kind: EntryKind.command, payload: new Uint8Array([1, 2, 3]) }],
      toIndex(42),
      toTerm(7),
      1_700_000_000_000,
    );
    expect(toHex(entry?.frame ?? new Uint8Array())).toMatchInlineSnapshot(
      `"0300000044862d752a0000000000000007000000000000000068e5cf8b01000003010000010203"`,
    );
  });

  it('fail verification if any bit changes', () => {
    const sealed = framer.seal(
      [
        { kind: EntryKind.command, payload: new Uint8Array([5, 6, 7]) },
        { kind: EntryKind.empty, payload: new Uint8Array(0) },
      ],
      toIndex(9),
      toTerm(2),
      1000,
    );
    const bytes = joinFrames(sealed);
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      const flipped = bytes.slice();
      flipped[bit >> 3] = (flipped[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      expect(() => framer.open(flipped), `bit ${bit}`).toThrow(DecodeError);
    }
    for (let end = 1; end < bytes.length; end++) {
      if (end === sealed[0]?.frame.length) continue;
      expect(() => framer.open(bytes.slice(0, end)), `cut at ${end}`).toThrow(DecodeError);
    }
  });

  it('belong to one cluster', () => {
    const other = new Framer('ff0102030405060708090a0b0c0d0e0f' as ClusterId, nodeHasher);
    const sealed = other.seal(
      [{ kind: EntryKind.empty, payload: new Uint8Array(0) }],
      toIndex(1),
      toTerm(1),
      0,
    );
    expect(() => framer.open(joinFrames(sealed))).toThrow('checksum');
  });

  it('are joined without a copy if they are contiguous', () => {
    const list = [1, 2, 3].map((n) => ({ kind: EntryKind.command, payload: new Uint8Array([n]) }));
    const sealed = framer.seal(list, toIndex(1), toTerm(1), 0);
    expect(joinFrames(sealed).buffer).toBe(sealed[0]?.frame.buffer);
    expect(joinFrames([...sealed].reverse()).length).toBe(3 * (FRAME_HEADER_BYTES + 1));
    expect(joinFrames([])).toHaveLength(0);
  });

  it('cannot declare a length above the limit', () => {
    const bytes = new Uint8Array(FRAME_HEADER_BYTES);
    new DataView(bytes.buffer).setUint32(0, MAX_PAYLOAD_BYTES + 1, true);
    expect(() => readFrames(bytes)).toThrow(DecodeError);
    const draft = { kind: EntryKind.command, payload: new Uint8Array(MAX_PAYLOAD_BYTES + 1) };
    expect(() => framer.seal([draft], toIndex(1), toTerm(1), 0)).toThrow(RangeError);
  });

  it('of unknown kinds are recognized as such', () => {
    expect(isKnownKind(EntryKind.marker)).toBe(true);
    expect(isKnownKind(99)).toBe(false);
  });
});
