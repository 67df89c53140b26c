import { seeds } from '@smalti/config/thorough';
import type { ReadSetShare } from '@smalti/core-internal';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import type { ServiceCall } from '../src/formats/service-codecs.ts';
import { KEEP_READS, LiveReads, type TrackedCall } from '../src/queries/live-reads.ts';
import { IndexedRange, RangeIndex } from '../src/queries/range-index.ts';
import { ReadSet } from '../src/queries/read-set.ts';

/** A store key, or a range of store keys. */
type Read = string | [from: string, to: string];

/** Opens a live query. The list `reads` is the naive model of its read set. */
function open(index: LiveReads, share?: ReadSetShare) {
  const tracked = index.track({ name: 'view' } as ServiceCall, () => void viewer.marks++, share);
  const viewer = {
    ...tracked,
    marks: 0,
    reads: [] as Read[],
    run(reads: Read[], changeCount?: number): void {
      Object.assign(viewer, { reads, marks: 0 });
      const set = new ReadSet();
      for (const read of reads) typeof read === 'string' ? set.addKey(read) : set.addRange(...read);
      (tracked.query as TrackedCall)[KEEP_READS]?.(set, changeCount);
    },
  };
  return viewer;
}

const times = <T>(length: number, create: (at: number) => T) => Array.from({ length }, (_, at) => create(at));
const write = (index: LiveReads, key: string) => index.markWrites({ ranges: [], keys: [[key, '']] });
const contains = (read: Read, key: string) =>
  typeof read === 'string' ? read === key : read[0] <= key && key < read[1];

function createSampler(seed: number, stems: string[]) {
  const random = new SimRandom(seed);
  const below = (count: number) => Math.floor(random.next() * count);
  const map = () => random.pick(['m\0', 'mm\0', 'n\0']);
  const key = (prefix = map()) =>
    prefix + random.pick(stems) + times(below(5), () => random.pick([...'\0ab\xf4'])).join('');
  const read = (): Read => {
    const prefix = map();
    const from = key(prefix);
    const to = random.pick([null, null, null, `${from}\xff`, `${from}\xff\0`, key(prefix)]);
    return to === null || to <= from ? from : [from, to];
  };
  return { below, map, key, read };
}

describe('a run on a snapshot', () => {
  const unrelated = (index: LiveReads) => write(index, 'n\0a');
  it.each<[string, Read[], (index: LiveReads) => void, number]>([
    ['stays fresh within its previous reads', ['m\0c', ['m\0g', 'm\0h']], unrelated, 0],
    ['is stale if it reads before them', [['m\0a', 'm\0c']], unrelated, 1],
    ['is stale if it reads between them', [['m\0c', 'm\0g']], unrelated, 1],
    ['is stale if it reads after them', ['m\0c', 'm\0h'], unrelated, 1],
    [
      'is stale after a clear',
      ['m\0c'],
      (index) => index.markWrites({ ranges: [['m\0', 'm\x01']], keys: [] }),
      1,
    ],
    ['is stale after all queries were marked', ['m\0c'], (index) => index.markAll(), 1],
  ])('%s', (_name, reads, change, marks) => {
    const index = new LiveReads();
    const viewer = open(index);
    viewer.run([
      ['m\0b', 'm\0d'],
      ['m\0f', 'm\0h'],
    ]);
    const { changeCount } = index;
    change(index);
    viewer.run(reads, changeCount);
    expect(viewer.marks).toBe(marks);
  });
});

describe('compared with a list of all reads', () => {
  it.each([
    { seed: 1, budgetBytes: 1e9, stems: ['', 'a', 'c'], isExact: true },
    { seed: 2, budgetBytes: 50_000, stems: ['', 'a', 'c'], isExact: false },
    { seed: 3, budgetBytes: 100_000, stems: ['', 'a'.repeat(47), 'b'.repeat(1_022)], isExact: false },
    { seed: 4, budgetBytes: 1, stems: ['a'.repeat(47), 'b'.repeat(47)], isExact: false },
  ])('a write marks each of its readers once, with seed $seed', ({ seed, budgetBytes, stems, isExact }) => {
    const sample = createSampler(seed, stems);
    const index = Object.assign(new LiveReads(), { budgetBytes });
    const viewers = times(12, () => ({ viewer: open(index), isTouched: false }));
    for (let step = 0; step < 600; step++) {
      const slot = viewers[sample.below(viewers.length)] as (typeof viewers)[number];
      if (sample.below(10) === 0) {
        slot.viewer.close();
        slot.viewer = open(index);
      }
      const kept = slot.viewer.reads.filter(() => sample.below(3) > 0);
      slot.viewer.run([...kept, ...times(sample.below(8), sample.read)]);
      slot.isTouched = false;
      const [key, cleared] = [sample.key(), sample.below(30) === 0 ? sample.map() : null];
      index.markWrites({ ranges: cleared === null ? [] : [[cleared, `${cleared}\xff`]], keys: [[key, '']] });
      for (const each of viewers) {
        const { reads, marks } = each.viewer;
        each.isTouched ||= reads.some(
          (read) => contains(read, key) || (cleared !== null && String(read).startsWith(cleared)),
        );
        const allowed = each.isTouched ? [1] : isExact ? [0] : [0, 1];
        if (!allowed.includes(marks))
          expect.fail(`step ${step} has left ${marks} marks instead of ${allowed}`);
      }
    }
  });

  it.each(seeds([1, 2, 3, 4, 5, 6], 200))(
    'a large set covers each of its nested and overlapping reads, with seed %i',
    (seed) => {
      const random = new SimRandom(seed);
      // With long keys, the set is also widened during its run.
      const stem = 'k'.repeat(seed % 2 === 0 ? 0 : random.pick([500, 1_020]));
      const reads = times(1_100 + random.below(1_000), () => {
        const [prefix, first] = [random.pick(['m\0', 'n\0']) + stem, 1e6 + random.below(1e6)];
        const width = random.chance(0.003) ? 300_000 : random.pick([0, 0, 3, 1_000]);
        return { from: prefix + first, to: width === 0 ? `${prefix + first}\0` : prefix + (first + width) };
      });
      const set = new ReadSet();
      for (const { from, to } of reads) to.endsWith('\0') ? set.addKey(from) : set.addRange(from, to);
      reads.sort((a, b) => (a.from < b.from ? -1 : 1));
      for (const maxBytes of [1e9, random.below(100_000), 0]) {
        const ranges = set.fit(maxBytes);
        let at = -1;
        const missed = reads.find(({ from, to }) => {
          while ((ranges[at + 1]?.from ?? '\xff') <= from) at++;
          return (ranges[at]?.to ?? '') < to;
        });
        expect(missed).toBeUndefined();
      }
    },
  );

  it('a set that is widened during its run and afterwards covers both ends of every read', () => {
    const { below, map } = createSampler(5, []);
    const set = new ReadSet();
    // This range ends behind every other read.
    set.addRange('m\x0099', 'm\0z');
    const keys = times(10_000, () => {
      const key = map() + (100_000 + below(900_000));
      const isRange = below(2) === 0;
      isRange ? set.addRange(key, `${key}\xff`) : set.addKey(key);
      return isRange ? [key, `${key}\xf4`] : [key];
    });
    const sorted = ['m\0y', ...keys.flat()].sort();
    for (const maxBytes of [1e9, 10_000, 0]) {
      const ranges = set.fit(maxBytes);
      let at = 0;
      const missed = sorted.filter((key) => {
        while ((ranges[at]?.to ?? '\xff') <= key) at++;
        return (ranges[at]?.from ?? '\xff') > key;
      });
      expect(missed).toEqual([]);
    }
  });
});

it('a lookup visits few of many ranges, also after a wide range was removed', () => {
  const index = new RangeIndex<null>();
  const wide = times(100, (at) => new IndexedRange(String(1_000 + 20 * at), 'z', null));
  const narrow = times(2_000, (at) => new IndexedRange(String(1_000 + at), `${1_000 + at}/`, null));
  for (const range of [...narrow, ...wide]) index.add(range);
  for (const range of wide) index.delete(range);
  let visits = 0;
  for (const range of narrow) {
    const { from } = range;
    Object.defineProperty(range, 'from', { get: () => ++visits && from });
  }
  expect(index.overlapping('2900x', '2900x')).toEqual([]);
  expect(visits).toBeLessThan(40);
});

describe('the budget', () => {
  function createShare(limit: number) {
    const share = {
      used: 0,
      budgets: (): { used: number; limit: number }[] => [{ used: share.used, limit }],
      add(bytes: number): void {
        share.used += bytes;
      },
      claim: (): boolean => share.used <= limit,
      timed: (work: () => void) => work(),
    };
    return share;
  }

  it('joins the keys with the longest common prefix first, and only for the subject that lacks room', () => {
    const index = new LiveReads();
    const viewers = [open(index, createShare(10_000)), open(index, createShare(1e6))];
    for (const viewer of viewers) viewer.run(times(40, (at) => `m\0${'ac'[at % 2]}/${at}`));
    write(index, 'm\0b/1');
    expect(viewers.map(({ marks }) => marks)).toEqual([0, 0]);
    write(index, 'm\0a/1');
    expect(viewers.map(({ marks }) => marks)).toEqual([1, 0]);
  });

  it.each(['subject', 'node'])('of a %s refuses only a set that grows and cannot be widened', (owner) => {
    const index = Object.assign(new LiveReads(), { budgetBytes: owner === 'node' ? 10_000 : 1e9 });
    const share = createShare(owner === 'subject' ? 10_000 : 1e9);
    const reads = times(3, (at) => `m\0${at}${'long'.repeat(1_000)}`);
    const viewers = times(41, () => open(index, share));
    const refusals = viewers.map((viewer) => {
      viewer.run(reads);
      return viewer.checkBudget();
    });
    expect(refusals).toMatchObject([...times(40, () => null), { code: 'OVERLOADED' }]);
    viewers[0]?.run(reads);
    expect(viewers[0]?.checkBudget()).toBeNull();
    for (const viewer of viewers) viewer.close();
    expect(share.used).toBe(0);
  });
});
