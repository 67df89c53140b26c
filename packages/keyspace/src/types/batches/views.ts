/* The limits and shapes of batches, which clients need too. Texts are latin1, and times are group time. */
import { PackedReader, packedText } from '../jobs/packed-text.ts';
import type { JobState } from '../jobs/views.ts';

export const MAX_BATCH_NAME_BYTES = 256;
/**
 * One put with a batch, a hold or a deadline adds at most this many jobs, because each costs several writes.
 */
export const MAX_LINKED_JOBS_PER_PUT = 10_000;

/**
 * Names one run of a batch. A run is identified by the token that it got at its start. In a request, 0 stands
 * for the newest run.
 */
export interface RunReference {
  readonly name: string;
  readonly run: number;
}

/** The runs to which a job refers. A job keeps its links until it is neither live nor dead. */
export interface Links {
  /** The run of which the job is a member. */
  readonly batch: RunReference | null;
  /** The run for which the job waits, or has waited. */
  readonly after: RunReference | null;
  /** True if the job is released even if members of `after` have failed. */
  readonly runsAnyway: boolean;
}

export function encodeLinks({ batch, after, runsAnyway }: Links): string {
  return packedText(batch?.name ?? '', batch?.run ?? 0, after?.name ?? '', after?.run ?? 0, +runsAnyway);
}

export function decodeLinks(text: string | null | undefined): Links {
  const reader = new PackedReader(text ?? '');
  const reference = (): RunReference | null => {
    const [name, run] = [reader.text(), reader.number()];
    return run === 0 ? null : { name, run };
  };
  return { batch: reference(), after: reference(), runsAnyway: reader.number() === 1 };
}

export interface BatchView extends RunReference {
  readonly createdAt: number;
  readonly unfinished: number;
  readonly completed: number;
  readonly failed: number;
  /** The number of jobs that wait for the run. */
  readonly held: number;
  readonly hasEnded: boolean;
  readonly isCancelled: boolean;
  /** The estimated memory of the lists of members and held jobs, with the results. */
  readonly bytes: number;
}

export interface MemberView {
  readonly id: string;
  readonly queue: string;
  /** A member whose queue was deleted is `cancelled`. A dead member stays `dead` when it is removed. */
  readonly state: JobState;
  /**
   * The result as JSON, or empty for `undefined`. A completed member lacks this field if its result was
   * dropped.
   */
  readonly result?: string | undefined;
  /** Why the member died, while it is in the dead-letter queue. */
  readonly reason?: string | undefined;
  /** The run for which the member is held. */
  readonly after?: RunReference | undefined;
}

export interface BatchPage {
  readonly batch: BatchView;
  readonly members: readonly MemberView[];
  /** The cursor of the next page; null after the last. */
  readonly next: string | null;
}

export interface CancelledPage {
  readonly cancelled: number;
  /** The fields of the command that continues the work; null at the end. */
  readonly next: { readonly run: number; readonly before: string } | null;
}
