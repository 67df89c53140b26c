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
  for await (const row of sorter.sorted()) sorted.push(row);
  await sorter.close();
  expect(sorted).toEqual(expected);
});
