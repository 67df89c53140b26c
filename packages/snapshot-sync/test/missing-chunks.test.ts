import type { ChunkName, SnapshotView, SnapshotWriter } from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import { makeLog } from '@smalti/sync-harness';
import { expect, it } from 'vitest';
import type { SessionContext } from '../src/context.ts';
import { MissingChunks } from '../src/missing-chunks.ts';
import { settingsOf } from '../src/options.ts';
import { WholeChunks } from '../src/whole-chunks.ts';
import { checkpointAt } from './checkpoint-at.ts';

const { manifest, root, chunks } = checkpointAt(makeLog(10)[9], 500);
const names = [...chunks.keys()];

/** Returns the complete chunks found in a store that has the whole checkpoint except `missing`. Each read takes `readMs`. */
function wholeWithout(missing: ChunkName | null, readMs = 0): WholeChunks {
  let now = 0;
  const bytesOf = (name: ChunkName): Uint8Array | null =>
    name === missing ? null : (chunks.get(name) ?? null);
  const answers: (() => void)[] = [];
  const view: Pick<SnapshotView, 'manifests' | 'has' | 'get'> = {
    manifests: () => [manifest],
    has: (name) => bytesOf(name) !== null,
    get: (name, done) => answers.push(() => done(null, bytesOf(name))),
  };
  const whole = new WholeChunks(view as SnapshotView, simHasher, { now: () => now }, () => {});
  for (let answer = answers.shift(); answer !== undefined; answer = answers.shift()) {
    now += readMs;
    answer();
  }
  return whole;
}

it('a checkpoint is complete with all its chunks, and incomplete without any one of them', () => {
  const whole = wholeWithout(null);
  expect([whole.done, names.every((name) => whole.has(name))]).toEqual([true, true]);
  for (const missing of names) {
    const found = wholeWithout(missing);
    expect([found.done, found.has(root)]).toEqual([true, false]);
  }
});

it('a scan that would outlast the stall timeout of the session is abandoned, and trusts nothing', () => {
  const slow = wholeWithout(null, 20_000);
  expect([slow.done, names.some((name) => slow.has(name))]).toEqual([true, false]);
});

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
    settingsOf({}),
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
