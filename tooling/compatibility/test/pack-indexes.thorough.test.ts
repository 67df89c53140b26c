import { mkdirSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type SnapshotStore, silentLogger, toGroupId, toIncarnation, toPeerId } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodeHasher, nodePlatform, openDisk } from '@smalti/platform-node';
import { openChunks } from '@smalti/storage-chunks';
import { expect, it, vi } from 'vitest';
import { LAST_RELEASE, scratchFolder } from '../src/released.ts';
import { unpackPackages } from '../src/released-packages.ts';

const today = { nodePlatform, openDisk, openChunks };
const owner = {
  node: toPeerId('n1'),
  incarnation: toIncarnation('0f'.repeat(16)),
  group: toGroupId('a1'.repeat(32)),
};

/** Returns nine chunks, which fill two packs and begin a third. */
function chunksFrom(first: number) {
  const all = Array.from({ length: 9 }, (_, i) => new Uint8Array(16 * 1024).fill(first + i));
  return new Map(all.map((bytes) => [nameOfChunk(bytes, nodeHasher), bytes]));
}
const [A, B, C] = [chunksFrom(0), chunksFrom(10), chunksFrom(20)];

const put = (store: SnapshotStore, chunks: typeof A) => promisify(store.put.bind(store))(chunks);

async function expectReadable(store: SnapshotStore, chunks: typeof A): Promise<void> {
  for (const [name, bytes] of chunks) {
    const read = await promisify(store.get.bind(store))(name);
    expect(Buffer.compare(read ?? Buffer.of(), bytes), name).toBe(0);
  }
}

it(`${LAST_RELEASE.version} uses a directory with index files, and they mislead no later start`, async () => {
  using scratch = scratchFolder();
  unpackPackages(LAST_RELEASE, join(scratch.path, 'node_modules'));
  const load = createRequire(join(scratch.path, 'program.js'));
  const old: typeof today = { ...load('@smalti/platform-node'), ...load('@smalti/storage-chunks') };
  const folder = join(scratch.path, 'checkpoints');
  mkdirSync(folder);
  const files = (kind: string) => readdirSync(folder).filter((name) => name.startsWith(kind));
  async function run(code: typeof today, work: (store: SnapshotStore) => Promise<unknown>, graceMs = 60_000) {
    const options = { packBytes: 64 * 1024, batchBytes: 32 * 1024, collectAfterMs: 10, graceMs };
    const platform = code.nodePlatform({ logger: silentLogger });
    const store = await code.openChunks({ ...platform, disk: await code.openDisk(folder), owner, options });
    try {
      await work(store);
    } finally {
      await promisify(store.close.bind(store))();
    }
  }

  await run(today, (store) => put(store, A));
  expect(files('index')).toEqual(['index-0000000001', 'index-0000000002']);
  await run(old, async (store) => {
    await expectReadable(store, A);
    await put(store, B);
  });
  await run(today, (store) => expectReadable(store, new Map([...A, ...B])));

  // The release collects all packs, and then reuses their numbers beside the outdated index files.
  await run(old, () => vi.waitFor(() => expect(files('pack')).toEqual([]), 20_000), 0);
  await run(old, (store) => put(store, C));
  expect(readdirSync(folder)).toEqual(expect.arrayContaining(['pack-0000000001', 'index-0000000001']));
  await run(today, async (store) => {
    expect([...A.keys(), ...B.keys()].filter((name) => store.has(name))).toEqual([]);
    await expectReadable(store, C);
  });
});
