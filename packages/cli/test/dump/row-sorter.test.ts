import { expect, it } from 'vitest';
import { RowSorter, type SequencedRow } from '../../src/dump/row-sorter.ts';

it.each([1, 30_000, 1e9])('sorts by key and sequence number with runs of %i bytes', async (runBytes) => {
  const expected = ['', '\0', 'a', 'a'.repeat(5_000), '\x80', '\xff'].flatMap((key) =>
    [0, 9, 10, 2_000, 6_000].map((sequence) => ({ key, sequence, value: '\xfe'.repeat(sequence) })),
  );
  const sorter = new RowSorter(runBytes);
  for (const i of expected.keys()) {
    const { key, sequence, value } = expected[(i * 17) % expected.length] as SequencedRow;
    sorter.add(key, sequence, value);
    await sorter.spillIfFull();
  }
  const sorted: SequencedRow[] = [];
  for await (const batch of sorter.sorted()) sorted.push(...batch);
  await sorter.close();
  expect(sorted).toEqual(expected);
});

it.each([
  ['in order', 1],
  ['shuffled', 37],
])(
  'yields bounded batches of rows that were added %s, also if keys and values exceed a read',
  async (_, stride) => {
    const expected = Array.from({ length: 300 }, (_, i) => ({
      key: String(i)
        .padStart(3, '0')
        .padEnd(i % 50 === 0 ? 40_000 : i, 'k'),
      sequence: i,
      value: String(i % 10).repeat(i % 70 === 0 ? 70_000 : 3 * i),
    }));
    const sorter = new RowSorter(150_000);
    for (const i of expected.keys()) {
      const { key, sequence, value } = expected[(i * stride) % expected.length] as SequencedRow;
      sorter.add(key, sequence, value);
      await sorter.spillIfFull();
    }
    const batches = await Array.fromAsync(sorter.sorted());
    await sorter.close();
    expect(batches.flat()).toEqual(expected);
    for (const batch of batches)
      expect(
        batch.slice(0, -1).reduce((sum, { key, value }) => sum + key.length + value.length, 0),
      ).toBeLessThan(64 * 1024);
  },
);
