/**
 * The folder `store-of-0.8.0` has the store that release 0.8.0 generated, and in `values.json` the files that
 * it wrote for a node of that release. Never edit them.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type SnapshotStore, type StoreCallback, silentLogger } from '@smalti/core';
import { snapshotStoreOver } from '@smalti/core/storage';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { openSmalti } from 'smalti';
import { expect, it, onTestFinished } from 'vitest';
import { CHECKPOINT_TEMPLATE, plant } from './planted-plugins.ts';
import { openStore as openOldStore, type StoreOptions } from './store-of-0.8.0/index.ts';
import { openMedium as openOldMedium } from './store-of-0.8.0/medium.ts';

type OpenStore = (options: StoreOptions) => Promise<SnapshotStore>;

const plugin = { name: 'chunk-files', version: '0.1.0' };
const overOldMedium: OpenStore = async (options) =>
  snapshotStoreOver(await openOldMedium(options), { ...options, plugin });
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

it.for([
  ['the medium of 0.8.0', overOldMedium],
  ['the template', template],
] as const)('%s opens what a store of 0.8.0 wrote, and writes the same bytes', async ([, open]) => {
  const values: Record<string, string> = JSON.parse(
    readFileSync(join(import.meta.dirname, 'store-of-0.8.0/values.json'), 'utf8'),
  );
  const folder = createFolder();
  for (const [name, value] of Object.entries(values)) writeFileSync(join(folder, name), value, 'base64');
  const store = await open({ ...nodePlatform(), disk: await openDisk(folder) });
  expect(store.manifests()).toMatchObject([{ agreed: true }, { agreed: true }]);
  // A commit fails unless its checkpoint is complete.
  for (const manifest of store.manifests()) await call((done) => store.commit(manifest, done));
  await call((done) => store.close(done));
  expect(readValues(folder)).toEqual(values);
});

it('a node keeps its data from the store of 0.8.0 to the template, and back', async () => {
  const data = createFolder();
  for (const [i, open] of [openOldStore, overOldMedium, template, openOldStore].entries())
    expect(await work(data, open)).toBe(30 * (i + 1));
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
