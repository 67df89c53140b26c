import { keyOf } from '@smalti/core/internal';
import type { TaskHooks } from '@smalti/core-internal';
import { membershipRetryMs } from '../engine/timing.ts';
import type { GroupComponents } from './components.ts';

const POLL_INTERVAL_MS = 10;
/** A request to transfer leadership counts as withdrawn once this many retries of it have not arrived. */
const MAX_MISSED_REQUESTS = 3;
const MAX_LOGGED_KEYS = 5;

/**
 * Makes the leader of a service wait for its running actions before it shuts down or hands over leadership.
 * An action is an asynchronous task with outside effects, and the end of the leadership would abort it.
 *
 * While the leader waits ("drains"), it starts no new action. The wait ends when no action runs, or after
 * `actionDrainTimeoutMs`. This class never aborts an action itself.
 */
export class ActionDrain {
  readonly #group: GroupComponents;
  readonly #service: TaskHooks;
  /** The time until which a shutdown waits for actions, or null if no shutdown has begun. */
  #shutdownDeadline: number | null = null;
  /**
   * A request for a handover waits for actions until `deadline`. If its sender stops retrying, the request
   * counts as withdrawn at `expiresAt`, and actions may start again.
   */
  #handover = { deadline: 0, expiresAt: Number.NEGATIVE_INFINITY };
  /** The last term in which a wait has timed out. The warning is logged once in each term. */
  #lastTimeoutTerm = 0;

  constructor(group: GroupComponents, service: TaskHooks) {
    this.#group = group;
    this.#service = service;
  }

  /**
   * True while no action may start, because this node is shutting down, is handing over leadership, or is no
   * longer a voter.
   */
  get isDraining(): boolean {
    const { self, consensus, platform } = this.#group;
    if (this.#shutdownDeadline !== null || platform.clock.now() < this.#handover.expiresAt) return true;
    return (
      consensus.view?.transferTo != null ||
      !consensus.configuration.voters.some((voter) => keyOf(voter) === self)
    );
  }

  /**
   * Begins the drain for a shutdown: this node starts no more actions, even if it is elected later. The first
   * call sets the deadline.
   * @returns a promise that resolves when the wait is over, or null if there is nothing to wait for.
   */
  stop(timeoutMs = this.#group.options.actionDrainTimeoutMs): Promise<void> | null {
    const { clock } = this.#group.platform;
    this.#shutdownDeadline ??= clock.now() + timeoutMs;
    const deadline = this.#shutdownDeadline;
    if (!this.#mustWait(deadline)) return null;
    return new Promise((resolve) => {
      const poll = (): void =>
        void (this.#mustWait(deadline) ? clock.setTimer(POLL_INTERVAL_MS, poll) : resolve());
      poll();
    });
  }

  /**
   * Returns true if a request that would end this leadership must be refused for now, because actions still
   * run. The request's sender retries, and each retry calls this method again.
   * @param mayWait false if the sender is about to time out, which ends the wait at once.
   */
  mustDelayHandover(mayWait: boolean): boolean {
    const { platform, options } = this.#group;
    const now = platform.clock.now();
    const deadline =
      now < this.#handover.expiresAt ? this.#handover.deadline : now + options.actionDrainTimeoutMs;
    const mustWait = this.#mustWait(mayWait ? (this.#shutdownDeadline ?? deadline) : now);
    this.#handover = {
      deadline,
      expiresAt: mustWait ? now + MAX_MISSED_REQUESTS * membershipRetryMs(options.timing) : now,
    };
    return mustWait;
  }

  /**
   * Returns true if actions still run and the deadline has not passed. After the deadline, it warns of them.
   */
  #mustWait(deadline: number): boolean {
    const { consensus, health, platform } = this.#group;
    const running = consensus.leads && !health.isEnded ? this.#service.runningActions() : [];
    if (running.length === 0) return false;
    if (platform.clock.now() < deadline) return true;
    if (this.#lastTimeoutTerm !== consensus.term) {
      const text =
        'the wait for running actions has timed out, so they are aborted when this node stops leading: raise actionDrainTimeoutMs (--action-drain-timeout), and the timeout of the request. smalti run-task KEY restarts an aborted action';
      const keys = running.slice(0, MAX_LOGGED_KEYS).map(({ key }) => JSON.stringify(key));
      platform.logger.warn(text, { count: running.length, tasks: keys.join(', ') });
    }
    this.#lastTimeoutTerm = consensus.term;
    return false;
  }
}
