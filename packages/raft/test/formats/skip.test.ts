import { type ClusterId, DecodeError, EntryKind, toIndex, toPeerId, toTerm } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import {
  decodeSkip,
  encodeSkip,
  isSkipReason,
  MAX_SKIP_REASON_BYTES,
  nameOfEntry,
  type Skip,
  sameEntry,
} from '../../src/formats/skip.ts';

const SKIP: Skip = {
  entry: { index: toIndex(700), term: toTerm(9), checksum: 0xfedcba98 },
  by: toPeerId('n2'),
  reason: 'Störung 17: zu groß',
};

describe('a skip', () => {
  it('round-trips', () => {
    expect(decodeSkip(encodeSkip(SKIP))).toEqual(SKIP);
  });

  it('is rejected if it is corrupt or invalid', () => {
    const bytes = encodeSkip(SKIP);
    for (let end = 0; end < bytes.length; end++) {
      expect(() => decodeSkip(bytes.subarray(0, end)), `${end} bytes`).toThrow(DecodeError);
    }
    expect(() => decodeSkip(Uint8Array.from([2, ...bytes.subarray(1)]))).toThrow(/layout 2/);
    const wrong: Partial<Skip>[] = [
      { entry: { ...SKIP.entry, index: toIndex(0) } },
      { reason: '' },
      { reason: 'x'.repeat(MAX_SKIP_REASON_BYTES + 1) },
      { by: 'no peer' as never },
    ];
    for (const each of wrong) expect(() => decodeSkip(encodeSkip({ ...SKIP, ...each }))).toThrow(DecodeError);
  });

  it('needs a reason that is within the size limit and not blank', () => {
    expect(isSkipReason('x'.repeat(MAX_SKIP_REASON_BYTES))).toBe(true);
    expect(isSkipReason('ä'.repeat(MAX_SKIP_REASON_BYTES / 2 + 1))).toBe(false);
    expect(isSkipReason(' \n')).toBe(false);
  });

  it('identifies an entry by its index, term and checksum', () => {
    const framer = new Framer('c'.repeat(32) as ClusterId, simHasher);
    const entryOf = (index: number, term: number, text: string) =>
      framer.seal(
        [{ kind: EntryKind.command, payload: new TextEncoder().encode(text) }],
        toIndex(index),
        toTerm(term),
        5,
      )[0] as never;
    const name = nameOfEntry(entryOf(7, 2, 'one'));
    expect(name).toMatchObject({ index: 7, term: 2 });
    expect(sameEntry(name, nameOfEntry(entryOf(7, 2, 'one')))).toBe(true);
    for (const other of [entryOf(8, 2, 'one'), entryOf(7, 3, 'one'), entryOf(7, 2, 'two')]) {
      expect(sameEntry(name, nameOfEntry(other))).toBe(false);
    }
  });
});
