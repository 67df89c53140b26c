import type { StoreCallback } from '@smalti/core';
import { blame } from '../suite/expect.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { randomCheckpoint } from './checkpoints.ts';
import type { SnapshotStoreFixture } from './fixture.ts';

/** A checkpoint of this size has about five chunks. */
const CHECKPOINT_BYTES = 100_000;
const MAX_STEPS = 100;

/** Cases that crash the store ever later in one operation, until that operation completes. */
export const atomicCases: readonly SnapshotStoreCase[] = [
  {
    id: 'atomic-put',
    title: 'has each chunk of a put whole or not at all, after a crash at any point',
    requires: ['crash'],
    async run(fixture, seed) {
      let store = await fixture.openForPuts();
      for (let steps = 1, isDone = false; !isDone && steps < MAX_STEPS; steps = nextStep(steps)) {
        const next = randomCheckpoint(steps, CHECKPOINT_BYTES);
        isDone = await crashDuring(fixture, steps, seed, (done) => store.put(next.chunks, done));
        await blame(
          'a put is not atomic for each chunk: a crash must leave a whole value or none under each key, also in a batch. After a crash during a put',
          async () => {
            store = await fixture.openForPuts();
            // A node that catches up fetches only the chunks that its store lacks.
            await fixture.put(store, new Map([...next.chunks].filter(([name]) => !store.has(name))));
            await fixture.commit(store, next.manifest);
            await fixture.expectComplete(store, next);
          },
        );
        await fixture.drop(store, next);
      }
    },
  },
  {
    id: 'atomic-commit',
    title: 'has the old or the new manifest, after a crash at any point of its replacement',
    requires: ['crash'],
    async run(fixture, seed) {
      let store = await fixture.open();
      for (let steps = 1, isDone = false; !isDone && steps < MAX_STEPS; steps = nextStep(steps)) {
        const next = randomCheckpoint(steps, 100);
        await fixture.save(store, next);
        const agreed = { ...next.manifest, agreed: true };
        isDone = await crashDuring(fixture, steps, seed, (done) => store.commit(agreed, done));
        await blame(
          'a manifest is not replaced atomically: a crash must leave the old value or the new one. After a crash during a commit',
          async () => {
            store = await fixture.open();
            await fixture.expectComplete(store, next);
          },
        );
      }
    },
  },
];

/** The first steps are all tried. The later ones thin out, because each start of a real process is slow. */
function nextStep(steps: number): number {
  return steps + 1 + Math.floor(steps / 16);
}

/** Submits an operation, and crashes the store after `steps`. Returns true if the operation had completed. */
async function crashDuring(
  { harness }: SnapshotStoreFixture,
  steps: number,
  seed: number,
  submit: (done: StoreCallback) => void,
): Promise<boolean> {
  let isDone = false;
  submit(() => {
    isDone = true;
  });
  await harness.pass(steps);
  await harness.crash(seed * MAX_STEPS + steps);
  return isDone;
}
