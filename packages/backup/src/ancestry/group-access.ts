import { type Clock, onAbort } from '@smalti/core';
import type { Ancestry, AncestryPort } from '@smalti/core-internal';
import type { LogSource } from '../upload/segment-upload.ts';

/** Uploads go on after this long if the group has not applied an entry that they asked for. */
const ENTRY_TIMEOUT_MS = 10_000;

/**
 * Gives the writer of an archive access to its Raft group, for one term in which this node leads. The writer
 * can read the log and its ancestry, check whether an entry belongs to this term, and propose an entry. A
 * proposal times out, so that a group which cannot commit does not block the uploads.
 */
export class GroupAccess {
  readonly source: LogSource;
  readonly ancestry: AncestryPort;
  /**
   * When the archive first had an epoch of this term, on the monotonic clock. Other writers can see this
   * leader from then on.
   */
  announcedAt: number | null = null;
  readonly #term: number;
  readonly #clock: Clock;
  /** The lowest index that is known to lie in this term or a later one. */
  #indexInTerm = Infinity;

  constructor(source: LogSource, ancestry: AncestryPort, term: number, clock: Clock) {
    this.source = source;
    this.ancestry = ancestry;
    this.#term = term;
    this.#clock = clock;
  }

  /**
   * Returns true if the applied entry lies in this term, so that no earlier leader has committed anything
   * after it.
   */
  async isInTerm({ index }: Pick<Ancestry, 'index'>): Promise<boolean> {
    if (index >= this.#indexInTerm) return true;
    const [entry] = await this.source.log.read(index, 1);
    if ((entry?.term ?? 0) < this.#term) return false;
    this.#indexInTerm = index;
    return true;
  }

  /**
   * Asks the group for an entry. Resolves with null once that is applied, or with the reason why it is not.
   */
  async propose(method: 'appendEntry' | 'switchLayout', signal: AbortSignal): Promise<string | null> {
    const attempt = new AbortController();
    const unsubscribe = onAbort([signal], (reason) => attempt.abort(reason));
    const timer = this.#clock.setTimer(ENTRY_TIMEOUT_MS, () =>
      attempt.abort(new Error(`timed out after ${ENTRY_TIMEOUT_MS} ms`)),
    );
    try {
      await this.ancestry[method](attempt.signal);
      return null;
    } catch (error) {
      signal.throwIfAborted();
      return error instanceof Error ? error.message : String(error);
    } finally {
      timer.cancel();
      unsubscribe();
    }
  }
}
