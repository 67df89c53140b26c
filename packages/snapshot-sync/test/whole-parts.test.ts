import type { PartName, SnapshotView, SnapshotWriter } from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import { makeLog } from '@smalti/sync-harness';
import { expect, it } from 'vitest';
import type { SessionContext } from '../src/context.ts';
import { MissingParts } from '../src/missing-parts.ts';
import { settingsOf } from '../src/options.ts';
import { WholeParts } from '../src/whole-parts.ts';
import { checkpointAt } from './checkpoint-at.ts';

const { manifest, root, parts } = checkpointAt(makeLog(10)[9], 500);
const names = [...parts.keys()];

/** Returns the complete chunks found in a store that has the whole checkpoint except `missing`. Each read takes `readMs`. */
function wholeWithout(missing: PartName | null, readMs = 0): WholeParts {
  let now = 0;
  const bytesOf = (name: PartName): Uint8Array | null =>
    name === missing ? null : (parts.get(name) ?? null);
  const answers: (() => void)[] = [];
  const view: Pick<SnapshotView, 'manifests' | 'has' | 'get'> = {
    manifests: () => [manifest],
    has: (name) => bytesOf(name) !== null,
    get: (name, done) => answers.push(() => done(null, bytesOf(name))),
  };
  const whole = new WholeParts(view as SnapshotView, simHasher, { now: () => now }, () => {});
  for (let answer = answers.shift(); answer !== undefined; answer = answers.shift()) {
    now += readMs;
    answer();
  }
  return whole;
}

it('a checkpoint is complete with all its parts, and incomplete without any one of them', () => {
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
    has: (name) => parts.has(name) || younger.parts.has(name),
    get: (name, done) => answers.push(() => done(null, parts.get(name) ?? younger.parts.get(name) ?? null)),
    lease: () => lease,
  };
  const cx = { hasher: simHasher, clock: { now: () => 0 }, wakeAfter: () => {} };
  const anchor = { at: manifest.anchor, root };
  const missing = new MissingParts(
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
  expect([missing.reused, missing.done]).toEqual([younger.parts.size, true]);
});
