import { existsSync, mkdtempSync, readdirSync, readlinkSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SnapshotStore, StoreCallback } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodeHasher, nodePlatform, openDisk } from '@smalti/platform-node';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openChunks } from '../src/index.ts';
import { checkpoint, OWNER } from './world.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-chunks-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function open(): Promise<SnapshotStore> {
  return openChunks({
    ...nodePlatform(),
    disk: await openDisk(folder),
    owner: OWNER,
    options: { packBytes: 65_536 },
  });
}

function awaitCallback<T = void>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}

it('keeps checkpoints on a real disk', async () => {
  let store = await open();
  await expect(open()).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
  const all = [checkpoint(1, 1500), checkpoint(2, 1500)];
  const lease = store.lease(null, Number.POSITIVE_INFINITY);
  for (const { manifest, chunks } of all) {
    const puts = [...chunks].map((chunk) => awaitCallback((done) => store.put(new Map([chunk]), done)));
    await Promise.all(puts);
    await awaitCallback((done) => store.commit(manifest, done));
  }
  lease.release();
  await awaitCallback((done) => store.close(done));
  store = await open();
  expect(store.manifests()).toEqual(all.map(({ manifest }) => manifest));
  for (const { chunks } of all) {
    for (const [name, bytes] of chunks) {
      const got = await awaitCallback<Uint8Array | null>((done) => store.get(name, done));
      expect(got !== null && Buffer.from(got).equals(bytes)).toBe(true);
    }
  }
  await awaitCallback((done) => store.close(done));
  expect(readdirSync(folder).filter((name) => name.startsWith('pack-')).length).toBe(2);
});

function countPackDescriptors(): number {
  const prefix = join(realpathSync(folder), 'pack-');
  const links = readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`);
  return links.filter((link) => existsSync(link) && readlinkSync(link).startsWith(prefix)).length;
}

it.runIf(process.platform === 'linux')('keeps at most 130 descriptors for 160 packs', async () => {
  const chunks = Array.from({ length: 160 }, (_, i) => new Uint8Array(65_536).fill(i));
  const named = chunks.map((bytes) => [nameOfChunk(bytes, nodeHasher), bytes] as const);
  for (const isNew of [true, false]) {
    const store = await open();
    if (isNew) for (const chunk of named) await awaitCallback((done) => store.put(new Map([chunk]), done));
    expect(countPackDescriptors()).toBeLessThanOrEqual(130);
    const reads = named.map(([name]) => awaitCallback<Uint8Array | null>((done) => store.get(name, done)));
    const found = [...named.map(([name]) => store.getNow?.(name)), ...(await Promise.all(reads))];
    expect(found.map((bytes) => bytes?.[0])).toEqual([...chunks.keys(), ...chunks.keys()]);
    expect(countPackDescriptors()).toBeLessThanOrEqual(130);
    await awaitCallback((done) => store.close(done));
    expect(countPackDescriptors()).toBe(0);
  }
});
