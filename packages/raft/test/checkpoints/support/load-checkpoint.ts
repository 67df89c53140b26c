import type { Anchor, SmaltiError, StoreCallback } from '@smalti/core';
import { run } from '@smalti/core/steps';
import { CheckpointReader } from '../../../src/checkpoints/checkpoint-reader.ts';
import { type LoadDeps, type LoadedCheckpoint, loadSteps } from '../../../src/checkpoints/load.ts';

/** A load in progress. */
export interface Loading {
  /**
   * Cancels the load and releases its resources; `done` is not called. Does nothing if `done` was already
   * called.
   */
  cancel(): void;
}

/** Reads a checkpoint as restarts and installs do. */
export function loadCheckpoint(
  deps: LoadDeps,
  anchor: Anchor,
  done: StoreCallback<LoadedCheckpoint | null>,
): Loading {
  let over = false;
  const reader = new CheckpointReader(deps, anchor, () => over);
  run(loadSteps(reader, anchor, deps.machine), (error, loaded) => {
    if (over) {
      loaded?.machine.release();
      return;
    }
    over = true;
    done(error as SmaltiError | null, loaded ?? null);
  });
  return {
    cancel: () => {
      over = true;
    },
  };
}
