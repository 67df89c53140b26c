import { type Anchor, type Index, onAbort, type SmaltiError } from '@smalti/core';
import { callAbortedError, callError } from '../api/errors.ts';

interface Waiter {
  readonly wantedIndex: Index;
  readonly settle: (error: SmaltiError | null, anchor: Anchor | null) => void;
}

/** The callers on this node that wait for a checkpoint. */
export class CheckpointWaiters {
  readonly #waiting = new Set<Waiter>();

  /** The highest index that a waiter needs in a checkpoint, or 0. */
  get wantedIndex(): Index {
    return Math.max(0, ...[...this.#waiting].map((take) => take.wantedIndex)) as Index;
  }

  /** Resolves with the first checkpoint at or after `wanted`. */
  waitForCheckpoint(wanted: Index, signal: AbortSignal | undefined): Promise<Anchor> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(callAbortedError('none'));
      const take: Waiter = {
        wantedIndex: wanted,
        settle: (error, anchor) => {
          this.#waiting.delete(take);
          unsubscribe();
          if (anchor !== null) resolve(anchor);
          else reject(error);
        },
      };
      const unsubscribe = onAbort([signal], () => take.settle(callAbortedError('none'), null));
      this.#waiting.add(take);
    });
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
