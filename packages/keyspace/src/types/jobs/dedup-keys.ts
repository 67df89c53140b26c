import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { SINCE } from '../../operation/versions.ts';
import type { JobRecord } from './job-record.ts';
import { PackedReader, packedText } from './packed-text.ts';
import type { StoredPart } from './stored-part.ts';

/**
 * A queue's deduplication keys. One job holds a key at a time. A job may release its key when it starts, so
 * that another one can be put. From state machine version 5, that next holder waits until the started job has
 * ended: both would refresh the same data, and the older one could write last.
 */
export class DedupKeys {
  readonly #holders: StoredPart;
  /** For each key, the id of the started job, and the id of the next holder if that job is due. */
  readonly #startedJobs: StoredPart;

  constructor(holders: StoredPart, started: StoredPart) {
    this.#holders = holders;
    this.#startedJobs = started;
  }

  holderOf(dedupKey: string): string | undefined {
    return this.#holders.text(dedupKey);
  }

  /** Returns the id of the live job that has released the key after its start. */
  startedWith(dedupKey: string): string | undefined {
    return this.#readStarted(dedupKey)?.startedId;
  }

  /**
   * Takes a key for a job, for good or until the group time `until`. Returns the id of the job that holds the
   * key afterwards.
   */
  claim(dedupKey: string, id: string, until: number | null): string {
    const holder = this.holderOf(dedupKey);
    if (holder !== undefined) return holder;
    this.#holders.set(dedupKey, until === null ? id : { value: id, at: coarseExpiry(until) });
    return id;
  }

  /** Releases the key of a job that starts, or that is cancelled while it runs. */
  start(job: JobRecord, version: number): void {
    if (this.#release(job) && version >= SINCE.startedJobKeys)
      this.#startedJobs.set(job.header.dedupKey, packedText(job.id, ''));
  }

  /** Returns true if the job must wait for a started job. */
  isBehind({ id, header: { dedupKey } }: JobRecord): boolean {
    return dedupKey !== '' && this.#readStarted(dedupKey) !== null && this.holderOf(dedupKey) === id;
  }

  /** Records whether a job that is behind a started job is due. */
  setDue({ id, header: { dedupKey } }: JobRecord, isDue: boolean): void {
    this.#startedJobs.set(dedupKey, packedText(this.startedWith(dedupKey) ?? '', isDue ? id : ''));
  }

  /** Releases the key of a job that ends. Returns the id of a due job that has waited for it, or null. */
  end(job: JobRecord): string | null {
    const { dedupKey } = job.header;
    if (dedupKey === '') return null;
    this.#release(job);
    const pair = this.#readStarted(dedupKey);
    if (pair?.startedId !== job.id) return null;
    this.#startedJobs.delete(dedupKey);
    return pair.dueId || null;
  }

  /** A job that has released its key at its start may find that another job has taken it. */
  #release({ id, header: { dedupKey } }: JobRecord): boolean {
    const isHolder = /* mark: dedup-holder */ this.holderOf(dedupKey) === id;
    if (isHolder) /* mark: frees-dedup-key */ this.#holders.delete(dedupKey);
    return isHolder;
  }

  #readStarted(dedupKey: string): { readonly startedId: string; readonly dueId: string } | null {
    const text = this.#startedJobs.text(dedupKey);
    if (text === undefined) return null;
    const reader = new PackedReader(text);
    return { startedId: reader.text(), dueId: reader.text() };
  }
}
