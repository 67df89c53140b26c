import { textCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { cborCodec } from '../../src/index.ts';
import { collectAll, setUp } from '../support.ts';

describe('a leading byte order mark', () => {
  const text = '\ufeffname';

  it('comes back from a collection with textCodec', async () => {
    const { collections } = setUp();
    const [map, set] = [
      collections.map('m', { codec: textCodec }),
      collections.set('s', { codec: textCodec }),
    ];
    await Promise.all([map.set('k', text), set.add(text)]);
    expect([await map.get('k'), await collectAll(set.values())]).toEqual([text, [text]]);
  });

  it('comes back with the other codecs', async () => {
    const { collections } = setUp();
    for (const cell of [collections.cell('json'), collections.cell('cbor', { codec: cborCodec() })]) {
      await cell.set(text);
      expect(await cell.get()).toBe(text);
    }
  });

  it("is still dropped from a machine's stored command", () => {
    expect(textCodec.decode(Buffer.from('efbbbf61', 'hex'))).toBe('a');
  });
});

describe('a date in CBOR', () => {
  const starts = [
    Date.UTC(2004, 5),
    Date.UTC(2038, 5),
    Date.UTC(1935, 5),
    -500,
    2 ** 52 - 1_000,
    8.64e15 - 999,
    -8.64e15,
  ];

  it.each(starts)('comes back from a collection with each millisecond from %i on', async (start) => {
    const times = [...Array.from({ length: 1_000 }, (_, ms) => start + ms), Number.NaN];
    const cell = setUp().collections.cell('c', { codec: cborCodec<Date[]>() });
    await cell.set(times.map((time) => new Date(time)));
    expect((await cell.get())?.map(Number)).toEqual(times);
  });

  it("keeps its bytes, and is still truncated in a machine's stored command", () => {
    const [date, stored] = [new Date('2004-06-01T12:00:00.001Z'), 'c1fb41d02f1bf0001062'];
    expect(Buffer.from(cborCodec().encode(date)).toString('hex')).toBe(stored);
    expect(cborCodec().decode(Buffer.from(stored, 'hex'))).toEqual(new Date(date.getTime() - 1));
  });
});
