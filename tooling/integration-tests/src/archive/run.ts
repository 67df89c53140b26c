/**
 * Simulates nodes that upload to one archive at the same time, as a leader and its deposed predecessors do.
 * The nodes pause and crash at random, and the retention policy deletes as much as possible.
 */
import { ArchiveClient, CheckpointDownload, listCheckpoints } from '@smalti/backup';
import { ArchiveWriter, type Upload } from '@smalti/backup/internal';
import { ByteReader, SmaltiError, toHex } from '@smalti/core';
import { nodeHasher as hasher } from '@smalti/platform-node';
import { FaultyArchive } from '@smalti/simulation/faulty-archive';
import { SimRandom, Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { buildCheckpoint, CLUSTER } from './model-log.ts';

const NODE_COUNT = 3;
const CHECKPOINT_EVERY_MS = 4_000;
const CHECKPOINTS = Array.from({ length: 40 }, (_, i) => checkpointAt(i + 1));
const RUN_MS = CHECKPOINTS.length * CHECKPOINT_EVERY_MS;
const OPTIONS = {
  retention: { generations: 1, days: 0 },
  packBytes: 2_048,
  deleteAfterMs: 0,
};
const { signal: NEVER_ABORTED } = new AbortController();

/** The violated invariants of a run, and counts of what happened during the run. */
export interface ArchiveRun {
  readonly problems: readonly string[];
  readonly uploads: number;
  readonly deletedGenerations: number;
}

/** Each checkpoint changes a third of the items. */
function checkpointAt(index: number): Pick<Upload, 'manifest' | 'parts'> {
  const values = Array.from({ length: 48 }, (_, i) =>
    new SimRandom(`${i} ${Math.floor((index + Math.floor(i / 16)) / 3)}`).bytes(100),
  );
  const { manifest, chunks } = buildCheckpoint(values, index, index * CHECKPOINT_EVERY_MS);
  return { manifest, parts: { get: async (names) => names.map((name) => chunks.get(name) ?? null) } };
}

/** Returns the upload of a leader whose log has a single epoch, and every checkpoint. */
function createUpload(client: ArchiveClient): ArchiveWriter['uploadCheckpoint'] {
  const offsets = { leadMs: 0, previousLeadMs: 0, jumpMs: 0 };
  const epoch = { id: 'e'.repeat(16), parent: null, first: 1, time: 0, host: 'h', ...offsets };
  const ancestry = {
    current: () => ({ index: CHECKPOINTS.length, time: RUN_MS, leadMs: 0, epochs: [epoch], origin: null }),
    noteRecorded: () => {},
  };
  const source = { cluster: CLUSTER, log: { read: async () => [] } };
  const writer = new ArchiveWriter(client, source as never, ancestry as never, OPTIONS);
  return async (upload) => {
    await writer.prepare(upload.signal);
    return await writer.uploadCheckpoint(upload);
  };
}

/** Checks the raw objects after every change, without the code under test. */
class Oracle {
  readonly problems = new Set<string>();
  readonly deleted = new Set<string>();
  readonly #objects: ReadonlyMap<string, Uint8Array>;
  /**
   * The manifests that were written while their archive generation was still the newest. A node that deletes
   * that generation must have seen these manifests when it listed the archive.
   */
  readonly #seenByAll = new Set<string>();
  /** The highest checkpoint index whose upload was reported as done. */
  #lastUploadedIndex = 0;

  constructor(objects: ReadonlyMap<string, Uint8Array>) {
    this.#objects = objects;
  }

  report(index: number): void {
    this.#lastUploadedIndex = Math.max(this.#lastUploadedIndex, index);
    this.#check();
  }

  changed(key: string): void {
    if (!isCheckpointKey(key)) return;
    const generation = generationOf(key);
    const isWritten = this.#objects.has(key);
    const highest = generationsOf(this.#objects).sort().at(-1);
    if (!isWritten) this.deleted.add(generation);
    if (isWritten && generation === highest && !this.#objects.has(key.replace('/indexes/', '/packs/'))) {
      this.problems.add('an index precedes its pack');
    }
    if (!isWritten) this.#seenByAll.delete(key);
    else if (generation === highest && key.includes('/manifests/')) this.#seenByAll.add(key);
    this.#check();
  }

  #check(): void {
    const keys = [...this.#objects.keys()];
    const intact = keys.filter(
      (key) => key.includes('/manifests/') && this.#packsOf(key).every((pack) => this.#objects.has(pack)),
    );
    if (this.#lastUploadedIndex > Math.max(0, ...intact.map(manifestIndex)))
      this.problems.add('a reported backup is lost');
    const broken = [...this.#seenByAll].some((key) => !intact.includes(key));
    if (broken) this.problems.add('a manifest lacks a pack');
  }

  /** Returns the keys of the packs and indexes that a manifest refers to. */
  #packsOf(manifest: string): string[] {
    const reader = new ByteReader(this.#objects.get(manifest) as Uint8Array);
    reader.bytes();
    const ids = Array.from({ length: reader.remaining / 32 }, () => toHex(reader.raw(32)));
    return ids.flatMap((id) => ['packs', 'indexes'].map((kind) => `${generationOf(manifest)}/${kind}/${id}`));
  }
}

function isCheckpointKey(key: string): boolean {
  return key.includes('/checkpoints/');
}

function generationsOf(objects: ReadonlyMap<string, Uint8Array>): string[] {
  return [...new Set([...objects.keys()].filter(isCheckpointKey).map(generationOf))];
}

function generationOf(key: string): string {
  return key.split('/', 4).join('/');
}

function manifestIndex(manifest: string): number {
  return Number.parseInt(manifest.split('/')[5] ?? '', 10);
}

export async function runArchive(seed: number): Promise<ArchiveRun> {
  // Archive listings and tree walks are long promise chains, which must end before the next timer fires.
  const sim = new Simulation({ seed, microtaskTurns: 512 });
  const { random } = sim;
  const shared = new MemoryArchive();
  const oracle = new Oracle(shared.objects);
  const ports = { ...sim.node('nodes').ports, hasher };
  const sleep = (ms: number) => new Promise<void>((resolve) => sim.schedule(ms, 'sleep', resolve));
  let uploads = 0;

  const runNode = async (): Promise<void> => {
    const archive = new FaultyArchive(sim, shared, (key) => oracle.changed(key));
    const upload = createUpload(new ArchiveClient(archive, ports));
    while (sim.now < RUN_MS) {
      // A deposed leader lacks the newest checkpoint.
      const at = Math.max(0, Math.floor(sim.now / CHECKPOINT_EVERY_MS) - (random.next() < 0.4 ? 1 : 0));
      const checkpoint = CHECKPOINTS[at] as (typeof CHECKPOINTS)[number];
      const crash = new AbortController();
      const fault = random.next();
      sim.schedule(random.next() ** 2 * 800, 'fault', () => {
        if (fault < 0.2) crash.abort();
        else if (fault < 0.5) archive.pausedUntil = sim.now + random.next() * 25_000;
      });
      try {
        const { index } = await upload({ ...checkpoint, signal: crash.signal });
        oracle.report(index);
        uploads += 1;
      } catch (error) {
        const isExpected =
          crash.signal.aborted || (error instanceof SmaltiError && error.code === 'ARCHIVE_FAILED');
        if (!isExpected) throw error;
      }
      await sleep(random.next() * CHECKPOINT_EVERY_MS);
    }
    // Let delayed requests arrive. Then this node, with whatever it has cached, must be able to complete an
    // upload.
    await sleep(600_000);
    archive.faults = 0;
    await upload({ ...(CHECKPOINTS.at(-1) as (typeof CHECKPOINTS)[number]), signal: NEVER_ABORTED });
  };

  /**
   * The store goes on listing a pack of the newest backup, but no longer sends it. The next upload must
   * replace that backup.
   */
  const refusePack = async (): Promise<void> => {
    const upload = { ...(CHECKPOINTS.at(-1) as (typeof CHECKPOINTS)[number]), signal: NEVER_ABORTED };
    const refused = random.pick([...shared.objects.keys()].filter((key) => key.includes('/packs/')));
    const get = shared.get.bind(shared);
    shared.get = (key, ...rest) =>
      key === refused
        ? Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'a pack is refused'))
        : get(key, ...rest);
    const backup = await createUpload(new ArchiveClient(shared, ports))(upload);
    await (await CheckpointDownload.open(new ArchiveClient(shared, ports), backup, NEVER_ABORTED)).verify();
  };

  const checkEnd = async (): Promise<void> => {
    const client = new ArchiveClient(shared, ports);
    const checkpoints = await listCheckpoints(client, NEVER_ABORTED);
    for (const each of checkpoints)
      await (await CheckpointDownload.open(client, each, NEVER_ABORTED)).verify();
    if (checkpoints.at(-1)?.index !== CHECKPOINTS.length) oracle.problems.add('the last upload is missing');
    if (generationsOf(shared.objects).length > 1) oracle.problems.add('expired generations remain');
  };

  // Virtual time does not advance during the final checks.
  await sim
    .complete(Promise.all(Array.from({ length: NODE_COUNT }, runNode)), 10 * 3_600_000)
    .then(checkEnd)
    .then(refusePack)
    .catch((error: Error) => oracle.problems.add(error.message));
  return { problems: [...oracle.problems], uploads, deletedGenerations: oracle.deleted.size };
}
