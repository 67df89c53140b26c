/** The bugs that authors write into a medium, and the words with which the suite must name each. */

import { join } from 'node:path';
import { simulatedSnapshotStore, snapshotStoreSuite } from '@smalti/compliance';
import { DiskError } from '@smalti/core';
import { type CheckpointMedium, snapshotStoreOver } from '@smalti/core/storage';
import { it } from 'vitest';
import { CHECKPOINT_TEMPLATE, type Edit, expectFailure, plant, STORE_OPTIONS } from './planted-plugins.ts';

type Medium = Required<CheckpointMedium>;
type Bug = (sound: Medium) => Partial<Medium>;

async function casesWith(bug: Bug, ...edits: Edit[]) {
  const { openMedium } = await import(join(plant(CHECKPOINT_TEMPLATE, edits), 'medium.ts'));
  const plugin = { name: 'planted', version: '1.0.0' };
  const factory = simulatedSnapshotStore({
    async open(ports) {
      const sound: Medium = await openMedium(ports);
      return await snapshotStoreOver({ ...sound, ...bug(sound) }, { ...ports, plugin });
    },
  });
  return snapshotStoreSuite(factory, STORE_OPTIONS);
}

/** Returns a bug that changes or refuses each batch before it is written. */
function batches(change: (values: [string, Uint8Array][]) => [string, Uint8Array][]): Bug {
  return (sound) => ({
    writeMany: async (values, onProgress) => sound.writeMany(new Map(change([...values])), onProgress),
  });
}

function refuse(): never {
  throw new Error('the request is too large');
}

const removingAll =
  (matches: (stored: string, key: string) => boolean): Bug =>
  (sound) => ({
    remove: async (keys) =>
      sound.remove((await sound.keys()).filter((stored) => keys.some((key) => matches(stored, key)))),
  });

it.for<[name: string, id: string, message: string, bug: Bug]>([
  [
    'lists only its first 1,000 keys',
    'reopen-many-chunks',
    'follow each page of a listing',
    (sound) => ({ keys: async () => (await sound.keys()).toSorted().slice(0, 1000) }),
  ],
  [
    'loses one key at each border of a page',
    'reopen-many-chunks',
    'follow each page of a listing',
    (sound) => ({ keys: async () => (await sound.keys()).filter((_, i) => i % 1000 !== 999) }),
  ],
  [
    'removes by prefix',
    'similar-indices',
    'match each key exactly',
    removingAll((stored, key) => stored.startsWith(key)),
  ],
  [
    'removes the range up to a key',
    'similar-indices',
    'match each key exactly',
    removingAll((stored, key) => stored[0] === key[0] && stored <= key),
  ],
  [
    'refuses to remove 1,000 keys',
    'many-chunks',
    'remove every key of a call',
    (sound) => ({ remove: async (keys) => (keys.length < 1000 ? sound.remove(keys) : refuse()) }),
  ],
  [
    'removes only the first 1,000 keys of a call',
    'reopen-many-chunks',
    'removes only 1000 chunks at once',
    (sound) => ({ remove: (keys) => sound.remove(keys.slice(0, 1000)) }),
  ],
  ['removes nothing', 'drop-frees', 'never frees a chunk', () => ({ remove: async () => {} })],
  [
    'refuses a batch of more than 2,100 values',
    'many-chunks',
    'write a whole batch',
    batches((values) => (values.length > 2100 ? refuse() : values)),
  ],
  [
    'drops the tail of a batch',
    'many-chunks',
    'write a whole batch',
    batches((values) => values.slice(0, 500)),
  ],
  [
    'refuses a batch of more than 10 MB',
    'large-put',
    'write a whole batch',
    batches((values) => (values.reduce((sum, [, { length }]) => sum + length, 0) > 1e7 ? refuse() : values)),
  ],
  [
    'cuts a value off at 64 KiB',
    'large-put',
    'cannot hold a chunk of',
    batches((values) => values.map(([key, bytes]) => [key, bytes.subarray(0, 65_535)])),
  ],
  [
    'stores values as text',
    'put-get',
    'keep each value as binary data',
    batches((values) => values.map(([key, bytes]) => [key, Buffer.from(Buffer.from(bytes).toString())])),
  ],
  [
    'stores the whole buffer behind a view',
    'put-reused',
    'all of the buffer behind a view',
    batches((values) => values.map(([key, bytes]) => [key, new Uint8Array(bytes.buffer)])),
  ],
  [
    "caches the caller's buffers",
    'put-reused',
    "keeps the caller's buffer",
    (sound) => {
      const cache = new Map<string, Uint8Array>();
      return {
        writeMany(values, onProgress) {
          for (const [key, bytes] of values) cache.set(key, bytes);
          return sound.writeMany(values, onProgress);
        },
        read: async (key) => cache.get(key)?.slice() ?? sound.read(key),
      };
    },
  ],
  [
    'reads into one buffer',
    'get-stable',
    'reuses the buffer of a read',
    (sound) => {
      const buffer = new Uint8Array(1 << 20);
      return {
        async read(key) {
          const bytes = await sound.read(key);
          buffer.set(bytes);
          return buffer.subarray(0, bytes.length);
        },
      };
    },
  ],
  [
    'replaces a value by removing it first',
    'atomic-commit',
    'not replaced atomically',
    (sound) => ({
      async write(key, bytes) {
        if ((await sound.keys()).includes(key)) await sound.remove([key]);
        await sound.write(key, bytes);
      },
    }),
  ],
  [
    'writes the values of a batch in two parts',
    'atomic-put',
    'not atomic for each chunk',
    (sound) => ({
      async writeMany(values, onProgress) {
        await batches((all) => all.map(([key, bytes]) => [key, bytes.subarray(0, 10)]))(sound).writeMany?.(
          values,
          onProgress,
        );
        await sound.writeMany(values, onProgress);
      },
    }),
  ],
  [
    'swallows the errors of a batch',
    'write-errors',
    'swallows write errors',
    (sound) => ({ writeMany: (...given) => sound.writeMany(...given).catch(() => {}) }),
  ],
  [
    'reports a full disk as any other error',
    'full',
    'must undo the write and fail with STORAGE_FULL',
    (sound) => ({
      writeMany: (...given) =>
        sound.writeMany(...given).catch(({ message }) => Promise.reject(new DiskError('io', '', message))),
    }),
  ],
])('the suite names the cause in a medium that %s', async ([, id, message, bug]) =>
  expectFailure(await casesWith(bug), id, message),
);

it.for<[name: string, id: string, message: string, correct: string, wrong: string]>([
  [
    'does not sync the values of a batch',
    'syncs-commit',
    'without a sync',
    'file.writeAndSync(',
    "file[values.size > 1 ? 'writeAt' : 'writeAndSync'](",
  ],
  [
    'does not sync its directory after a write',
    'syncs-agreement',
    'without a sync',
    '.catch(fatal);\n    await syncDirectory();',
    '.catch(fatal);',
  ],
  [
    'does not sync a removal',
    'syncs-drop',
    'without a sync',
    'await unlink(key);\n      await syncDirectory();',
    'await unlink(key);',
  ],
  ['takes no lock', 'lock', 'does not lock its data', "disk.lock('lock', done)", "disk.list('', done)"],
])('the suite names the cause in a medium that %s', async ([, id, message, correct, wrong]) =>
  expectFailure(await casesWith(() => ({}), ['medium.ts', correct, wrong]), id, message),
);
