import type { SnapshotWriter } from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import { makeLog } from '@smalti/sync-harness';
import { expect, it } from 'vitest';
import type { SessionContext } from '../src/context.ts';
import { MissingChunks } from '../src/missing-chunks.ts';
import { resolveSettings } from '../src/options.ts';
import { checkpointAt } from './checkpoint-at.ts';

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
