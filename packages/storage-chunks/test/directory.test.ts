import {
  type ChunkName,
  type Clock,
  type DiskFile,
  type SmaltiError,
  toGroupId,
  toPeerId,
} from '@smalti/core';
import { encodeText } from '@smalti/core/steps';
import { nodeHasher } from '@smalti/platform-node';
import { describe, expect, it } from 'vitest';
import { type ChunksOptions, chunkFiles, findChunksOwner, openChunks } from '../src/index.ts';
import { checkpoint, OWNER, SMALL, World } from './world.ts';

function refusal(work: () => unknown): SmaltiError {
  try {
    work();
  } catch (error) {
    return error as SmaltiError;
  }
  throw new Error('it was not refused');
}

/** Creates a file with checksummed lines, as another program would. */
function writeLines({ sim, node }: World, path: string, lines: readonly string[]): void {
  const file = sim.call<DiskFile>((done) => node.disk.open(path, 'create', done));
  sim.call<void>((done) => file.writeAndSync(0, encodeText(lines, nodeHasher), done));
}

describe('a directory', () => {
  it('has only files that chunkFiles recognizes', () => {
    const world = new World();
    const store = world.open();
    // This fills a pack, which then gets an index file.
    world.keep(store, checkpoint(1, 1_000));
    world.collect();
    const names = world.node.disk.paths().filter((name) => name !== 'lock');
    const kinds = (of: readonly string[]) => new Set(of.map((name) => name.split('-')[0]));
    expect(kinds(names)).toEqual(new Set(['identity', 'index', 'manifest', 'pack']));
    expect([...names, 'notes.txt', 'pack-1'].filter(chunkFiles.includes)).toEqual(names);
    expect(kinds(names.filter(chunkFiles.holdsData))).toEqual(new Set(['manifest', 'pack']));
  });

  it('of another owner is refused, naming both owners, and is left unchanged', () => {
    const world = new World();
    world.call((done) => world.open().close(done));
    const before = world.node.disk.paths().map((path) => [path, world.node.disk.contents(path)]);
    const error = refusal(() => world.open(SMALL, { owner: { ...OWNER, node: toPeerId('n2') } }));
    expect(error.code).toBe('STORAGE_FOREIGN');
    expect(error.message).toMatch(/node n1.*node n2/);
    const owner = { ...OWNER, group: toGroupId('b2'.repeat(32)) };
    expect(refusal(() => world.open(SMALL, { owner })).code).toBe('STORAGE_FOREIGN');
    expect(world.node.disk.paths().map((path) => [path, world.node.disk.contents(path)])).toEqual(before);
    world.open();
  });

  it('with unrelated files in it is refused', () => {
    const world = new World();
    const { disk } = world.node.ports;
    world.call((done) => disk.open('photo.jpg', 'create', (error) => done(error as never, undefined)));
    expect(refusal(() => world.open())).toMatchObject({
      code: 'STORAGE_FOREIGN',
      message: expect.stringMatching(/photo\.jpg/),
    });
    expect(world.node.disk.paths()).toEqual(['photo.jpg']);
  });

  it('can be opened by only one store at a time', () => {
    const world = new World();
    const store = world.open();
    expect(refusal(() => world.open()).code).toBe('STORAGE_LOCKED');
    world.call((done) => store.close(done));
    world.open();
  });

  it('reports its owner without being opened', async () => {
    const world = new World();
    const owner = async () => {
      const found = findChunksOwner(world.node.ports);
      world.sim.runSync(world.sim.now + 1_000);
      return await found;
    };
    expect(await owner()).toBeNull();
    world.open();
    expect(await owner()).toEqual(OWNER);
    world.node.disk.corrupt('identity', 20);
    await expect(owner()).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
  });

  it('whose identity is damaged is refused, with the text that repairs it', () => {
    const world = new World();
    world.call((done) => world.open().close(done));
    const text = new TextDecoder().decode(world.node.disk.contents('identity') as Uint8Array);
    world.node.disk.corrupt('identity', 20);
    expect(refusal(() => world.open())).toMatchObject({
      code: 'STORAGE_CORRUPT',
      message: expect.stringContaining(`printf ${JSON.stringify(text)}`),
    });
  });

  it.each([
    ['smalti chunks 2', 'STORAGE_VERSION', 'STORAGE_VERSION'],
    ['smalti chunks 1', 'STORAGE_FOREIGN', 'STORAGE_CORRUPT'],
  ])('whose identity is "%s" without an owner is refused', async (format, ofOpening, code) => {
    const world = new World();
    writeLines(world, 'identity', [format, 'node']);
    expect(refusal(() => world.open()).code).toBe(ofOpening);
    await expect(world.sim.complete(findChunksOwner(world.node.ports))).rejects.toMatchObject({ code });
    expect(world.node.disk.paths()).toEqual(['identity']);
  });

  it('with checkpoints but no identity file is refused as corrupt', () => {
    const world = new World();
    const store = world.open();
    world.keep(store, checkpoint(1));
    world.call((done) => store.close(done));
    world.node.disk.remove('identity');
    const before = world.node.disk.paths();
    const error = refusal(() => world.open());
    expect(error.code).toBe('STORAGE_CORRUPT');
    expect(error.message).toMatch(/identity: .* is missing\. Keep the checkpoints/);
    expect(world.node.disk.paths()).toEqual(before);
  });

  it('is not opened with invalid options', () => {
    const wrong: ChunksOptions[] = [
      { packBytes: 1 },
      { batchBytes: 1e9 },
      { collectAfterMs: -1 },
      { graceMs: 86_400_001 },
      { collectBytesPerSecond: 0.5 },
    ];
    for (const options of wrong) expect(refusal(() => new World().open(options)).code).toBe('BAD_OPTION');
  });

  it.each([
    { kind: 'list' },
    { kind: 'lock' },
    { kind: 'open', path: 'identity' },
    { kind: 'read', path: 'manifest-0000000000000001' },
  ] as const)('is refused if access is denied, which is not treated as damage: %o', (fault) => {
    const world = new World();
    const store = world.open();
    world.keep(store, checkpoint(1));
    world.call((done) => store.close(done));
    world.node.disk.fail({ ...fault, code: 'denied' });
    expect(refusal(() => world.open())).toMatchObject({
      code: 'STORAGE_ACCESS',
      message: expect.stringContaining('denied'),
    });
    expect(world.open().manifests()).toEqual([checkpoint(1).manifest]);
  });

  it('is refused on a full disk, and opens once there is space', () => {
    const world = new World();
    world.node.disk.capacity = 0;
    expect(refusal(() => world.open())).toMatchObject({ code: 'STORAGE_FULL', retryable: true });
    world.node.disk.capacity = Number.POSITIVE_INFINITY;
    const store = world.open();
    world.keep(store, checkpoint(1));
    expect(world.missing(store, checkpoint(1))).toEqual([]);
  });
});

describe('corruption', () => {
  it('of any sector of a pack loses only the chunks in it', () => {
    const kept = checkpoint(1, 100);
    const lost = new Set<string>();
    const pristine = new World();
    const first = pristine.open();
    pristine.keep(first, kept);
    pristine.call((done) => first.close(done));
    const length = pristine.node.disk.contents('pack-0000000001').findLastIndex((byte) => byte !== 0);
    for (let at = 100; at < length; at += 512) {
      const world = new World();
      const before = world.open();
      world.keep(before, kept);
      world.call((done) => before.close(done));
      world.node.disk.corrupt('pack-0000000001', at, 0xff);
      const store = world.open();
      expect(store.manifests()).toEqual([kept.manifest]);
      const missing = world.missing(store, kept);
      // The damaged byte is in one chunk, or in the header of a batch of several chunks.
      expect(missing.length).toBeLessThan(kept.chunks.size / 2);
      for (const name of missing) lost.add(name);
      for (const name of missing) expect(store.has(name)).toBe(false);
      world.keep(store, kept);
      expect(world.missing(store, kept)).toEqual([]);
    }
    expect(lost.size).toBeGreaterThan(kept.chunks.size / 3);
  });

  it.each([0, 10, 512 + 10, 1_500, null])(
    'that cuts a pack to %s bytes loses chunks that can be put again',
    (length) => {
      const world = new World();
      const { sim, node } = world;
      const first = world.open();
      world.keep(first, checkpoint(1));
      world.call((done) => first.close(done));
      const file = sim.call<DiskFile>((done) => node.disk.open('pack-0000000001', 'existing', done));
      if (length === null) node.disk.remove(file.path);
      else sim.call<void>((done) => file.truncate(length, done));
      const store = world.open();
      expect(world.missing(store, checkpoint(1))).not.toEqual([]);
      world.keep(store, checkpoint(1));
      expect(world.missing(store, checkpoint(1))).toEqual([]);
    },
  );

  it('of a manifest loses only that checkpoint', () => {
    const world = new World();
    const store = world.open();
    world.keep(store, checkpoint(1));
    world.keep(store, checkpoint(2));
    world.call((done) => store.close(done));
    world.node.disk.corrupt('manifest-0000000000000001', 40, 0x80);
    // This manifest is well formed, but its index is impossibly high.
    const index = '9'.repeat(16);
    const rest = ['term 1', `root ${'ab'.repeat(32)}`, 'format 1', 'bytes 1', 'agreed no'];
    writeLines(world, `manifest-${index}`, ['smalti manifest 1', `index ${index}`, ...rest]);
    const next = world.open();
    expect(next.manifests()).toEqual([checkpoint(2).manifest]);
    expect(world.missing(next, checkpoint(2))).toEqual([]);
  });

  it('that makes a manifest unreadable hides that checkpoint only while it lasts', () => {
    const world = new World();
    const first = world.open();
    const [older, younger] = [checkpoint(1, 300), checkpoint(2, 300)];
    world.keep(first, older);
    world.keep(first, younger);
    world.call((done) => first.close(done));
    world.node.disk.fail({ kind: 'read', path: 'manifest-0000000000000002', times: 4 });
    const second = world.open();
    expect(second.manifests()).toEqual([older.manifest]);
    world.collect();
    world.call((done) => second.close(done));
    const third = world.open();
    expect(third.manifests()).toEqual([older.manifest, younger.manifest]);
    expect(world.missing(third, younger)).toEqual([]);
  });

  it('that makes a manifest unreadable stops blocking collection once a newer checkpoint is dropped', () => {
    const world = new World();
    const first = world.open();
    const [lost, dropped, kept] = [checkpoint(1, 300), checkpoint(2, 300), checkpoint(3, 300)];
    world.keep(first, lost);
    world.call((done) => first.close(done));
    world.node.disk.fail({ kind: 'read', path: 'manifest-0000000000000001', times: 4 });
    const second = world.open();
    world.keep(second, dropped);
    world.keep(second, { ...kept, manifest: { ...kept.manifest, agreed: true } });
    // This checkpoint is not agreed yet.
    world.keep(second, checkpoint(4));
    world.call((done) => second.drop(dropped.manifest.anchor, done));
    expect(world.node.disk.paths().filter((path) => path.startsWith('manifest'))).toEqual([
      'manifest-0000000000000003',
      'manifest-0000000000000004',
    ]);
    world.collect();
    expect(world.missing(second, kept)).toEqual([]);
    expect(world.missing(second, lost).length).toBeGreaterThan(0);
  });

  it('that is found while a commit checks for completeness fails the commit', () => {
    const world = new World();
    const { sim, node } = world;
    const { clock } = node.ports;
    // Each unit of work uses up a whole time slice, and the disk takes no time.
    let looks = 0;
    const slow: Clock = {
      now: () => clock.now() + 3 * ++looks,
      wallNow: () => clock.wallNow(),
      setTimer: (delayMs, fire) => clock.setTimer(Math.max(0, delayMs), fire),
    };
    node.disk.latency = () => 0;
    const store = world.open(SMALL, { clock: slow });
    store.lease(null, Number.POSITIVE_INFINITY);
    const { manifest, chunks } = checkpoint(1);
    const [name, bytes] = [...chunks].at(-3) as [ChunkName, Uint8Array];
    const output: string[] = [];
    // Damage the chunk a little later each time, until the damage is detected after the commit has looked the
    // chunk up.
    while (output.length < 20 && !output.at(-1)?.includes('is damaged')) {
      const steps = output.length;
      world.call((done) => store.put(chunks, done));
      const pack = Buffer.from(node.disk.contents('pack-0000000001'));
      node.disk.corrupt('pack-0000000001', pack.lastIndexOf(bytes) + 9);
      store.commit(manifest, (error) => output.push(error?.message ?? 'it is whole'));
      for (let i = 0; i < steps; i++) sim.step();
      store.get(name, () => {});
      sim.runUntilSync(() => output.length > steps, 1_000);
    }
    expect(output.at(-1)).toContain(`chunk ${name} is damaged`);
    expect(store.manifests()).toEqual([]);
  });

  it('that compaction finds keeps its pack, and the round still removes the other packs', () => {
    const world = new World();
    const { disk } = world.node;
    const store = world.open();
    const packs = () => disk.paths().filter((path) => path.startsWith('pack'));
    const [kept, dropped] = [checkpoint(1), checkpoint(2, 2_000)];
    for (const each of [kept, dropped]) world.keep(store, each);
    const before = packs();
    const [[name, leaf]] = [...kept.chunks] as [[ChunkName, Uint8Array]];
    disk.corrupt('pack-0000000001', Buffer.from(disk.contents('pack-0000000001')).indexOf(leaf) + 50);
    world.call((done) => store.drop(dropped.manifest.anchor, done));
    world.collect();
    expect(before.length).toBeGreaterThan(2);
    expect(packs().filter((path) => before.includes(path))).toEqual(['pack-0000000001']);
    expect(world.missing(store, kept)).toEqual([name]);
    // The collector is idle until the chunk is put again, and then removes that pack too.
    const { operations } = disk;
    world.collect();
    expect(disk.operations).toBe(operations);
    world.keep(store, kept);
    world.collect();
    expect([packs().includes('pack-0000000001'), world.missing(store, kept)]).toEqual([false, []]);
  });

  it('inside a checkpoint prevents collection of its other chunks', () => {
    const world = new World();
    const store = world.open();
    const [kept, dropped] = [checkpoint(1, 300), checkpoint(2, 300)];
    world.keep(store, kept);
    world.keep(store, dropped);
    world.call((done) => store.drop(dropped.manifest.anchor, done));
    const root = kept.chunks.get(kept.manifest.root) as Uint8Array;
    const pack = Buffer.from(world.node.disk.contents('pack-0000000001'));
    world.node.disk.corrupt('pack-0000000001', pack.indexOf(root) + 50);
    world.collect();
    expect(world.missing(store, kept)).toEqual([kept.manifest.root]);
    const lease = store.lease(null, Number.POSITIVE_INFINITY);
    world.call((done) => store.put(kept.chunks, done));
    lease.release();
    world.collect();
    expect(world.missing(store, kept)).toEqual([]);
    expect(world.missing(store, dropped).length).toBeGreaterThan(0);
  });
});

describe('garbage collection', () => {
  it('reclaims space, however many checkpoints are committed and dropped', () => {
    const world = new World();
    const store = world.open();
    let before: ReturnType<typeof checkpoint> | null = null;
    const used: number[] = [];
    for (let index = 1; index <= 30; index++) {
      const next = checkpoint(index, 600);
      world.keep(store, next);
      if (before !== null) {
        const { anchor } = before.manifest;
        world.call((done) => store.drop(anchor, done));
      }
      before = next;
      world.collect();
      used.push(world.node.disk.used);
      expect(world.missing(store, next)).toEqual([]);
      // The collector becomes idle and does not copy forever.
      const { operations } = world.node.disk;
      world.collect();
      expect(world.node.disk.operations).toBe(operations);
    }
    const one = [...checkpoint(1, 600).chunks.values()].reduce((sum, { length }) => sum + length, 0);
    // Packs are at least half full, and each has up to 256 KiB preallocated.
    expect(Math.max(...used)).toBeLessThan(3 * one + 4 * 256 * 1024);
    expect(store.manifests().length).toBe(1);
  });

  it('copies no dead chunks', () => {
    const world = new World();
    const store = world.open();
    const old = checkpoint(1, 100);
    const next = checkpoint(2, 20);
    for (const each of [old, next]) world.keep(store, each);
    world.call((done) => store.drop(old.manifest.anchor, done));
    world.collect();
    const left = [...old.chunks.keys()].filter((name) => store.has(name));
    expect(left.filter((name) => !next.chunks.has(name))).toEqual([]);
    expect(world.missing(store, next)).toEqual([]);
  });

  it('stays within its rate limit', () => {
    const world = new World();
    const store = world.open({ ...SMALL, collectBytesPerSecond: 10_000 });
    const big = checkpoint(1, 2000);
    world.keep(store, big);
    world.call((done) => store.drop(big.manifest.anchor, done));
    const keep = checkpoint(2, 500);
    world.keep(store, keep);
    const packs = (): number => world.node.disk.paths().filter((path) => path.startsWith('pack')).length;
    const before = packs();
    world.collect(200);
    expect(packs()).toBe(before);
    world.collect(600_000);
    expect(packs()).toBeLessThan(before);
    expect(world.missing(store, keep)).toEqual([]);
  });

  it.each(['before', 'after'])('that began %s a commit keeps all committed chunks', (when) => {
    const world = new World();
    // Collect so slowly that marking is still running when the commit completes and its lease is released.
    const store = world.open({ ...SMALL, collectBytesPerSecond: 4096 });
    world.keep(store, checkpoint(1));
    world.collect();
    const next = checkpoint(2);
    const lease = store.lease(null, Number.POSITIVE_INFINITY);
    world.call((done) => store.put(next.chunks, done));
    let committed = false;
    const commit = (): void =>
      store.commit(next.manifest, (error) => {
        expect(error).toBe(null);
        committed = true;
        lease.release();
      });
    // Taking the lease starts a collection round within this time.
    const beginMs = 20;
    if (when === 'before') {
      world.collect(beginMs);
      commit();
    } else {
      world.node.disk.hangSyncs();
      commit();
      world.collect(beginMs);
      expect(committed).toBe(false);
      world.node.disk.releaseSyncs();
    }
    world.collect();
    expect(committed).toBe(true);
    expect(store.manifests()).toEqual([checkpoint(1).manifest, next.manifest]);
    expect(world.missing(store, next)).toEqual([]);
  });

  it('keeps an interrupted download for a minute, and longer if a lease is taken', () => {
    for (const taken of [true, false]) {
      const world = new World();
      const first = world.open();
      const half = checkpoint(1);
      // Store the chunks root first, as a fetch does, and leave the last three missing.
      const chunks = [...half.chunks].reverse().slice(0, half.chunks.size - 3);
      first.lease(null, Number.POSITIVE_INFINITY);
      world.call((done) => first.put(new Map(chunks), done));
      world.call((done) => first.close(done));
      const store = world.open({ ...SMALL, graceMs: 60_000 });
      world.collect(50_000);
      if (taken) store.lease(half.manifest.root, Number.POSITIVE_INFINITY);
      world.collect(50_000);
      expect(world.missing(store, half).length).toBe(taken ? 3 : half.chunks.size);
    }
  });
});

it.each(['before', 'after'])('reports a collector fault that occurs %s a listener is set', (when) => {
  const world = new World();
  const store = world.open();
  world.keep(store, checkpoint(1, 300));
  world.call((done) => store.drop(checkpoint(1, 300).manifest.anchor, done));
  const reported: string[] = [];
  const listen = (): void => store.onFault?.(({ code }) => reported.push(code));
  if (when === 'after') listen();
  world.node.disk.fail({ kind: 'unlink' });
  world.collect();
  if (when === 'before') listen();
  world.collect();
  expect(reported).toEqual(['STORAGE_FAILED']);
});

it('knows no chunk by a similar name, and commits no chunk that is not a root', () => {
  const world = new World();
  const store = world.open();
  const { manifest, chunks } = checkpoint(1);
  world.keep(store, { manifest, chunks });
  const { root } = manifest;
  for (const name of [root.slice(0, 12).padEnd(64, '0'), root.toUpperCase(), root.slice(1)])
    expect(store.has(name as ChunkName)).toBe(false);
  const next = checkpoint(2);
  const leaf = {
    ...next.manifest,
    root: [...next.chunks.keys()].find((name) => !chunks.has(name)) as ChunkName,
  };
  store.lease(null, Number.POSITIVE_INFINITY);
  world.call((done) => store.put(next.chunks, done));
  expect(refusal(() => world.call((done) => store.commit(leaf, done))).code).toBe('STORAGE_RANGE');
  world.call((done) => store.drop(leaf.anchor, done));
  expect(store.manifests()).toEqual([manifest]);
});

it.each(['STORAGE_CLOSED', 'STORAGE_FAILED'])('refuses every call after %s', (code) => {
  const world = new World();
  const store = world.open();
  const { manifest, chunks } = checkpoint(1);
  world.keep(store, { manifest, chunks });
  world.node.disk.fail({ kind: 'write' });
  if (code === 'STORAGE_FAILED') expect(refusal(() => world.keep(store, checkpoint(2))).code).toBe(code);
  else for (let i = 0; i < 2; i++) world.call((done) => store.close(done));
  for (const call of [
    () => world.missing(store, { manifest, chunks }),
    () => world.call((done) => store.put(chunks, done)),
    () => world.call((done) => store.commit(manifest, done)),
    () => world.call((done) => store.drop(manifest.anchor, done)),
  ])
    expect(refusal(call).code).toBe(code);
  expect(store.manifests()).toEqual([manifest]);
});

it('opens with a promise or with a callback', async () => {
  const world = new World();
  const store = await world.sim.complete(openChunks({ ...world.node.ports, owner: OWNER }));
  expect(store.manifests()).toEqual([]);
});

it('preallocates space, rather than allocating for each batch', () => {
  const world = new World();
  const store = world.open();
  world.keep(store, checkpoint(1));
  world.node.disk.fail({ kind: 'allocate', times: Number.POSITIVE_INFINITY });
  for (const index of [2, 3]) world.keep(store, checkpoint(index));
  expect(world.missing(store, checkpoint(3))).toEqual([]);
});

it('completes queued puts one batch at a time', () => {
  const world = new World();
  const store = world.open();
  const chunks = [...checkpoint(1, 100).chunks];
  const written: number[] = [];
  const { disk } = world.node;
  world.call((done) => {
    for (const chunk of chunks)
      store.put(new Map([chunk]), () => {
        written.push(disk.operations);
        if (written.length === chunks.length) done(null);
      });
  });
  expect(new Set(written).size).toBeGreaterThan(1);
});
