import assert from 'node:assert/strict';
import type { Snapshot } from '@smalti/core';
import type { Section } from '@smalti/core/checkpoint';
import { observeWalk } from '@smalti/core/internal';
import { BaseRecorder, isLossless } from '@smalti/raft/internal';
import { simHasher } from '@smalti/simulator';
import { KvMachine } from '../../src/index.ts';
import type { cutSnapshot } from './cut-snapshot.ts';

/**
 * Loads a full checkpoint into a new machine as a node does, and returns the base that the load records. The
 * machine gets copies of the chunks, which are overwritten after the last item.
 *
 * @param spareHeap is passed to the machine's `allowHeap`.
 * @param afterStep is called in the middle of the load.
 */
export function loadCheckpoint(
  { result: { root }, chunks }: ReturnType<typeof cutSnapshot>,
  spareHeap = 0,
  afterStep = (_: Snapshot): void => {},
) {
  const machine = new KvMachine();
  machine.allowHeap(spareHeap);
  const copies = new Map([...chunks].map(([name, bytes]) => [name, new Uint8Array(bytes)]));
  const snapshot = machine.emptySnapshot(root.machine.version);
  const section = root.sections[0] as Section;
  const recorder = new BaseRecorder(root, section, simHasher);
  const walk = observeWalk(section, root.format, simHasher, { onLeaf: (leaf) => recorder.addLeaf(leaf) });
  for (let step = walk.next(); step.done !== true;) {
    const { value } = step;
    if ('items' in value) {
      if (value.cursor === undefined) snapshot.append(value.items);
      else snapshot.appendFrom?.(value.cursor());
      afterStep(snapshot);
    }
    step = walk.next('get' in value ? value.get.map((name) => copies.get(name) ?? null) : undefined);
  }
  for (const bytes of copies.values()) bytes.fill(0xee);
  while (snapshot.finishAppending?.() === false);
  assert.ok(isLossless(snapshot));
  for (const span of snapshot.spans?.() ?? []) recorder.addSpan(span);
  machine.installSnapshot(snapshot);
  snapshot.release();
  return { machine, base: recorder.finish() };
}
