import type { ArchiveWriter, Upload } from '@smalti/backup/internal';
import {
  type ChunkName,
  cursor,
  type Manifest,
  type StoreCallback,
  silentLogger,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { nodeHasher as hasher } from '@smalti/platform-node';
import type { GroupEvent, Platform } from '@smalti/raft';
import { CheckpointCutter } from '@smalti/raft/internal';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { ArchiveMemory } from '../../src/archive/archive-memory.ts';
import { Archiver } from '../../src/archive/archiver.ts';
import type { AnyGroup } from '../../src/machine/node-machine.ts';
import type { KvCheckpoints } from '../../src/service/kv-checkpoints.ts';

const EVERY_MS = 60_000;
const UPLOAD_MS = 3_000;
const LOG_UPLOAD_MS = 500;
const HOUR_MS = 3_600_000;

/** An archiver on virtual time, with a scripted group and uploaders. */
class Harness {
  readonly sim = new Simulation({ microtaskTurns: 64 });
  role = 'leader';
  /** The log index of the last write. */
  written = 1;
  /** The number of committed entries that are not applied yet. */
  unapplied = 0;
  isArchiveDown = false;
  isArchiveHanging = false;
  /** The size, the format and the machine version of the next checkpoint. Each log entry has one byte. */
  state = { bytes: 1, format: 1, version: 1 };
  requested = 0;
  logBase = 0;
  isLogHanging = false;
  /** The next upload of a checkpoint ends these two faults. */
  hasLogGap = false;
  hasLostPack = false;
  /** The upload of the checkpoint at this index fails. */
  damagedIndex = 0;
  duringLogCheck = async (): Promise<void> => {};
  readonly roots = new Map<ChunkName, Uint8Array>();
  leases = 0;
  listings = 0;
  checkpoints = 0;
  readonly otherSegments: string[] = [];
  /** The last log index that a restore reaches. */
  archived = 0;
  readonly warnings: string[] = [];
  readonly uploaded: number[] = [];
  readonly manifests: Manifest[] = [];
  readonly archiver: Archiver;
  readonly uploader: { listed: { newest: object | null } | null; hasSecondWriter?: boolean } = {
    listed: null,
  };
  readonly writer = {
    minCheckpointIndex: 0,
    isReady: true,
    prepare: async () => {},
    uploadCheckpoint: (upload: Upload) => this.#upload(upload) as never,
  };
  readonly #ports = this.sim.node('n1').ports;
  readonly #times = new Map<number, number>();

  constructor(memory: ArchiveMemory, everyMs = EVERY_MS) {
    const lease = () => {
      this.leases += 1;
      return { renew: () => {}, release: () => this.leases-- };
    };
    const log = Object.defineProperties(
      { read: async () => [] },
      {
        base: { get: () => this.logBase },
        commit: { get: () => this.written },
      },
    );
    const get = (name: ChunkName, done: StoreCallback<Uint8Array | null>) =>
      done(null, this.roots.get(name) ?? null);
    const harness = this;
    const logUploader = {
      uploadedSegments: 0,
      uploadedEntryBytes: 0,
      get restorableIndex() {
        return harness.hasLogGap || harness.archived === 0 ? null : harness.archived;
      },
      gap: null,
      refresh: () => {},
      check: async () => {
        this.listings += 1;
        await this.duringLogCheck();
        return this.otherSegments.splice(0);
      },
      upload: async () => {
        const commit = this.written - this.unapplied;
        if (this.uploaded.length === 0 || commit === this.archived) return;
        if (this.isLogHanging) await new Promise(() => {});
        await this.#request(LOG_UPLOAD_MS);
        logUploader.uploadedSegments += 1;
        [logUploader.uploadedEntryBytes, this.archived] = [commit, commit];
      },
    };
    const logger = { ...silentLogger, info: () => {}, warn: (text: string) => this.warnings.push(text) };
    const checkpoints = Object.assign(this.uploader, {
      warnings: [],
      hasChanged: async (_: AbortSignal, segments: string[]) => segments.length > 0,
      hasLostObjects: async () => this.hasLostPack,
      isEmptied: async () => false,
    }) as unknown as ArchiveWriter['checkpoints'];
    this.archiver = new Archiver({
      group: {
        status: () => ({
          role: this.role,
          cluster: 'c',
          leader: null,
          clock: { aheadMs: 0 },
          checkpoints: { requested: this.requested },
        }),
        time: 0,
        log,
      } as unknown as AnyGroup,
      client: { location: 'memory', trouble: null },
      createWriter: () => Object.assign(this.writer, { checkpoints, log: logUploader }),
      memory,
      ancestry: {
        current: () => ({
          index: this.written - this.unapplied,
          time: 0,
          leadMs: 0,
          epochs: [],
          origin: null,
        }),
      },
      checkpoints: {
        store: { manifests: () => this.manifests, lease, get },
        take: async () => {
          this.checkpoints += 1;
          this.checkpoint();
        },
      } as unknown as KvCheckpoints,
      everyMs,
      platform: { ...this.#ports, hasher, logger } as unknown as Platform,
    });
  }

  /** Adds a checkpoint, unless nothing was written since the last one. */
  checkpoint(agreed = true): void {
    if (this.#times.has(this.written)) return;
    this.#times.set(this.written, this.#ports.clock.wallNow());
    const { bytes, format, version } = this.state;
    const header = {
      format: DEFAULT_CHECKPOINT_FORMAT,
      cluster: toClusterId('c3'.repeat(16)),
      group: toGroupId('a1'.repeat(32)),
      anchor: cursor(1, this.written),
      time: 0,
      machine: { signature: 'test/empty/1', version },
      configuration: Uint8Array.of(1),
    };
    const cutter = new CheckpointCutter({ header, sections: new Map(), hasher });
    while (cutter.result === null)
      for (const chunk of cutter.step(1_024)) this.roots.set(chunk.name, chunk.bytes);
    this.manifests.push({ anchor: header.anchor, root: cutter.result.name, format, bytes, agreed });
  }

  async #request(ms: number): Promise<void> {
    if (this.isArchiveHanging) await new Promise(() => {});
    await new Promise<void>((resolve) => this.sim.schedule(ms, 'upload', resolve));
    if (this.isArchiveDown) throw new Error('connection refused');
  }

  async #upload({ manifest: { anchor }, signal }: Upload) {
    await this.#request(UPLOAD_MS);
    signal.throwIfAborted();
    if (anchor.index === this.damagedIndex) throw new Error('a chunk is missing');
    [this.hasLogGap, this.hasLostPack] = [false, false];
    this.uploaded.push(anchor.index);
    const newest = { index: anchor.index, time: this.#times.get(anchor.index) };
    this.uploader.listed = { newest };
    return newest;
  }
}

async function afterFirstBackup(): Promise<Harness> {
  const harness = new Harness(await ArchiveMemory.open(''));
  await harness.sim.runFor(5_000);
  expect(harness.uploaded).toEqual([1]);
  return harness;
}

describe('the archiver of a leader', () => {
  it('takes and uploads a checkpoint when the last backup is too old', async () => {
    const harness = await afterFirstBackup();
    harness.written = 2;
    await harness.sim.run(EVERY_MS - 1);
    expect(harness.manifests).toHaveLength(1);
    await harness.sim.runFor(5_000);
    expect(harness.uploaded).toEqual([1, 2]);
  });

  it('uploads an unscheduled checkpoint of a small state at once, but only if it is agreed', async () => {
    const harness = await afterFirstBackup();
    for (const agreed of [false, true]) {
      harness.written += 1;
      harness.checkpoint(agreed);
      await harness.sim.runFor(5_000);
    }
    expect(harness.uploaded).toEqual([1, 3]);
  });

  it('reports a recent backup of an idle group', async () => {
    const harness = await afterFirstBackup();
    await harness.sim.runFor(10 * EVERY_MS);
    expect(harness.archiver.status.ageMs).toBeLessThan(EVERY_MS + 5_000);
  });

  it('reports a growing age and the error during an outage, and recovers afterwards', async () => {
    const harness = await afterFirstBackup();
    [harness.written, harness.isArchiveDown] = [2, true];
    await harness.sim.run(10 * EVERY_MS);
    expect(harness.archiver.status.error).toBe('connection refused');
    expect(harness.archiver.status.ageMs).toBeGreaterThanOrEqual(10 * EVERY_MS - 5_000);
    expect(harness.archiver.status.uploads.failed).toBeLessThan(80);
    [harness.written, harness.isArchiveDown] = [3, false];
    await harness.sim.runFor(EVERY_MS + 10_000);
    expect(harness.uploaded.at(-1)).toBe(3);
    expect(harness.archiver.status.error).toBeNull();
    expect(harness.archiver.status.ageMs).toBeLessThan(EVERY_MS + 5_000);
  });

  it('reports no good backup while the archive lists no checkpoint', async () => {
    const harness = await afterFirstBackup();
    harness.uploader.listed = { newest: null };
    expect(harness.archiver.status).toMatchObject({ ageMs: null, logIndex: null });
  });

  it('leases the checkpoint during an upload, and aborts when leadership ends', async () => {
    const harness = new Harness(await ArchiveMemory.open(''));
    await harness.sim.runFor(500);
    expect(harness.leases).toBe(1);
    harness.role = 'follower';
    await harness.sim.runFor(2 * EVERY_MS);
    expect([harness.leases, harness.uploaded]).toEqual([0, []]);
    expect(harness.archiver.status).toMatchObject({ ageMs: null, uploads: { done: 0, failed: 0 } });
  });
});

describe('the writer of a leader', () => {
  it('starts the upload of the log as soon as it is ready, ahead of the checkpoint', async () => {
    const harness = new Harness(await ArchiveMemory.open(''));
    harness.writer.isReady = false;
    await harness.sim.runFor(500);
    harness.uploaded.push(0);
    harness.writer.prepare = async () => {
      harness.writer.isReady = true;
    };
    await harness.sim.runFor(2_000);
    expect(harness).toMatchObject({ archived: 1, uploaded: [0] });
  });

  it('fails the backup if it does not become ready, and no longer', async () => {
    const harness = new Harness(await ArchiveMemory.open(''));
    harness.writer.isReady = false;
    await harness.sim.runFor(61_000);
    expect(harness.archiver.status.error).toContain('has not applied its log');
    harness.writer.isReady = true;
    await harness.sim.runFor(10_000);
    expect(harness.archiver.status).toMatchObject({ error: null, uploads: { done: 1, failed: 1 } });
  });

  it.each(['stops', 'is deposed'])('gets the entries that are applied after the leader %s', async (end) => {
    const harness = await afterFirstBackup();
    [harness.written, harness.unapplied] = [5, 2];
    if (end === 'stops') void harness.archiver.finish();
    else harness.role = 'follower';
    await harness.sim.runFor(3_000);
    expect(harness.archived).toBe(3);
    harness.unapplied = 0;
    await harness.sim.runFor(2_000);
    expect(harness).toMatchObject({ archived: 5, warnings: [] });
  });

  it('holds uploads while it is not ready, and a clean stop waits for that', async () => {
    const harness = new Harness(await ArchiveMemory.open(''));
    harness.writer.isReady = false;
    harness.writer.prepare = async () => {
      harness.writer.isReady = harness.sim.now >= 5_700;
    };
    await harness.sim.runFor(5_000);
    expect(harness.checkpoints).toBe(0);
    await harness.sim.complete(harness.archiver.finish());
    expect(harness).toMatchObject({ uploaded: [1], warnings: [] });
  });

  it('raises the alert at once if it cannot list the archive, uploads nothing, and recovers', async () => {
    const harness = new Harness(await ArchiveMemory.open(''));
    harness.writer.isReady = false;
    harness.writer.prepare = () => Promise.reject(new Error('access denied'));
    await harness.sim.runFor(1);
    expect(harness.archiver.status).toMatchObject({ error: 'access denied', layout: null });
    await harness.sim.runFor(HOUR_MS);
    expect([harness.checkpoints, harness.uploaded]).toEqual([0, []]);
    harness.writer.prepare = async () => {
      harness.writer.isReady = true;
    };
    await harness.sim.runFor(100_000);
    expect(harness.archiver.status).toMatchObject({ error: null, layout: 2, index: 1 });
  });
});

describe('an automatic checkpoint of a large state', () => {
  /** Returns a leader that has uploaded checkpoint 1, and skipped checkpoint 2. Both have 1,000 bytes. */
  async function afterSkip(everyMs = 24 * HOUR_MS): Promise<Harness> {
    const harness = new Harness(await ArchiveMemory.open(''), everyMs);
    harness.state.bytes = 1_000;
    await harness.sim.runFor(6_000);
    await addCheckpoint(harness);
    expect(harness.uploaded).toEqual([1]);
    return harness;
  }

  async function addCheckpoint(harness: Harness, state: Partial<Harness['state']> = {}): Promise<void> {
    Object.assign(harness.state, state);
    harness.written += 1;
    harness.checkpoint();
    await harness.sim.runFor(9_000);
  }

  it('is skipped while the archived log leads to it, until a scheduled one is due', async () => {
    const harness = await afterSkip(EVERY_MS);
    for (let count = 0; count < 4; count++) await addCheckpoint(harness);
    expect(harness.uploaded).toEqual([1]);
    for (let count = 0; count < 4; count++) await addCheckpoint(harness);
    expect(harness.uploaded).toHaveLength(2);
    expect(harness.archiver.status.ageMs).toBeLessThan(12_000);
  });

  it.each<[string, Partial<Harness>, number]>([
    ['the archived log has a gap', { hasLogGap: true }, 5_000],
    ['a caller has requested it', { requested: 2 }, 5_000],
    ['the archived log has grown by half the state', { written: 500 }, 15_000],
    ['a pack is lost', { hasLostPack: true }, 75_000],
    ['the last upload is an hour old', {}, HOUR_MS],
  ])('is uploaded after all if %s', async (_, change, withinMs) => {
    const harness = Object.assign(await afterSkip(), change);
    await harness.sim.runFor(withinMs);
    expect(harness.uploaded).toEqual([1, 2]);
  });

  it.each([
    ['another machine version', { version: 2 }],
    ['another format', { format: 2 }],
  ])('is uploaded if it is the first with %s', async (_, state) => {
    const harness = await afterSkip();
    await addCheckpoint(harness, state);
    await addCheckpoint(harness);
    expect(harness.uploaded).toEqual([1, 3]);
  });

  it('is uploaded if it is the first after a skipped command', async () => {
    const harness = await afterSkip();
    harness.archiver.heard({ type: 'skip', at: cursor(1, 4) } as GroupEvent);
    for (let count = 0; count < 3; count++) await addCheckpoint(harness);
    expect(harness.uploaded).toEqual([1, 4]);
  });

  it('is uploaded if compaction overtakes the archived log', async () => {
    const harness = Object.assign(await afterSkip(), { isLogHanging: true, logBase: 3 });
    await addCheckpoint(harness);
    expect(harness.uploaded).toEqual([1, 3]);
  });

  it('is uploaded if the archived log has not reached an earlier one for 20 seconds', async () => {
    const harness = Object.assign(await afterSkip(), { isLogHanging: true });
    for (let count = 0; count < 3; count++) await addCheckpoint(harness);
    expect(harness.uploaded).toEqual([1, 5]);
  });

  it.each(['automatic', 'requested', 'scheduled'])(
    'is uploaded before a much smaller %s one',
    async (kind) => {
      const harness = await afterSkip(EVERY_MS);
      await addCheckpoint(harness, { bytes: 1_400 });
      [harness.written, harness.state.bytes] = [4, 900];
      if (kind !== 'scheduled') harness.checkpoint();
      if (kind === 'requested') harness.requested = 4;
      await harness.sim.runFor(kind === 'scheduled' ? EVERY_MS : 9_000);
      expect(harness.uploaded).toEqual([1, 3, 4]);
    },
  );

  it('does not hold up a much smaller one if it is damaged', async () => {
    const harness = Object.assign(await afterSkip(), { damagedIndex: 2 });
    await addCheckpoint(harness, { bytes: 100 });
    expect(harness.uploaded).toEqual([1, 3]);
    expect(harness.warnings).toEqual(['the checkpoint before a large deletion was not archived']);
  });

  it('is uploaded again if a loss is noticed during its upload', async () => {
    const harness = await afterSkip();
    harness.duringLogCheck = async () => {
      harness.requested = 2;
      await new Promise<void>((resolve) => harness.sim.schedule(UPLOAD_MS - 1_000, 'listing', resolve));
      harness.hasLogGap = true;
    };
    await harness.sim.runFor(80_000);
    expect(harness.uploaded).toEqual([1, 2, 2]);
  });

  it('is uploaded at a clean stop after a gap', async () => {
    const harness = Object.assign(await afterSkip(), { hasLogGap: true });
    await harness.sim.complete(harness.archiver.finish());
    expect(harness).toMatchObject({ uploaded: [1, 2], warnings: [] });
  });
});

describe('the log of a leader', () => {
  it('is in the archive at most 12 seconds after a write', async () => {
    const harness = await afterFirstBackup();
    for (let second = 0; second < 100; second++) {
      harness.written += 1;
      await harness.sim.runFor(1_000);
      expect(harness.written - harness.archived).toBeLessThanOrEqual(12);
    }
  });

  it('is listed once a minute, however often it is written', async () => {
    const harness = new Harness(await ArchiveMemory.open(''), 3_600_000);
    for (let second = 0; second < 300; second++) {
      harness.written += 1;
      await harness.sim.runFor(1_000);
    }
    expect(harness.listings).toBe(5);
  });

  it("is judged again after another writer's segment, and gets one new checkpoint if that is a copy", async () => {
    const harness = new Harness(await ArchiveMemory.open(''), 3_600_000);
    await harness.sim.runFor(30_000);
    harness.otherSegments.push('late');
    await harness.sim.runFor(70_000);
    expect([harness.uploaded, harness.checkpoints]).toEqual([[1, 1], 1]);
    harness.uploader.hasSecondWriter = true;
    await harness.sim.runFor(70_000);
    expect(harness.checkpoints).toBe(2);
  });

  it('is uploaded once more when the leader steps down', async () => {
    const harness = await afterFirstBackup();
    [harness.written, harness.role] = [2, 'follower'];
    await harness.sim.runFor(2_000);
    expect(harness.archived).toBe(2);
  });

  it.each([
    ['after the first backup', 5_000],
    ['before the first backup', 0],
  ])('is uploaded at a clean stop %s', async (_, ms) => {
    const harness = new Harness(await ArchiveMemory.open(''));
    await harness.sim.runFor(ms);
    harness.written = 2;
    await harness.sim.complete(harness.archiver.finish());
    expect([harness.archived, harness.warnings]).toEqual([2, []]);
  });

  it('is uploaded again if a write is committed during the last upload', async () => {
    const harness = await afterFirstBackup();
    harness.written = 2;
    harness.sim.schedule(LOG_UPLOAD_MS / 2, 'write', () => harness.written++);
    await harness.sim.complete(harness.archiver.finish());
    expect([harness.archived, harness.warnings]).toEqual([3, []]);
  });

  it('delays a stop by five seconds if the store hangs, and warns', async () => {
    const harness = await afterFirstBackup();
    [harness.written, harness.isArchiveHanging] = [2, true];
    await harness.sim.complete(harness.archiver.finish());
    expect(harness.sim.now).toBe(10_000);
    expect(harness.warnings.at(-1)).toMatch(/the archive may lack the last writes/);
  });
});

describe('the start of a program that leads', () => {
  it.each([
    ['until the writer is ready', 300, 300],
    ['for two seconds if the store hangs', HOUR_MS, 2_000],
  ])('waits %s', async (_, prepareMs, waitMs) => {
    const { sim, writer, archiver } = new Harness(await ArchiveMemory.open(''));
    writer.isReady = false;
    writer.prepare = async () => {
      await new Promise<void>((resolve) => sim.schedule(prepareMs, 'prepare', resolve));
      writer.isReady = true;
    };
    let hasStarted = false;
    void archiver.awaitLayout().then(() => (hasStarted = true));
    await sim.runFor(waitMs - 50);
    expect(hasStarted).toBe(false);
    await sim.runFor(100);
    expect(hasStarted).toBe(true);
  });
});
