import { type ChunkArchive, type ChunkName, type ChunkRead, SmaltiError } from '@smalti/core';
import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { Bench } from './bench.ts';
import { type Checkpoint, checkpointAt } from './checkpoint-at.ts';

const SOURCE = makeLog(600);
const OLDER = checkpointAt(SOURCE[399], 8_000, (item) => item < 2_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 8_000);
const NEVER = new Promise<never>(() => {});
const OUTAGE = new SmaltiError('ARCHIVE_FAILED', 'connection refused', { retryable: true });
const DENIED = new SmaltiError('ARCHIVE_FAILED', 'access denied');

type Chunks = readonly (Uint8Array | null)[];

/** A joiner with two peers, and an archive that responds more slowly than they do. */
class ArchiveBench extends Bench {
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
    const bench = new ArchiveBench();
    await bench.join();
    expect(bench.chunkBytes()).toBe(CHECKPOINT.chunks.get(CHECKPOINT.root)?.length);
    expect(bench.warnings).toEqual([]);
  });

  it('takes the shared chunks from an older archived checkpoint, and the others from peers', async () => {
    const bench = new ArchiveBench();
    bench.archived = OLDER;
    expect(await bench.join()).toBeCloseTo(0.25, 1);
    expect(bench.joiner.installs).toEqual([bench.anchor]);
  });

  it('renews its leases on peers while only the archive delivers', async () => {
    const bench = new ArchiveBench();
    bench.latencyMs = 300;
    expect(await bench.join()).toBeLessThan(0.01);
    const renewals = bench.delivered.filter(({ to, message }) => to === 'a' && message.type === 'lease');
    expect(renewals.length).toBeGreaterThan(4);
  });

  it('fetches a corrupt chunk from a peer, without blaming one or asking the archive again', async () => {
    const bench = new ArchiveBench();
    bench.respond = (chunks, read) => (read === 10 ? chunks.with(0, Uint8Array.of(1, 2, 3)) : chunks);
    expect(await bench.join()).toBeLessThan(0.02);
    expect(new Set(bench.requested).size).toBe(bench.requested.length);
    expect(bench.warnings).toEqual([
      { text: expect.stringMatching(/read from the archive failed/), peer: undefined },
    ]);
  });

  it('keeps using the archive after one read hangs', async () => {
    const bench = new ArchiveBench();
    bench.respond = (chunks, read) => (read === 10 ? NEVER : chunks);
    expect(await bench.join()).toBeLessThan(0.1);
    expect(bench.sim.now).toBeLessThan(3_000);
  });

  it.each<[string, (bench: ArchiveBench) => void]>([
    ['hangs while it opens', (bench) => Object.assign(bench, { beforeOpen: () => NEVER })],
    [
      'rejects the credentials',
      (bench) => Object.assign(bench, { beforeOpen: () => Promise.reject(DENIED) }),
    ],
    ['hangs halfway', (bench) => Object.assign(bench, { respond: failAfter(20, () => NEVER) })],
    [
      'fails halfway',
      (bench) => Object.assign(bench, { respond: failAfter(20, () => Promise.reject(OUTAGE)) }),
    ],
    ['loses its packs halfway', (bench) => Object.assign(bench, { respond: failAfter(20, async () => []) })],
  ])('finishes from peers within three seconds if the archive %s', async (_, harm) => {
    const bench = new ArchiveBench();
    harm(bench);
    expect(await bench.join()).toBeGreaterThan(0.3);
    expect(bench.sim.now).toBeLessThan(3_000);
  });

  it('gives up on an archive that trickles', async () => {
    const bench = new ArchiveBench();
    bench.latencyMs = 1_500;
    expect(await bench.join()).toBeGreaterThan(0.3);
    expect(bench.warnings).toMatchObject([{ text: expect.stringMatching(/archive is not usable/) }]);
  });

  it('does not retry a suspended archive in the next session', async () => {
    const bench = new ArchiveBench();
    bench.beforeOpen = () => Promise.reject(DENIED);
    bench.joiner.start();
    await bench.sim.runUntil(() => bench.warnings.length > 0, 1_000);
    bench.joiner.stop();
    await bench.join();
    expect(bench.opens).toBe(1);
  });
});

function failAfter(reads: number, fail: () => Promise<Chunks>): ArchiveBench['respond'] {
  return (chunks, read) => (read < reads ? chunks : fail());
}
