import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { encodeWrites } from '../src/formats/service-codecs.ts';
import { valueCodec } from '../src/values/value-codec.ts';
import { cardService, IndexedReplica, type Read } from './indexed-replica.ts';

/**
 * Every later release must read this sample, so it is never edited. Its rows are a state of the cluster `a`
 * in term 2, with values of every type, older duplicates, an unfinished build, and entries of a dropped
 * index.
 */
const SAMPLE: {
  rows: [key: string, value: string][];
  indexes: object[];
  pages: { read: Read; keys: string[]; next: string | null }[];
} = JSON.parse(readFileSync(new URL('indexes-1.sample.json', import.meta.url), 'utf8'));

const service = cardService((map) =>
  map
    .index('up', ['value'])
    .index('down', ['group.id', '-value'])
    .unique('slug', ['slug'])
    .index('late', ['-slug']),
);

function open(): IndexedReplica {
  const replica = new IndexedReplica(service);
  replica.term = 2;
  replica.apply([encodeWrites('write', 0, valueCodec.encode(undefined), { ranges: [], keys: SAMPLE.rows })]);
  return replica;
}

/**
 * The sample's cursors are plain. Once a step has added a secret, the replica reads them, and issues others.
 */
function expectPages(replica: IndexedReplica, hasSecret = false): void {
  for (const { read, keys, next: plain } of SAMPLE.pages) {
    const next = hasSecret && plain !== null ? expect.not.stringContaining('.') : plain;
    const page = replica.read(...read) as { rows: [string][]; next: unknown };
    expect({ read, keys: page.rows.map(([key]) => key), next: page.next }).toEqual({ read, keys, next });
  }
}

it('trusts the stored indexes, and finds the same rows and cursors', () => {
  const replica = open();
  expect(replica.indexes).toMatchObject(SAMPLE.indexes);
  expectPages(replica);
});

it('finishes the stored work, and finds the entries of each row that it deletes', () => {
  const replica = open();
  replica.build();
  expect(replica.indexes.map(({ state, rows, rowsDone }) => [state, rows - rowsDone])).toEqual(
    Array(4).fill(['ready', 0]),
  );
  expectPages(replica, true);
  replica.write(...(replica.keys('up') as string[]).map((key): [string] => [key]));
  expect(replica.indexes.map(({ rowsDone }) => rowsDone)).toEqual([0, 0, 0, 0]);
});
