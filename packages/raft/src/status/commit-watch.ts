import type { Index } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { Driver } from '../driver/driver.ts';
import { votersOf } from '../engine/state/quorum.ts';

/**
 * The report is due after this many samples without a commit. That is twice as long as a follower takes to
 * report a stall.
 */
const MIN_SAMPLES = 20;
/** A short election timeout does not make the report come earlier than this. */
const MIN_WAIT_MS = 10_000;

type CommitDriver = Pick<Driver, 'leads' | 'commit' | 'durable' | 'term' | 'termAt' | 'view'>;

/**
 * Warns, and reports trouble in the status, if this node leads and has stored entries, but commits none for a
 * long time. That happens if the followers answer heartbeats, but the larger messages with entries never
 * reach them.
 *
 * The leader does not step down for this, because the fault may lie with any node or link. Only a commit
 * restarts the count of samples, so repeated elections do not hide the problem.
 */
export class CommitWatch {
  readonly #driver: CommitDriver;
  readonly #maxSamples: number;
  readonly #warn: (text: string) => void;
  #sampledCommit = 0 as Index;
  #sampleCount = 0;

  constructor(driver: CommitDriver, sampleMs: number, warn: (text: string) => void) {
    this.#driver = driver;
    this.#maxSamples = Math.max(MIN_SAMPLES, Math.ceil(MIN_WAIT_MS / sampleMs));
    this.#warn = warn;
  }

  get trouble(): string | null {
    const { leads, commit } = this.#driver;
    const isStuck = leads && commit === this.#sampledCommit && this.#sampleCount >= this.#maxSamples;
    return isStuck ? this.#describe() : null;
  }

  /** Called with each sample of this node's progress. */
  sample(): void {
    const { commit } = this.#driver;
    if (commit !== this.#sampledCommit) this.#sampleCount = 0;
    this.#sampledCommit = commit;
    if (awaitsFollowers(this.#driver) && ++this.#sampleCount === this.#maxSamples)
      this.#warn(this.#describe());
  }

  #describe(): string {
    const { configuration, durable, commit, matchOf } = this.#driver.view;
    const behind = votersOf(configuration).filter((key) => (matchOf(key) ?? durable) < durable);
    return (
      `this node leads, but commits nothing: the entries after ${commit} wait for ${behind.map(memberId).join(', ')}. ` +
      'Check the status of those nodes, and that large messages reach them (size limits of proxies, MTU, bandwidth)'
    );
  }
}

/**
 * Returns true if this node leads, and has stored an entry of its own term that is not committed. A sole
 * voter never waits.
 */
export function awaitsFollowers(driver: Omit<CommitDriver, 'view'>): boolean {
  return driver.leads && driver.durable > driver.commit && driver.termAt(driver.durable) === driver.term;
}
