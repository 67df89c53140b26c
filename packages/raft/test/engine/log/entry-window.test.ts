import { type Entry, EntryKind, type Index, type Term } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { EntryWindow, entryMemoryBytes } from '../../../src/engine/log/entry-window.ts';
import { FrameQueue } from '../../../src/engine/log/frame-queue.ts';
import { framer } from '../support/members.ts';

function sealed(first: number, term: number, lengths: readonly number[]): Entry[] {
  const drafts = lengths.map((length, i) => ({
    kind: EntryKind.command,
    payload: new Uint8Array(length).fill(first + i),
  }));
  return framer.seal(drafts, first as Index, term as Term, first);
}

const sum = (entries: readonly Entry[]): number =>
  entries.reduce((bytes, each) => bytes + entryMemoryBytes(each), 0);
const shown = (entries: readonly (Entry | undefined)[]) =>
  entries.map((each) => each && `${each.index} ${each.term} ${each.kind} ${each.stamp} ${each.frame.join()}`);

it.each([1, 3_000, 20_000])('a window of %i bytes matches a list of the last entries', (limit) => {
  const random = new SimRandom(`window ${limit}`);
  const window = new EntryWindow(limit);
  const plain: Entry[] = [];
  /** The slices that the window returned, each with its contents at that time. */
  const given: [Entry[], unknown][] = [];
  let [next, commit] = [1, 0];
  for (let step = 1; step <= 600; step++) {
    const lengths = Array.from({ length: 1 + random.below(3) }, () =>
      random.below(random.below(9) ? 60 : 700),
    );
    const entries = sealed(next, step, lengths);
    next += entries.length;
    window.append(entries);
    plain.push(...entries);
    if (sum(plain) > limit) while (sum(plain) > limit / 2 && plain.length > 1) plain.shift();
    if (random.below(3) === 0) commit += random.below(next - commit);
    window.pack(commit as Index);

    if (random.below(20) === 0) {
      const from = commit + 1 + random.below(next - commit);
      const stay = Math.max(0, plain.length - (next - from));
      window.truncate(stay);
      plain.length = stay;
      next = from;
    } else if (random.below(60) === 0) {
      const count = random.below(plain.length + 3) - 1;
      window.prune(count);
      plain.splice(0, count);
    }

    expect(window.length).toBe(plain.length);
    const [from, to, maxBytes] = [
      random.below(plain.length + 1),
      random.below(plain.length + 3),
      random.below(900),
    ];
    let bytes = 0;
    const fits = (entry: Entry, i: number): boolean => {
      bytes += entry.frame.length;
      return i === 0 || bytes <= maxBytes;
    };
    const slice = window.slice(from, to, maxBytes);
    expect(shown(slice)).toEqual(shown(plain.slice(from, to).filter(fits)));
    expect(shown([window.at(from - 1)])).toEqual(shown([plain[from - 1]]));
    given.push([slice, shown(slice)]);
  }
  for (const [slice, then] of given) expect(shown(slice)).toEqual(then);
});

it('keeps an entry unpacked only while it is recent or uncommitted', () => {
  const window = new EntryWindow(128_000);
  const entries = sealed(1, 1, Array(20).fill(8));
  const held = () => entries.filter((entry, i) => window.at(i) === entry).map(({ index }) => index);
  window.append(entries);
  window.pack(14 as Index);
  expect(held()).toEqual([15, 16, 17, 18, 19, 20]);
  window.pack(20 as Index);
  expect(held()).toEqual([17, 18, 19, 20]);
  expect(() => window.truncate(10)).toThrow('committed entries are not truncated');
});

it('new frames reuse the memory of dropped ones, until it is freed', () => {
  const queue = new FrameQueue(64);
  const fill = (): void => {
    while (queue.length < 64) queue.push(new Uint8Array(100));
  };
  fill();
  for (let round = 0; round < 10; round++) {
    queue.drop(32);
    expect(queue.capacityBytes).toBe(6_400);
    fill();
  }
  queue.drop(64);
  queue.shrink();
  expect(queue.capacityBytes).toBe(0);
});
