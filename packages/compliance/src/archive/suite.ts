import { type CheckpointArchive, compareBytes } from '@smalti/core';
import { checkDescriptor } from '@smalti/core-internal';
import { bindCase } from '../suite/bind-case.ts';
import { blame, check, failsWith, same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { SuiteCase } from '../suite/suite-case.ts';

/** An empty archive, and control over the storage behind it. */
export interface ArchiveHarness {
  /** The archive under test. */
  readonly archive: CheckpointArchive;
  /**
   * The number of keys in one page of a listing. The suite stores more keys than fit in two pages. Default:
   * 1,000.
   */
  readonly pageKeys?: number;
  /** Makes the storage unavailable for the rest of the case. Omit it if the storage cannot fail. */
  interrupt?(): Promise<void>;
  /** Frees the resources of the harness when its case has ended. */
  dispose(): Promise<void>;
}

const { signal } = new AbortController();
const LARGEST_OBJECT_BYTES = 8 * 1024 * 1024;
/** A timestamp outside these bounds (the years 1973 to 5138) has another unit than milliseconds. */
const MIN_TIMESTAMP_MS = 1e11;
const MAX_TIMESTAMP_MS = 1e14;

function sampleBytes(length: number, seed = 0): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = (i + seed) % 251;
  return bytes;
}

function checkBytes(actual: Uint8Array | null, expected: Uint8Array, what: string): void {
  same(actual?.length, expected.length, `the length of ${what}`);
  check(actual !== null && compareBytes(actual, expected) === 0, `${what} has the wrong content`);
}

/** Returns a listing as `key=size` strings. */
async function listObjects(archive: CheckpointArchive, prefix: string, given = signal): Promise<string[]> {
  const objects: string[] = [];
  for await (const { key, bytes } of archive.list(prefix, given)) objects.push(`${key}=${bytes}`);
  return objects;
}

/** Returns a description and a sample call for each method of the archive. */
function sampleCalls(archive: CheckpointArchive, given: AbortSignal): [string, () => Promise<unknown>][] {
  return [
    ['a get', () => archive.get('a/b', null, given)],
    ['a listing', () => listObjects(archive, 'a/', given)],
    ['a put', () => archive.put('a/c', sampleBytes(1), given)],
    ['a delete', () => archive.delete('a/b', given)],
  ];
}

const CASES: readonly (readonly [string, string, (harness: ArchiveHarness) => Promise<void>])[] = [
  [
    'descriptor',
    'declares the checkpoint-archive contract and a location',
    async ({ archive }) => {
      checkDescriptor(archive.descriptor, 'checkpoint-archive');
      check(typeof archive.location === 'string' && archive.location !== '', 'the archive has no location');
    },
  ],
  [
    'round-trip',
    'returns the bytes that were put, also from a view into a larger buffer',
    async ({ archive }) => {
      const key = `a/b-c/${'d_'.repeat(90)}`;
      const bytes = sampleBytes(1_000).subarray(100, 400);
      await archive.put(key, bytes, signal);
      (await archive.get(key, null, signal))?.fill(0);
      checkBytes(await archive.get(key, null, signal), sampleBytes(300, 100), 'the object');
    },
  ],
  [
    'replaces',
    'replaces an object, so that a corrupt one can be repaired',
    async ({ archive }) => {
      await archive.put('a/b', sampleBytes(20), signal);
      await archive.put('a/b', sampleBytes(10, 1), signal);
      checkBytes(await archive.get('a/b', null, signal), sampleBytes(10, 1), 'the replaced object');
    },
  ],
  [
    'ranges',
    'reads ranges, and cuts them off at the end of the object',
    async ({ archive }) => {
      const bytes = sampleBytes(1_000);
      await archive.put('a/b', bytes, signal);
      for (const [offset, length] of [
        [0, 1],
        [7, 500],
        [999, 1],
        [0, 5_000],
        [900, 200],
        [1_000, 1],
      ] as const) {
        const read = await archive.get('a/b', { offset, length }, signal);
        checkBytes(
          read,
          bytes.subarray(offset, offset + length),
          `the range of ${length} bytes at ${offset}`,
        );
      }
    },
  ],
  [
    'absent',
    'returns null for a missing key, and deletes idempotently',
    async ({ archive }) => {
      same(await listObjects(archive, ''), [], 'the listing of an empty archive');
      await archive.put('a/b', sampleBytes(1), signal);
      await archive.put('a/c', sampleBytes(2), signal);
      for (const key of ['a/b', 'a/b', 'x/y']) await archive.delete(key, signal);
      same(await archive.get('a/b', null, signal), null, 'a deleted object');
      same(await archive.get('x/y', { offset: 0, length: 1 }, signal), null, 'a range of a missing object');
      same(await listObjects(archive, ''), ['a/c=2'], 'the listing after a delete');
    },
  ],
  [
    'prefixes',
    'lists the keys with a prefix in ascending order, with their sizes, right after the put',
    async ({ archive }) => {
      for (const [i, key] of ['b/x', 'ab/x', 'a/y/z', 'a/x'].entries()) {
        await archive.put(key, sampleBytes(i + 1), signal);
        same(await listObjects(archive, key), [`${key}=${i + 1}`], `the listing of ${key}`);
      }
      same(await listObjects(archive, 'a/'), ['a/x=4', 'a/y/z=3'], 'the listing of a/');
      same(await listObjects(archive, 'a'), ['a/x=4', 'a/y/z=3', 'ab/x=2'], 'the listing of a');
      same(await listObjects(archive, 'c/'), [], 'the listing of an unused prefix');
    },
  ],
  [
    'timestamps',
    'reports the time of each put in milliseconds, or reports no times',
    async ({ archive }) => {
      const timestamps = async (): Promise<number[]> => {
        const times: number[] = [];
        for await (const { storedAt } of archive.list('a/', signal))
          if (storedAt !== undefined) times.push(storedAt);
        return times;
      };
      await archive.put('a/b', sampleBytes(1), signal);
      const [first] = await timestamps();
      await archive.get('a/b', null, signal);
      await archive.put('a/c', sampleBytes(1), signal);
      const times = await timestamps();
      same(times.length, first === undefined ? 0 : 2, 'the number of objects with storedAt');
      same(times[0], first, 'storedAt of an object that was only read');
      for (const time of times) {
        const isPlausible = time > MIN_TIMESTAMP_MS && time < MAX_TIMESTAMP_MS;
        check(isPlausible, `storedAt is ${time}, but must be in milliseconds since 1970`);
        check(time >= (first ?? 0), 'a later put has an earlier storedAt');
      }
    },
  ],
  [
    'pages',
    'lists all pages',
    async ({ archive, pageKeys = 1_000 }) => {
      const keys = Array.from({ length: 2 * pageKeys + 5 }, (_, i) => `a/${String(i).padStart(6, '0')}`);
      for (let at = 0; at < keys.length; at += 16) {
        await Promise.all(keys.slice(at, at + 16).map((key) => archive.put(key, sampleBytes(1), signal)));
      }
      const listed = await listObjects(archive, 'a/');
      check(
        listed.length >= keys.length,
        `the listing ends after ${listed.length} of ${keys.length} keys: follow each page to the end of the listing`,
      );
      check(
        listed.every((object, i) => object === `${keys[i]}=1`),
        'the listed keys are repeated or out of order',
      );
    },
  ],
  [
    'similar-keys',
    'reads and deletes only the given key, although other keys are similar',
    async ({ archive }) => {
      const keys = ['a/log-9', 'a/log-92', 'a/log-9_', 'a/log_9', 'a/logs9'];
      for (const [i, key] of keys.entries()) await archive.put(key, sampleBytes(i + 1), signal);
      await archive.delete('a/log-9', signal);
      await blame('the archive matches keys by prefix or as a pattern: match each key exactly', async () => {
        same(await archive.get('a/log-9', null, signal), null, 'the deleted object a/log-9');
        for (const [i, key] of keys.entries())
          if (i > 0)
            checkBytes(await archive.get(key, null, signal), sampleBytes(i + 1), `the object ${key}`);
        same(await listObjects(archive, 'a/log_'), ['a/log_9=4'], 'the listing of a/log_');
      });
    },
  ],
  [
    'large-objects',
    'stores four objects of 8 MiB at once, and reads ranges from their ends',
    async ({ archive }) => {
      const bytes = sampleBytes(LARGEST_OBJECT_BYTES + 4);
      const objects = [0, 1, 2, 3].map(
        (i) => [`a/${i}`, bytes.subarray(i, i + LARGEST_OBJECT_BYTES)] as const,
      );
      await blame(
        `the archive cannot hold objects of ${LARGEST_OBJECT_BYTES} bytes: split them if your storage limits their size`,
        async () => {
          await Promise.all(objects.map(([key, object]) => archive.put(key, object, signal)));
          for (const [key, object] of objects) {
            checkBytes(await archive.get(key, null, signal), object, `the object ${key}`);
            const range = { offset: object.length - 100_000, length: 100_000 };
            checkBytes(
              await archive.get(key, range, signal),
              object.subarray(range.offset),
              `the end of ${key}`,
            );
          }
        },
      );
    },
  ],
  [
    'atomic',
    'never shows a part of an object, also while two puts of its key overlap',
    async ({ archive }) => {
      const bytes = sampleBytes(LARGEST_OBJECT_BYTES);
      let isWriting = true;
      const puts = Promise.all([1, 2].map(() => archive.put('a/b', bytes, signal))).finally(() => {
        isWriting = false;
      });
      const watch = async (): Promise<void> => {
        for (let reads = 0; isWriting && reads < 1_000; reads++) {
          const read = await archive.get('a/b', null, signal);
          if (read !== null) checkBytes(read, bytes, 'an object that is being written');
        }
      };
      await Promise.all([puts, watch()]);
      checkBytes(await archive.get('a/b', null, signal), bytes, 'the object');
    },
  ],
  [
    'aborts',
    'rejects an aborted call, and changes nothing',
    async ({ archive }) => {
      await archive.put('a/b', sampleBytes(1), signal);
      for (const [what, call] of sampleCalls(archive, AbortSignal.abort())) {
        const [result] = await Promise.allSettled([call()]);
        check(result.status === 'rejected', `${what} with an aborted signal should reject, and resolved`);
      }
      same(await listObjects(archive, ''), ['a/b=1'], 'the listing after aborted calls');
    },
  ],
  [
    'reports-failure',
    'fails with ARCHIVE_FAILED while its storage is unavailable, instead of appearing empty',
    async (harness) => {
      if (harness.interrupt === undefined) skip('the harness has no interrupt');
      await harness.archive.put('a/b', sampleBytes(1), signal);
      await harness.interrupt();
      for (const [what, call] of sampleCalls(harness.archive, signal)) {
        await failsWith(call(), 'ARCHIVE_FAILED', `${what} in unavailable storage`);
      }
    },
  ],
];

/** Returns the suite for checkpoint archives. Each case creates its own harness. */
export function archiveSuite(create: () => Promise<ArchiveHarness>): readonly SuiteCase[] {
  return CASES.map(([id, title, run]) =>
    bindCase({ name: 'checkpoint-archive' }, { id, title }, async () => {
      const harness = await create();
      await run(harness).finally(() => harness.dispose());
    }),
  );
}
