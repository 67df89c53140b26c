import { readFileSync } from 'node:fs';
import { type CheckpointArchive, fromHex, SmaltiError } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { readManifestObject } from '../src/archive/objects.ts';
import {
  ArchiveClient,
  type ArchivedCheckpoint,
  ArchivedHistory,
  CheckpointDownload,
  chunkArchive,
  listCheckpoints,
} from '../src/index.ts';
import type { CheckpointUploader, UploaderOptions } from '../src/upload/checkpoint-uploader.ts';
import {
  buildCheckpoint,
  type Checkpoint,
  createUploader,
  hasher,
  header,
  items,
  moveToColdStorage,
  SMALL_FORMAT,
  toChunkSource,
} from './support.ts';

const DAY_MS = 86_400_000;
const { signal } = new AbortController();

function checkpointAt(index: number, time = index): Checkpoint {
  return buildCheckpoint({ machine: items(200) }, { ...header(index), time });
}

class Harness {
  readonly sim = new Simulation({ microtaskTurns: 512 });
  readonly archive = new MemoryArchive();
  readonly warnings: string[] = [];
  readonly client = this.createClient({});
  readonly uploader: CheckpointUploader;

  constructor(options: UploaderOptions = {}) {
    this.uploader = createUploader(this.client, {
      ...options,
      warn: (text) => this.warnings.push(text),
    });
  }

  /** Returns a client of the archive, with some of its methods replaced. */
  createClient(methods: Partial<CheckpointArchive>): ArchiveClient {
    const archive = Object.assign(Object.create(this.archive), methods);
    return new ArchiveClient(archive, { ...this.sim.node('n1').ports, hasher });
  }

  upload({ manifest, chunks }: Checkpoint, uploader = this.uploader): Promise<ArchivedCheckpoint> {
    return uploader.upload({ manifest, parts: toChunkSource(chunks), signal });
  }

  async verify(checkpoint: ArchivedCheckpoint): Promise<CheckpointDownload> {
    const download = await CheckpointDownload.open(this.client, checkpoint, signal);
    await download.verify();
    return download;
  }

  /** Verifies all checkpoints, and returns their log indices. */
  async indices(): Promise<number[]> {
    const checkpoints = await listCheckpoints(this.client, signal);
    for (const each of checkpoints) await this.verify(each);
    return checkpoints.map(({ index }) => index);
  }

  /** Flips a bit in the first object of a kind. */
  corrupt(kind: string): void {
    const [, bytes = new Uint8Array()] = [...this.archive.objects].find(([key]) => key.includes(kind)) ?? [];
    bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
  }
}

describe('an upload', () => {
  it('sends only the chunks that another leader has not sent', async () => {
    const harness = new Harness();
    await harness.upload(checkpointAt(1));
    const successor = createUploader(harness.client);
    const next = checkpointAt(2);
    await harness.upload(next, successor);
    expect(successor.uploadedBytes).toBe(next.chunks.get(next.manifest.root)?.length);
    expect(await harness.indices()).toEqual([1, 2]);
  });

  it('refuses a checkpoint that is not agreed', async () => {
    const harness = new Harness();
    const { manifest, chunks } = checkpointAt(1);
    await expect(harness.upload({ manifest: { ...manifest, agreed: false }, chunks })).rejects.toThrow(
      /not agreed/,
    );
    expect(harness.archive.objects.size).toBe(0);
  });

  it('writes no manifest if a local chunk is missing', async () => {
    const harness = new Harness({ packBytes: 2_048 });
    const checkpoint = checkpointAt(1);
    checkpoint.chunks.delete([...checkpoint.chunks.keys()][20] ?? checkpoint.manifest.root);
    await expect(harness.upload(checkpoint)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
    expect(await harness.indices()).toEqual([]);
  });

  it('replaces a generation in which it finds a corrupt pack', async () => {
    const harness = new Harness();
    const damaged = await harness.upload(checkpointAt(1));
    harness.corrupt('/packs/');
    const repaired = await harness.upload(checkpointAt(1));
    expect(harness.warnings).toEqual([
      `generation ${damaged.generation} has a corrupt object: uploading a full copy`,
    ]);
    await harness.verify(repaired);
  });

  it('writes no manifest and only one more copy to an archive that corrupts every pack', async () => {
    const harness = new Harness();
    const put: CheckpointArchive['put'] = (key, bytes) =>
      harness.archive.put(key, key.includes('/packs/') ? bytes.toReversed() : bytes, signal);
    const uploader = createUploader(harness.createClient({ put }));
    for (let attempt = 0; attempt < 3; attempt++)
      await expect(harness.upload(checkpointAt(1), uploader)).rejects.toThrow(/damaged backup twice/);
    const keys = [...harness.archive.objects.keys()].filter((key) => !key.includes('/epochs/'));
    expect(keys.map((key) => key.split('/').at(-2)).sort()).toEqual(['indexes', 'indexes', 'packs', 'packs']);
  });
});

describe('an upload after a finished one', () => {
  /**
   * Returns a checkpoint of `count` items, of which the first `changed` have a value that depends on `seed`.
   */
  function edited(
    index: number,
    { count = 100, changed = 1, seed = `${index}`, version = 1 } = {},
  ): Checkpoint {
    const machine = [...items(changed, seed), ...items(count).slice(changed)];
    return buildCheckpoint({ machine }, header(index, { ...SMALL_FORMAT, version }));
  }

  function keysOf({ archive }: Harness, kind: string): string[] {
    return [...archive.objects.keys()].filter((key) => key.includes(kind));
  }

  it.each([200, 2_000])('reads only the path to one change among %i items', async (count) => {
    const harness = new Harness();
    const [first, second] = [edited(1, { count }), edited(2, { count })];
    await harness.upload(first);
    const added = [...second.chunks.keys()].filter((name) => !first.chunks.has(name));
    const read = vi.spyOn(second.chunks, 'get');
    await harness.verify(await harness.upload(second));
    expect(new Set(read.mock.calls.flat())).toEqual(new Set(added));
    expect(read.mock.calls.length).toBeLessThan(20);
  });

  it('is complete if the state returns to an earlier one, with two uploaders and both formats', async () => {
    const harness = new Harness({ packBytes: 2_048 });
    const other = createUploader(harness.client, { packBytes: 2_048 });
    for (const [i, seed] of [...'xyxzyzxy'].entries())
      await harness.upload(
        edited(i + 1, { seed, version: i < 6 ? 1 : 2 }),
        i === 3 || i === 4 ? other : undefined,
      );
    expect(await harness.indices()).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  });

  it('is complete after an upload that stopped at any step', async () => {
    const change = { count: 40, changed: 15, seed: 'x' };
    const [first, { manifest, chunks }, third] = [
      edited(1, { count: 40 }),
      edited(2, change),
      edited(3, change),
    ];
    for (let stopAt = 1, isStopped = true; isStopped; stopAt++) {
      const harness = new Harness({ packBytes: 1 });
      await harness.upload(first);
      let steps = 0;
      const pace = async (): Promise<void> => {
        if (++steps === stopAt) throw new Error('stopped');
      };
      await harness.uploader
        .upload({ manifest, parts: toChunkSource(chunks), signal, pace })
        .catch((error: Error) => expect(error.message).toBe('stopped'));
      isStopped = steps >= stopAt;
      // Let the packs in flight arrive.
      await harness.sim.runFor(1);
      await harness.verify(await harness.upload(third));
    }
  });

  it.each(['/packs/', '/indexes/', '/manifests/'])(
    'notices and replaces a lost object in %s',
    async (kind) => {
      const harness = new Harness({ packBytes: 2_048 });
      await harness.upload(edited(1));
      expect(await harness.uploader.hasLostObjects(signal)).toBe(false);
      // The first pack has the old root, so the next upload cannot write the same pack again.
      harness.archive.objects.delete(keysOf(harness, kind)[0] as string);
      expect(await harness.uploader.hasLostObjects(signal)).toBe(true);
      const probe = vi.spyOn(harness.archive, 'get');
      const checkpoint = await harness.upload(edited(2));
      expect(probe.mock.settledResults.filter(({ value }) => value === null)).toEqual([]);
      await harness.verify(checkpoint);
      expect(await harness.uploader.hasLostObjects(signal)).toBe(false);
    },
  );

  /**
   * Uploads three checkpoints with one pack each. The third manifest names the second pack without needing
   * it.
   */
  async function withObsoletePack() {
    const harness = new Harness();
    for (const index of [1, 2]) await harness.upload(edited(index));
    return { harness, third: await harness.upload(edited(3)) };
  }

  it('gets no second manifest from the next leader', async () => {
    const { harness, third } = await withObsoletePack();
    expect(await harness.upload(edited(3), createUploader(harness.client))).toEqual(third);
  });

  it('drops obsolete packs from its manifest once a quarter of the state is written or deleted', async () => {
    const harness = new Harness();
    const packCountOf = async (index: number, count: number) => {
      const checkpoint = await harness.upload(edited(index, { count }));
      return (await readManifestObject(harness.client, checkpoint, signal))?.packs.length;
    };
    const counts = [];
    for (let index = 1; index <= 16; index++) counts.push(await packCountOf(index, 60));
    expect(counts.slice(0, 3)).toEqual([1, 2, 3]);
    expect(counts.slice(3)).toContain(2);
    expect(await packCountOf(17, 40)).toBe(2);
  });

  it.each([
    ['lost', 1, [1, 3]],
    ['cold', 1, [1, 3]],
    ['lost', 0, []],
  ])('with the %s pack %i, offers and restores the checkpoints %j', async (fault, pack, expected) => {
    const { harness, third } = await withObsoletePack();
    const key = keysOf(harness, '/indexes/')[pack] as string;
    if (fault === 'lost') harness.archive.objects.delete(key);
    else moveToColdStorage(harness.archive, key);
    const [history] = (await ArchivedHistory.list(harness.client, third.cluster, signal)) as [
      ArchivedHistory,
    ];
    const whole = await history.wholeCheckpoints(signal);
    expect([...whole.keys()].map(({ index }) => index).sort()).toEqual(expected);
    for (const checkpoint of history.checkpoints) {
      if (whole.has(checkpoint)) await harness.verify(checkpoint);
      else await expect(harness.verify(checkpoint)).rejects.toThrow(/its index is missing|cold storage/);
    }
  });
});

describe('retention', () => {
  /**
   * Uploads two checkpoints a day. Each checkpoint declares a size of one byte, so the previous checkpoint's
   * generation counts as full.
   */
  async function keptOf(generations: number, days: number): Promise<number[]> {
    const harness = new Harness({ packBytes: 1, retention: { generations, days } });
    harness.archive.objects.set('v2/notes', Uint8Array.of(1));
    for (let index = 1; index <= 7; index++) {
      const checkpoint = buildCheckpoint(
        { machine: items(3) },
        { ...header(index), time: (index * DAY_MS) / 2 },
      );
      await harness.upload({ ...checkpoint, manifest: { ...checkpoint.manifest, bytes: 1 } });
    }
    expect(harness.archive.objects.has('v2/notes')).toBe(true);
    return await harness.indices();
  }

  it('offers the log uploader no listing from which it has deleted a checkpoint', async () => {
    const harness = new Harness({ packBytes: 1, retention: { generations: 1, days: 0 } });
    const upload = (index: number): Promise<ArchivedCheckpoint> => {
      const checkpoint = buildCheckpoint({ machine: items(3) }, header(index));
      return harness.upload({ ...checkpoint, manifest: { ...checkpoint.manifest, bytes: 1 } });
    };
    const first = await upload(1);
    expect(harness.uploader.listedCheckpoints).toEqual([first]);
    await upload(2);
    expect(await harness.indices()).toEqual([2]);
    expect(harness.uploader.listedCheckpoints).toBeNull();
  });

  it('warns if the store refuses deletions, and still takes backups', async () => {
    const harness = new Harness({ packBytes: 1, retention: { generations: 1, days: 0 } });
    harness.archive.delete = () => Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'access denied'));
    for (const index of [1, 2]) {
      const checkpoint = buildCheckpoint({ machine: items(3) }, header(index));
      await harness.upload({ ...checkpoint, manifest: { ...checkpoint.manifest, bytes: 1 } });
    }
    expect(harness.uploader.warnings).toEqual([expect.stringMatching(/the archive grows: .*access denied/)]);
    expect(await harness.indices()).toEqual([1, 2]);
  });

  it("keeps a day's last checkpoint, although a deposed leader uploads an earlier one after it", async () => {
    const harness = new Harness({ packBytes: 1, retention: { generations: 1, days: 2 } });
    for (const index of [2, 1, 3, 4]) {
      const checkpoint = buildCheckpoint(
        { machine: items(3) },
        { ...header(index), time: (index * 2 * DAY_MS) / 5 },
      );
      await harness.upload({ ...checkpoint, manifest: { ...checkpoint.manifest, bytes: 1 } });
    }
    expect(await harness.indices()).toEqual([2, 4]);
  });

  it.each([
    [1, 0, [7]],
    [3, 0, [5, 6, 7]],
    [1, 2, [3, 5, 7]],
    [2, 7, [1, 3, 5, 6, 7]],
  ])('with %i generations and %i days keeps the checkpoints %j', async (generations, days, kept) => {
    expect(await keptOf(generations, days)).toEqual(kept);
  });
});

describe('a reader', () => {
  it.each(['/packs/', '/indexes/', '/manifests/'])('reports a flipped bit in %s', async (kind) => {
    const harness = new Harness();
    const checkpoint = await harness.upload(checkpointAt(1));
    harness.corrupt(kind);
    await expect(harness.verify(checkpoint)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
  });

  it('gives a joiner the intact chunks of a corrupt pack, with one request', async () => {
    const harness = new Harness();
    const checkpoint = checkpointAt(1);
    const { cluster } = await harness.upload(checkpoint);
    harness.corrupt('/packs/');
    const newer = checkpointAt(2).manifest.root;
    const chunks = await chunkArchive(harness.client).open(cluster, newer, signal, () => {});
    const reads = chunks.plan(checkpoint.chunks.keys(), 1024 * 1024);
    expect(reads.map(({ names }) => names.length)).toEqual([checkpoint.chunks.size]);
    expect((await reads[0]?.run(signal))?.filter((chunk) => chunk === null)).toHaveLength(1);
  });

  it('refuses the layout of a newer release', async () => {
    const harness = new Harness();
    harness.archive.objects.set(`v3/${header(1).cluster}/a`, Uint8Array.of(1));
    await expect(harness.indices()).rejects.toMatchObject({ code: 'STORAGE_VERSION' });
  });

  // The sample must never be regenerated: every later release has to read it.
  it('reads the sample of layout 1, which has a full checkpoint and an increment', async () => {
    const harness = new Harness();
    const sample = readFileSync(new URL('archive-v1.sample.json', import.meta.url), 'utf8');
    for (const [key, hex] of Object.entries<string>(JSON.parse(sample)))
      harness.archive.objects.set(key, fromHex(hex));
    const checkpoints = await listCheckpoints(harness.client, signal);
    const roots = await Promise.all(checkpoints.map(async (each) => (await harness.verify(each)).root));
    expect(roots).toMatchObject([
      { anchor: { index: 1 }, sections: [{ name: 'machine', items: 8 }] },
      { anchor: { index: 2 }, sections: [{ name: 'machine', items: 9 }] },
    ]);
  });
});

describe('a request', () => {
  it.each([
    ['is tried eight times during an outage', true, 8],
    ['is not repeated after a permanent error', false, 1],
  ])('%s', async (_, retryable, expected) => {
    const harness = new Harness();
    const error = new SmaltiError('ARCHIVE_FAILED', 'refused', { retryable });
    let attempts = 0;
    const client = harness.createClient({
      get: () => {
        attempts += 1;
        return Promise.reject(error);
      },
    });
    await expect(harness.sim.complete(client.get('a', null, signal))).rejects.toBe(error);
    expect(attempts).toBe(expected);
  });

  it('names the archive and the key in its error', async () => {
    const harness = new Harness();
    const client = harness.createClient({ get: () => Promise.reject(new Error('connection reset')) });
    await expect(harness.sim.complete(client.get('a', null, signal))).rejects.toThrow(
      'memory: reading a failed: connection reset',
    );
  });

  it('is repeated from the start if a listing fails halfway', async () => {
    const harness = new Harness();
    let attempts = 0;
    const client = harness.createClient({
      async *list() {
        yield { key: 'a', bytes: 1 };
        if (attempts++ === 0) throw new Error('connection reset');
        yield { key: 'b', bytes: 1 };
      },
    });
    expect(await harness.sim.complete(client.list('', signal))).toMatchObject([{ key: 'a' }, { key: 'b' }]);
  });

  it('is repeated after a timeout, even if the archive ignores the signal', async () => {
    const harness = new Harness();
    const responses = [new Promise<null>(() => {}), Promise.resolve(null)];
    const client = harness.createClient({ get: () => responses.shift() ?? Promise.reject() });
    expect(await harness.sim.complete(client.get('a', null, signal))).toBeNull();
    expect(harness.sim.now).toBeGreaterThan(30_000);
  });
});
