import type { CheckpointArchive } from '@smalti/core';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { archiveSuite, failuresOf, registerCases } from '../src/index.ts';

type Bug = (sound: MemoryArchive) => Partial<CheckpointArchive>;

function suiteWith(bug: Bug) {
  return archiveSuite(async () => {
    let now = Date.UTC(2026, 0);
    const sound = new MemoryArchive({ clock: { wallNow: () => now++ } });
    return { archive: Object.assign(Object.create(sound), bug(sound)), dispose: async () => {} };
  });
}

registerCases(
  { describe, it },
  'an archive in memory',
  suiteWith(() => ({})),
);

it.each<[string, string, Bug]>([
  ['ignores ranges', 'ranges', (sound) => ({ get: (key, _, signal) => sound.get(key, null, signal) })],
  [
    'lists only its first page',
    'pages',
    (sound) => ({
      async *list(prefix, signal) {
        let keys = 0;
        for await (const object of sound.list(prefix, signal)) if (keys++ < 1_000) yield object;
      },
    }),
  ],
  [
    'writes in place',
    'atomic',
    (sound) => ({
      async put(key, bytes, signal) {
        await sound.put(key, bytes.subarray(0, 1), signal);
        await sound.put(key, bytes, signal);
      },
    }),
  ],
  [
    'reports timestamps in seconds',
    'timestamps',
    (sound) => ({
      async *list(prefix, signal) {
        for await (const object of sound.list(prefix, signal))
          yield { ...object, storedAt: (object.storedAt ?? 0) / 1_000 };
      },
    }),
  ],
  [
    'reports the time of the listing as the time of the put',
    'timestamps',
    (sound) => ({
      async *list(prefix, signal) {
        for await (const object of sound.list(prefix, signal))
          yield { ...object, storedAt: sound.clock?.wallNow() ?? 0 };
      },
    }),
  ],
  ['ignores its signal', 'aborts', (sound) => ({ delete: async (key) => void sound.objects.delete(key) })],
])('the suite rejects an archive that %s', async (_, id, bug) => {
  const cases = suiteWith(bug).filter((each) => each.id === `checkpoint-archive/${id}`);
  expect(await failuresOf(cases)).toHaveLength(1);
});

it.each<[string, string, string, Bug]>([
  [
    'lists only two pages',
    'pages',
    'the listing ends after 2000 of 2005 keys',
    (sound) => ({
      async *list(prefix, signal) {
        let keys = 0;
        for await (const object of sound.list(prefix, signal)) if (keys++ < 2_000) yield object;
      },
    }),
  ],
  [
    'deletes by prefix',
    'similar-keys',
    'matches keys by prefix',
    (sound) => ({
      async delete(key) {
        for (const each of sound.objects.keys()) if (each.startsWith(key)) sound.objects.delete(each);
      },
    }),
  ],
  [
    'lists with LIKE, in which _ is a wildcard',
    'similar-keys',
    'as a pattern',
    (sound) => ({
      async *list(prefix, signal) {
        for await (const object of sound.list('', signal))
          if (new RegExp(`^${prefix.replaceAll('_', '.')}`).test(object.key)) yield object;
      },
    }),
  ],
  [
    'cuts objects off at 5 MiB',
    'large-objects',
    'cannot hold objects of 8388608 bytes',
    (sound) => ({ put: (key, bytes, signal) => sound.put(key, bytes.subarray(0, 5 * 2 ** 20), signal) }),
  ],
])('the suite names the cause in an archive that %s', async (_, id, cause, bug) => {
  const [failed] = await failuresOf(suiteWith(bug).filter((each) => each.id.endsWith(`/${id}`)));
  expect(String(failed?.error)).toContain(cause);
});

it('the suite rejects an archive that works during an outage', async () => {
  const cases = archiveSuite(async () => ({
    archive: new MemoryArchive(),
    interrupt: async () => {},
    dispose: async () => {},
  }));
  expect(await failuresOf(cases)).toMatchObject([{ id: 'checkpoint-archive/reports-failure' }]);
});
