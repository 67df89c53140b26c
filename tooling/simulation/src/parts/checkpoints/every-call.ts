import type { ErrorCode } from '@smalti/core';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { checkpointAt } from './draw-checkpoint.ts';
import type { KeptCheckpoints } from './kept-checkpoints.ts';

/** Calls every method of a store. Each must fail with this code and change nothing. */
export function refusesAll(
  program: StandaloneProgram,
  { store, kept }: KeptCheckpoints,
  code: ErrorCode,
): void {
  const { manifest, parts } = checkpointAt(1_000);
  const before = store.manifests();
  const what = 'checkpoints of which nothing is to be had';
  program.refused<Uint8Array | null>(what, code, (done) =>
    store.get(kept[0]?.manifest.root ?? manifest.root, done),
  );
  program.refused(what, code, (done) => store.put(parts, done));
  program.refused(what, code, (done) => store.commit(manifest, done));
  program.refused(what, code, (done) => store.drop(kept[0]?.manifest.anchor ?? manifest.anchor, done));
  check(store.manifests() === before, 'a refused call changes no checkpoints');
}
