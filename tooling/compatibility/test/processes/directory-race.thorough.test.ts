import { cpSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Api } from '../../src/directory-race-program.ts';
import { LibraryProcess } from '../../src/library-process.ts';
import { LAST_RELEASE, releasedPackage, scratchFolder } from '../../src/released.ts';

type Entry = Parameters<Api['start']>[0];
type Store = Parameters<Api['start']>[1];
interface Opener {
  readonly release: 'today' | 'released';
  readonly entry: Entry;
}

const OPENERS = (['today', 'released'] as const).flatMap((release) =>
  (['openSmalti', 'composeNode'] as const).map((entry): Opener => ({ release, entry })),
);
const PAIRS = OPENERS.flatMap((first) => OPENERS.map((second) => ({ first, second }))).filter(
  ({ first, second }) => first.release === 'today' || second.release === 'today',
);
/** The stores of the two nodes, and whether a node has used the directory before. */
const SETUPS: [Store, Store, boolean][] = [
  ['no lock', 'no lock', false],
  ['no lock', 'no lock', true],
  ['a lock', 'a lock', false],
  ['a lock', 'a lock', true],
  ['a lock', 'no lock', false],
];

const scratch = scratchFolder();
let processes: Record<Opener['release'], [LibraryProcess<Api>, LibraryProcess<Api>]>;

beforeAll(() => {
  const today = join(import.meta.dirname, '../../src/directory-race-program.ts');
  const released = join(releasedPackage(LAST_RELEASE, scratch.path), 'directory-race-program.ts');
  cpSync(today, released);
  processes = {
    today: [new LibraryProcess({ path: today }), new LibraryProcess({ path: today })],
    released: [new LibraryProcess({ path: released }), new LibraryProcess({ path: released })],
  };
});

afterAll(async () => {
  await Promise.all(Object.values(processes).flatMap((pair) => pair.map((each) => each.kill())));
  scratch[Symbol.dispose]();
});

function racer({ release, entry }: Opener, position: 0 | 1, store: Store, data: string) {
  const child = processes[release][position];
  return {
    start: () => child.call('start', entry, store, data),
    proceed: () => child.call('proceed'),
    stop: () => child.call('stop'),
  };
}
type Racer = ReturnType<typeof racer>;

/** Each order returns the outcomes of both starts. */
const ORDERS: Record<string, (first: Racer, second: Racer) => Promise<string[]>> = {
  async 'the second starts while the first runs'(first, second) {
    await first.start();
    const outcome = await first.proceed();
    await second.start();
    return [outcome, await second.proceed()];
  },
  async 'both open their stores, and the first finishes first'(first, second) {
    await first.start();
    await second.start();
    return [await first.proceed(), await second.proceed()];
  },
  async 'both open their stores, and the second finishes first'(first, second) {
    await first.start();
    await second.start();
    return [await second.proceed(), await first.proceed()];
  },
  async 'both finish at the same time'(first, second) {
    await first.start();
    await second.start();
    return await Promise.all([first.proceed(), second.proceed()]);
  },
};

describe.each(PAIRS)('$first.entry of $first.release and $second.entry of $second.release', (pair) => {
  it.each(SETUPS)(
    'never both run, with stores that take %s and %s (used: %s)',
    async (one, other, isUsed) => {
      for (const [order, race] of Object.entries(ORDERS)) {
        const data = mkdtempSync(join(scratch.path, 'data-'));
        const [first, second] = [racer(pair.first, 0, one, data), racer(pair.second, 1, other, data)];
        if (isUsed) {
          // The last release cannot open a group that today's code has created, because that is activated.
          const creator = pair.second.release === 'released' ? second : first;
          await creator.start();
          expect(await creator.proceed()).toBe('runs');
          await creator.stop();
        }
        const outcomes = await race(first, second);
        await Promise.all([first.stop(), second.stop()]);
        // Two different stores may find each other's files, and may each win one of the two locks.
        if (one !== other)
          expect(outcomes, order).toContainEqual(expect.stringMatching(/^STORAGE_(LOCKED|FOREIGN)$/));
        else expect(outcomes.sort(), order).toEqual(['STORAGE_LOCKED', 'runs']);
      }
    },
  );
});
