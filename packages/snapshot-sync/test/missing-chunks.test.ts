import type { ChunkName, SnapshotWriter } from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import type { SessionContext } from '../src/context.ts';
import { MissingChunks } from '../src/missing-chunks.ts';
import { resolveSettings } from '../src/options.ts';
import { type Checkpoint, checkpointAt } from './checkpoint-at.ts';

const { manifest, root, chunks } = checkpointAt(makeLog(10)[9], 500);

it('reads for a checkpoint that is no longer wanted are ignored', () => {
  const younger = checkpointAt(makeLog(20)[19], 500);
  const answers: (() => void)[] = [];
  const lease = { root: null, renew: () => {}, release: () => {} };
  const view: Pick<SnapshotWriter, 'manifests' | 'has' | 'get' | 'lease'> = {
    manifests: () => [],
    has: (name) => chunks.has(name) || younger.chunks.has(name),
    get: (name, done) => answers.push(() => done(null, chunks.get(name) ?? younger.chunks.get(name) ?? null)),
    lease: () => lease,
  };
  const cx = { hasher: simHasher, clock: { now: () => 0 }, wakeAfter: () => {} };
  const anchor = { at: manifest.anchor, root };
  const missing = new MissingChunks(
    resolveSettings({}),
    anchor,
    view as SnapshotWriter,
    cx as never as SessionContext,
  );
  missing.fill();
  expect(answers).toHaveLength(1);
  missing.moveTo({ at: younger.at, root: younger.root });
  answers.shift()?.();
  expect([missing.reused, missing.bytes.added, missing.done]).toEqual([0, 0, false]);
  for (missing.fill(); answers.length > 0; missing.fill()) answers.shift()?.();
  expect([missing.reused, missing.done]).toEqual([younger.chunks.size, true]);
});

/** Fetches `wanted` into a store that has `own`, and counts the calls of that store. */
class Download {
  readonly stored: Map<ChunkName, Uint8Array>;
  readonly whole: Set<ChunkName>;
  readonly missing: MissingChunks;
  readonly #wanted: Checkpoint;
  reads = 0;
  lookups = 0;

  constructor(own: Checkpoint, wanted: Checkpoint) {
    this.#wanted = wanted;
    this.stored = new Map(own.chunks);
    this.whole = new Set(own.chunks.keys());
    const lookUp = (names: Pick<Set<ChunkName>, 'has'>) => (name: ChunkName) => {
      this.lookups += 1;
      return names.has(name);
    };
    const view: SnapshotWriter = {
      manifests: () => [own.manifest],
      has: lookUp(this.stored),
      hasTree: lookUp(this.whole),
      get: (name, done) => {
        this.reads += 1;
        done(null, this.stored.get(name) ?? null);
      },
      put: (batch, done) => {
        for (const [name, bytes] of batch) this.stored.set(name, bytes);
        done(null);
      },
      lease: () => ({ root: null, renew: () => {}, release: () => {} }),
    };
    const cx = { hasher: simHasher, clock: { now: () => 0 } } as never as SessionContext;
    this.missing = new MissingChunks(resolveSettings({}), wanted, view, cx);
  }

  /** Runs the download to its end, and checks that no chunk is missing. */
  finish(): void {
    const { missing } = this;
    const { chunks } = this.#wanted;
    for (let polls = 0; polls < 100 && !missing.done; polls++) {
      missing.fill();
      for (const name of missing.pick(1_000, 1e9, () => true))
        missing.arrived(name, chunks.get(name) as Uint8Array);
      missing.flush();
    }
    expect(missing.done).toBe(true);
    expect([...chunks.keys()].filter((name) => !this.stored.has(name))).toEqual([]);
  }
}

describe.each([1, 2])('a download of one change in format %i', (version) => {
  const pairOf = (count: number) =>
    makeLog(2).map((entry) => checkpointAt(entry, count, (item) => item === 7, 20_000, version)) as [
      Checkpoint,
      Checkpoint,
    ];
  const [own, wanted] = pairOf(2_000);

  it.each([2_000, 8_000])('reads nothing, and looks only along one path, among %i items', (count) => {
    const download = new Download(...pairOf(count));
    download.finish();
    expect(download.reads).toBe(0);
    expect(download.lookups).toBeLessThan(80);
  });

  it('descends into inner nodes that an interrupted download has stored', () => {
    const download = new Download(own, wanted);
    const [, ...aboveLeaf] = [...wanted.chunks].filter(([name]) => !own.chunks.has(name));
    for (const [name, bytes] of aboveLeaf) download.stored.set(name, bytes);
    download.finish();
    expect(download.reads).toBe(aboveLeaf.length);
  });

  it('fetches all skipped chunks that were lost after one install has reported one', () => {
    const download = new Download(own, wanted);
    download.finish();
    const lost = [...wanted.chunks.keys()].filter((name) => own.chunks.has(name));
    for (const name of lost) download.stored.delete(name);
    download.whole.clear();
    download.missing.repair(lost.slice(0, 1));
    download.finish();
  });
});
