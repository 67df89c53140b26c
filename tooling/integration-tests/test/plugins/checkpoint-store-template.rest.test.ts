/** `checkpoint-files.json` has the files that the store of release 0.8.0's template wrote. Never edit it. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type SnapshotStore, type StoreCallback, silentLogger } from '@smalti/core';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { openSmalti } from 'smalti';
import { expect, it, onTestFinished } from 'vitest';
import type { StoreOptions } from './hand-written-store/index.ts';
import { CHECKPOINT_TEMPLATE, plant } from './planted-plugins.ts';

type OpenStore = (options: StoreOptions) => Promise<SnapshotStore>;

const template: OpenStore = async (options) =>
  (await import(join(plant(CHECKPOINT_TEMPLATE, []), 'index.ts'))).openStore(options);

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-template-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function readValues(folder: string): Record<string, string> {
  const names = readdirSync(folder).filter((name) => /^(chunk|manifest)-/.test(name));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), 'base64')]));
}

function call(submit: (done: StoreCallback) => void): Promise<void> {
  return new Promise((resolve, reject) => submit((error) => (error === null ? resolve() : reject(error))));
}

/** Starts a node, adds 30 to its counter with three checkpoints, and returns the counter. */
async function work(data: string, checkpointStore: OpenStore): Promise<number | undefined> {
  const options = { data, logger: silentLogger, checkpoints: { keepBytes: 0 }, plugins: { checkpointStore } };
  await using smalti = await openSmalti(options);
  for (let round = 0; round < 3; round++) {
    await smalti.map('hits').increment('home', 10);
    await smalti.group.checkpoints.take();
  }
  return await smalti.map<number>('hits').get('home');
}

it('the template opens the recorded files, and writes the same bytes', async () => {
  const values: Record<string, string> = JSON.parse(
    readFileSync(join(import.meta.dirname, 'checkpoint-files.json'), 'utf8'),
  );
  const folder = createFolder();
  for (const [name, value] of Object.entries(values)) writeFileSync(join(folder, name), value, 'base64');
  const store = await template({ ...nodePlatform(), disk: await openDisk(folder) });
  expect(store.manifests()).toMatchObject([{ agreed: true }, { agreed: true }]);
  // A commit fails unless its checkpoint is complete.
  for (const manifest of store.manifests()) await call((done) => store.commit(manifest, done));
  await call((done) => store.close(done));
  expect(readValues(folder)).toEqual(values);
});

it('a node refuses the checkpoints of an earlier cluster at its first start, and keeps them', async () => {
  const [data, database, other] = [createFolder(), createFolder(), createFolder()];
  const storeIn =
    (folder: string): OpenStore =>
    async (options) =>
      template({ ...options, disk: await openDisk(folder) });
  await work(data, storeIn(database));
  rmSync(data, { recursive: true });
  const before = readValues(database);
  await expect(work(data, storeIn(database))).rejects.toMatchObject({
    code: 'STORAGE_FOREIGN',
    message: expect.stringContaining('configure another, empty checkpoint store, and keep this one'),
  });
  expect(readValues(database)).toEqual(before);
  expect([await work(data, storeIn(other)), await work(data, storeIn(other))]).toEqual([30, 60]);
});
