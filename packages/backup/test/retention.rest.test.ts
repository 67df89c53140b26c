import { SmaltiError } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { ArchiveClient, listCheckpoints } from '../src/index.ts';
import { expiredObjects, type Retention } from '../src/upload/retention.ts';
import { buildCheckpoint, createUploader, hasher, header, items, toChunkSource } from './support.ts';

const HOUR_MS = 3_600_000;
const START = Date.UTC(2026, 0, 1);
const DAY = 24;
const YEAR = 365 * DAY;
const { signal } = new AbortController();

/** The clock that stamps the objects: none, the node's (a local directory), or a correct one (S3). */
type StoreClock = 'no' | "the node's" | 'its own';
const STORE_CLOCKS: readonly StoreClock[] = ['no', "the node's", 'its own'];

/**
 * A group that backs up every two hours. All times are in hours. Each upload has a new uploader, like a
 * restart or a new leader.
 */
class Group {
  /** How far the node's clock is ahead. */
  clockError = 0;
  /** The calendar offset that the group has logged. */
  offsetHours = 0;
  /** Whether every checkpoint fills a generation. */
  isBusy = true;
  readonly archive: MemoryArchive;
  readonly #retention: Retention;
  readonly #client: ArchiveClient;
  /** The true time of each upload, by log index minus one. */
  readonly #uploads: number[] = [];
  #now = 0;
  #groupTime = 0;

  constructor(storeClock: StoreClock, retention: Retention) {
    const { clock, random } = new Simulation().node('n1').ports;
    const wallNow = (): number => START + (this.#now + this.clockError) * HOUR_MS;
    const stamp = storeClock === 'its own' ? () => START + this.#now * HOUR_MS : wallNow;
    this.archive = new MemoryArchive(storeClock === 'no' ? {} : { clock: { wallNow: stamp } });
    const nodeClock = { now: () => clock.now(), setTimer: clock.setTimer.bind(clock), wallNow };
    this.#client = new ArchiveClient(this.archive, { clock: nodeClock, random, hasher });
    this.#retention = retention;
  }

  /** Lets `hours` pass, with an upload at the end of each `interval`. */
  async run(hours: number, interval = 2): Promise<void> {
    for (let left = hours; left > 0; left -= interval) {
      this.#now += interval;
      this.#groupTime = Math.max(this.#groupTime + interval, this.#now + this.clockError);
      const head = { ...header(this.#uploads.push(this.#now)), time: START + this.#groupTime * HOUR_MS };
      const { manifest, chunks } = buildCheckpoint({ machine: items(1) }, head);
      const options = {
        retention: this.#retention,
        maxGapMs: 4 * HOUR_MS,
        ...(this.isBusy && { packBytes: 1 }),
      };
      await createUploader(this.#client, options).upload({
        manifest: this.isBusy ? { ...manifest, bytes: 1 } : manifest,
        parts: toChunkSource(chunks),
        signal,
        leadMs: this.offsetHours * HOUR_MS,
      });
    }
  }

  /** Lets time pass while the group is down. Group time does not advance if it is ahead. */
  stop(hours: number): void {
    this.#now += hours;
  }

  /** Returns the true times of the archived checkpoints. */
  async kept(): Promise<number[]> {
    const checkpoints = await listCheckpoints(this.#client, signal);
    return checkpoints.map(({ index }) => this.#uploads[index - 1] ?? Number.NaN);
  }
}

/** Returns a group at noon of its fourth day, which keeps two days. */
async function groupOnDayFour(storeClock: StoreClock): Promise<Group> {
  const group = new Group(storeClock, { generations: 1, days: 2 });
  await group.run(3.5 * DAY);
  expect(await group.kept()).toEqual([46, 70, 84]);
  return group;
}

describe.each(STORE_CLOCKS)('retention in a store with %s clock', (storeClock) => {
  it('deletes nothing by age for a day after a jump, even if the clock jumps again', async () => {
    const group = await groupOnDayFour(storeClock);
    group.clockError = YEAR;
    await group.run(10);
    expect(await group.kept()).toEqual(expect.arrayContaining([46, 70, 84]));
    group.clockError = 2 * YEAR;
    await group.run(12);
    expect(await group.kept()).toEqual(expect.arrayContaining([46, 70, 84]));
  });

  it('keeps each backup for its full time once the clock is corrected, and no longer', async () => {
    const group = await groupOnDayFour(storeClock);
    group.clockError = YEAR;
    await group.run(2);
    group.clockError = 0;
    await group.run(2 * DAY + 8);
    expect(await group.kept()).toEqual([84, 94, 118, 142]);
    await group.run(DAY);
    expect(await group.kept()).toEqual([118, 142, 166]);
  });

  it('deletes old backups a day after an outage', async () => {
    const group = await groupOnDayFour(storeClock);
    await group.run(10 * DAY, 10 * DAY);
    await group.run(DAY - 2);
    expect(await group.kept()).toEqual(expect.arrayContaining([46, 70, 84]));
    await group.run(2);
    expect(await group.kept()).toEqual([334, 348]);
  });

  it('keeps two more checkpoints of a group that writes once a week', async () => {
    const group = new Group(storeClock, { generations: 1, days: 2 });
    await group.run(70 * DAY, 7 * DAY);
    expect(await group.kept()).toEqual([56, 63, 70].map((days) => days * DAY));
  });
});

describe.each(STORE_CLOCKS.slice(1))('after a corrected jump, a store with %s clock', (storeClock) => {
  async function corrected(): Promise<Group> {
    const group = new Group(storeClock, { generations: 1, days: 5 });
    await group.run(1.5 * DAY);
    group.clockError = YEAR;
    await group.run(2);
    group.clockError = 0;
    await group.run(2 * DAY);
    return group;
  }

  it.each([YEAR, -50 * YEAR])(
    'keeps its backups when the clock is wrong by %i hours again',
    async (error) => {
      const group = await corrected();
      group.clockError = error;
      await group.run(2);
      group.clockError = 0;
      await group.run(DAY + 4);
      expect(await group.kept()).toEqual(expect.arrayContaining([22, 46, 70]));
    },
  );

  it('keeps a backup of each true day, although group time counts only the hours of running', async () => {
    const group = await corrected();
    for (let day = 0; day < 5; day++) {
      group.stop(DAY - 2);
      await group.run(2);
    }
    expect(await group.kept()).toEqual(expect.arrayContaining([86, 110, 134, 158, 182, 206]));
  });
});

it.each([YEAR, -YEAR])(
  'a directory stops growing although its clock is wrong by %i hours at the start of every day',
  async (error) => {
    const group = new Group("the node's", { generations: 1, days: 2 });
    for (let day = 0; day < 12; day++) {
      group.clockError = error;
      await group.run(2);
      group.clockError = 0;
      await group.run(4);
      group.stop(DAY - 6);
    }
    const days = new Set((await group.kept()).map((time) => Math.floor(time / DAY)));
    expect([...days].slice(-3)).toEqual([9, 10, 11]);
    expect(days).not.toContain(1);
  },
);

it("keeps backups by calendar time, although the leader's own clock is still wrong", async () => {
  const group = await groupOnDayFour('no');
  group.clockError = YEAR;
  group.offsetHours = YEAR;
  await group.run(DAY + 4);
  expect(await group.kept()).toEqual([70, 84, 94, 112]);
});

it('keeps the last checkpoint of a day, although a later manifest arrives without its packs', async () => {
  const group = new Group('no', { generations: 1, days: 2 });
  await group.run(20);
  const { archive } = group;
  const put = archive.put.bind(archive);
  const delayed = new Map<string, Uint8Array>();
  archive.put = async (key, bytes, ...rest) => {
    if (!key.includes('/manifests/')) return await put(key, bytes, ...rest);
    delayed.set(key, bytes);
    // Another writer deletes the incomplete generation while its manifest is in flight.
    const generation = key.slice(0, key.indexOf('/manifests/'));
    for (const each of archive.objects.keys()) if (each.startsWith(generation)) archive.objects.delete(each);
    throw new SmaltiError('ARCHIVE_FAILED', 'connection lost');
  };
  await expect(group.run(2)).rejects.toThrow('connection lost');
  archive.put = put;
  await group.run(4);
  for (const [key, bytes] of delayed) await put(key, bytes, signal);
  expect(await group.kept()).toEqual([20, 22, 26]);
  await group.run(2);
  expect(await group.kept()).toEqual([20, 28]);
});

describe('a clock that stays a year ahead', () => {
  it.each([
    ['its own', [70, 94, 118]],
    ["the node's", [94, 118]],
  ] as const)('leaves a store with %s clock the backups %j after a day', async (storeClock, kept) => {
    const group = await groupOnDayFour(storeClock);
    group.clockError = YEAR;
    await group.run(DAY + 10);
    expect((await group.kept()).filter((time) => time > 46)).toEqual(kept);
  });

  it('starts no generation at once, which would displace the oldest', async () => {
    const group = new Group('no', { generations: 1, days: 0 });
    group.isBusy = false;
    await group.run(4);
    group.clockError = YEAR;
    await group.run(DAY);
    expect(await group.kept()).toHaveLength(14);
    await group.run(2);
    expect(await group.kept()).toEqual([30]);
  });
});

it.each([
  [1_000, []],
  [250, [10, 20]],
  [150, [10, 20, 30]],
  [50, [10, 20, 30]],
])(
  'a log budget of %i bytes gives up the segments that end at %j, and none after the last checkpoint',
  (minBudgetBytes, expected) => {
    const checkpoints = [5, 20, 30].map((index) => ({ generation: 'g', index, time: START + index }));
    const holdings = {
      generations: [
        {
          generation: 'g',
          checkpoints,
          bytes: 1,
          cold: new Set(),
          packs: new Map([['pack', 1]]),
          storedAt: new Map(),
        },
      ],
      uploaded: checkpoints[2],
      segments: [10, 20, 30, 40].map((last) => ({ first: last - 9, last, bytes: 100 })),
      sizeOf: () => 1,
      minBudgetBytes,
    };
    const clocks = { dates: [START + 40], maxGapMs: DAY * HOUR_MS };
    const { segments } = expiredObjects(holdings as never, { generations: 1, days: 1 }, clocks);
    expect(segments.map(({ last }) => last)).toEqual(expected);
  },
);
