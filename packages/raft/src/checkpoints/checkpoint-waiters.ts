import { type Anchor, type Index, onAbort, type SmaltiError } from '@smalti/core';
import { callAbortedError, callError } from '../api/errors.ts';

interface Waiter {
  readonly wantedIndex: Index;
  readonly settle: (error: SmaltiError | null, anchor: Anchor | null) => void;
}

/** The callers on this node that wait for a checkpoint. */
export class CheckpointWaiters {
  /** The index of the newest checkpoint that a caller has received, or 0. */
  takenIndex = 0 as Index;
  readonly #waiting = new Set<Waiter>();
  readonly #onTaken: () => void;

  /** @param onTaken called when `takenIndex` has risen. */
  constructor(onTaken: () => void) {
    this.#onTaken = onTaken;
  }

  /** The highest index that a waiter needs in a checkpoint, or 0. */
  get wantedIndex(): Index {
    if (this.#waiting.size === 0) return 0 as Index;
    return Math.max(...[...this.#waiting].map((take) => take.wantedIndex)) as Index;
  }

  /** Resolves with the first checkpoint at or after `wanted`, which passes through `deliver`. */
  waitForCheckpoint(
    wanted: Index,
    signal: AbortSignal | undefined,
    deliver: (anchor: Anchor) => Anchor,
  ): Promise<Anchor> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(callAbortedError('none'));
      const take: Waiter = {
        wantedIndex: wanted,
        settle: (error, anchor) => {
          this.#waiting.delete(take);
          unsubscribe();
          if (anchor !== null) resolve(deliver(anchor));
          else reject(error);
        },
      };
      const unsubscribe = onAbort([signal], () => take.settle(callAbortedError('none'), null));
      this.#waiting.add(take);
    });
  }

  /** Records that a caller receives the checkpoint, and returns it. */
  noteTaken(anchor: Anchor): Anchor {
    if (anchor.at.index > this.takenIndex) {
      this.takenIndex = anchor.at.index;
      this.#onTaken();
    }
    return anchor;
  }

  /** Resolves waiters with a checkpoint that is agreed and completely stored. */
  resolveWith(anchor: Anchor): void {
    for (const take of [...this.#waiting]) if (take.wantedIndex <= anchor.at.index) take.settle(null, anchor);
  }

  /** Rejects the waiters that depended on the checkpoint at log index `marker`. */
  failed(marker: Index, why: string): void {
    for (const take of [...this.#waiting]) {
      if (take.wantedIndex > marker) continue;
      const text = `the checkpoint at ${marker} failed on this node: ${why}`;
      take.settle(callError('CHECKPOINT_FAILED', text, 'none'), null);
    }
  }

  failAll(why: SmaltiError): void {
    for (const take of [...this.#waiting]) take.settle(why, null);
  }
}
