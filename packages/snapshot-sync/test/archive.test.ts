import { type ChunkArchive, type ChunkName, type ChunkRead, SmaltiError } from '@smalti/core';
import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it, vi } from 'vitest';
import { ArchiveBackoff } from '../src/archive-backoff.ts';
import { ArchiveFetcher } from '../src/archive-fetcher.ts';
import { type Checkpoint, checkpointAt } from './checkpoint-at.ts';
import { Harness } from './harness.ts';

const SOURCE = makeLog(600);
const OLDER = checkpointAt(SOURCE[399], 8_000, (item) => item < 2_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 8_000);
const NEVER = new Promise<never>(() => {});
const OUTAGE = new SmaltiError('ARCHIVE_FAILED', 'connection refused', { retryable: true });
const DENIED = new SmaltiError('ARCHIVE_FAILED', 'access denied');

type Chunks = readonly (Uint8Array | null)[];

/** A joiner with two peers, and an archive that responds more slowly than they do. */
class ArchiveHarness extends Harness {
  archived: Checkpoint = CHECKPOINT;
  latencyMs = 30;
  /** Replaces the response to the read with this number, counted from 0. */
  respond = (chunks: Chunks, _read: number): Chunks | Promise<Chunks> => chunks;
  beforeOpen = async (): Promise<void> => {};
  opens = 0;
  readonly requested: ChunkName[] = [];
  #reads = 0;
  readonly #strategy;

  constructor() {
    super({
      source: SOURCE,
      checkpoints: [CHECKPOINT],
      options: { windowBytes: 1024 * 1024, leaseMs: 1_000 },
    });
    const archive: ChunkArchive = {
      open: async () => {
        this.opens += 1;
        await this.beforeOpen();
        await this.#delay();
        return { has: (name) => this.archived.chunks.has(name), plan: (names) => this.#plan([...names]) };
      },
    };
    this.#strategy = super.strategy().withArchive?.(archive);
    this.add('a');
    this.add('leader');
  }

  override strategy() {
    return this.#strategy ?? super.strategy();
  }

  /** Runs a session to its end, and returns the share of the checkpoint that peers sent. */
  async join(): Promise<number> {
    this.joiner.start();
    await this.sim.runUntil(() => this.joiner.end !== null, 60_000);
    expect(this.joiner.end).toHaveProperty('done');
    return this.chunkBytes() / CHECKPOINT.bytes;
  }

  #plan(names: readonly ChunkName[]): ChunkRead[] {
    return Array.from({ length: Math.ceil(names.length / 8) }, (_, i) => {
      const some = names.slice(8 * i, 8 * i + 8);
      const run = async (): Promise<Chunks> => {
        const read = this.#reads++;
        this.requested.push(...some);
        await this.#delay();
        return await this.respond(
          some.map((name) => this.archived.chunks.get(name) ?? null),
          read,
        );
      };
      return { names: some, bytes: 0, run };
    });
  }

  #delay(): Promise<void> {
    return new Promise((resolve) => this.sim.schedule(this.latencyMs, 'archive', resolve));
  }
}

describe('a joiner with an archive', () => {
  it('asks peers only for the root, although they respond sooner', async () => {
    const harness = new ArchiveHarness();
    await harness.join();
    expect(harness.chunkBytes()).toBe(CHECKPOINT.chunks.get(CHECKPOINT.root)?.length);
    expect(harness.warnings).toEqual([]);
  });

  it('takes the shared chunks from an older archived checkpoint, and the others from peers', async () => {
    const harness = new ArchiveHarness();
    harness.archived = OLDER;
    expect(await harness.join()).toBeCloseTo(0.25, 1);
    expect(harness.joiner.installs).toEqual([harness.anchor]);
  });

  it('renews its leases on peers while only the archive delivers', async () => {
    const harness = new ArchiveHarness();
    harness.latencyMs = 300;
    expect(await harness.join()).toBeLessThan(0.01);
    const renewals = harness.delivered.filter(({ to, message }) => to === 'a' && message.type === 'lease');
    expect(renewals.length).toBeGreaterThan(4);
  });

  it('fetches a corrupt chunk from a peer, without blaming one or asking the archive again', async () => {
    const harness = new ArchiveHarness();
    harness.respond = (chunks, read) => (read === 10 ? chunks.with(0, Uint8Array.of(1, 2, 3)) : chunks);
    expect(await harness.join()).toBeLessThan(0.02);
    expect(new Set(harness.requested).size).toBe(harness.requested.length);
    expect(harness.warnings).toEqual([
      { text: expect.stringMatching(/read from the archive failed/), peer: undefined },
    ]);
  });

  it('keeps using the archive after one read hangs', async () => {
    const harness = new ArchiveHarness();
    harness.respond = (chunks, read) => (read === 10 ? NEVER : chunks);
    expect(await harness.join()).toBeLessThan(0.1);
    expect(harness.sim.now).toBeLessThan(3_000);
  });

  it.each<[string, (harness: ArchiveHarness) => void]>([
    ['hangs while it opens', (harness) => Object.assign(harness, { beforeOpen: () => NEVER })],
    [
      'rejects the credentials',
      (harness) => Object.assign(harness, { beforeOpen: () => Promise.reject(DENIED) }),
    ],
    ['hangs halfway', (harness) => Object.assign(harness, { respond: failAfter(20, () => NEVER) })],
    [
      'fails halfway',
      (harness) => Object.assign(harness, { respond: failAfter(20, () => Promise.reject(OUTAGE)) }),
    ],
    [
      'loses its packs halfway',
      (harness) => Object.assign(harness, { respond: failAfter(20, async () => []) }),
    ],
  ])('finishes from peers within three seconds if the archive %s', async (_, harm) => {
    const harness = new ArchiveHarness();
    harm(harness);
    expect(await harness.join()).toBeGreaterThan(0.3);
    expect(harness.sim.now).toBeLessThan(3_000);
  });

  it('gives up on an archive that trickles', async () => {
    const harness = new ArchiveHarness();
    harness.latencyMs = 1_500;
    expect(await harness.join()).toBeGreaterThan(0.3);
    expect(harness.warnings).toMatchObject([{ text: expect.stringMatching(/archive is not usable/) }]);
  });

  it('does not retry a suspended archive in the next session', async () => {
    const harness = new ArchiveHarness();
    harness.beforeOpen = () => Promise.reject(DENIED);
    harness.joiner.start();
    await harness.sim.runUntil(() => harness.warnings.length > 0, 1_000);
    harness.joiner.stop();
    await harness.join();
    expect(harness.opens).toBe(1);
  });
});

describe('the index of the archive', () => {
  const MIB = 1024 * 1024;
  const LAGGING = { total: 64 * MIB, fetchedBytes: 2 * MIB - 1, agreed: true, isServed: true };

  /** Polls a fetcher once in each state. */
  function pollIn(...states: (typeof LAGGING)[]) {
    const [open, pick] = [vi.fn(() => NEVER), vi.fn(() => [])];
    const fetcher = new ArchiveFetcher({ open }, new ArchiveBackoff(), MIB);
    for (const { total, fetchedBytes, agreed, isServed } of states) {
      const missing = { anchor: CHECKPOINT, root: {}, bytes: { total }, fetchedBytes, wanted: 1, pick };
      const cx = {
        clock: { now: () => 0 },
        timing: { electionMs: 300 },
        snapshots: { manifests: () => [{ agreed }] },
        start: (work: () => unknown) => work(),
        wakeAfter: () => {},
      };
      fetcher.poll(missing as never, isServed, cx as never);
    }
    return { isLoaded: open.mock.calls.length > 0, holdsPeersBack: pick.mock.calls.length > 0 };
  }

  it('is not loaded by a node that lacks little of a large state', () => {
    expect(pollIn(LAGGING)).toEqual({ isLoaded: false, holdsPeersBack: false });
  });

  it.each([{ agreed: false }, { total: 63 * MIB, fetchedBytes: 0 }])('is loaded first with %o', (change) => {
    expect(pollIn({ ...LAGGING, ...change })).toEqual({ isLoaded: true, holdsPeersBack: true });
  });

  it.each([{ isServed: false }, { fetchedBytes: 2 * MIB }])(
    'is loaded beside the peers after %o',
    (change) => {
      expect(pollIn(LAGGING, { ...LAGGING, ...change })).toEqual({ isLoaded: true, holdsPeersBack: false });
    },
  );
});

function failAfter(reads: number, fail: () => Promise<Chunks>): ArchiveHarness['respond'] {
  return (chunks, read) => (read < reads ? chunks : fail());
}
