import { keyOf, type TaskHooks } from '@smalti/core/internal';
import { membershipRetryMs } from '../engine/timing.ts';
import type { GroupComponents } from './components.ts';

const POLL_INTERVAL_MS = 10;
/** A request for a handover counts as withdrawn once this many of its repetitions have not arrived. */
const MAX_MISSED_REQUESTS = 3;
const MAX_LOGGED_KEYS = 5;

/** Lets the running actions of a service finish before this node gives up leading. It aborts none: only the end of the leadership does. */
export class ActionDrain {
  readonly #group: GroupComponents;
  readonly #service: TaskHooks;
  #stopDeadline: number | null = null;
  /** The drain for a handover ends by itself at `lapsesAt`, unless the request is repeated. */
  #handover = { deadline: 0, lapsesAt: Number.NEGATIVE_INFINITY };
  #warnedTerm = 0;

  constructor(group: GroupComponents, service: TaskHooks) {
    this.#group = group;
    this.#service = service;
  }

  /** Implements `TaskRunnerHost.isDraining`. */
  get isDraining(): boolean {
    const { self, consensus, platform } = this.#group;
    if (this.#stopDeadline !== null || platform.clock.now() < this.#handover.lapsesAt) return true;
    return (
      consensus.view?.transferTo != null ||
      !consensus.configuration.voters.some((voter) => keyOf(voter) === self)
    );
  }

  /**
   * Keeps this node from starting actions for good, even if it is elected later. Returns null if no action must be awaited. The first
   * call sets the deadline.
   */
  stop(timeoutMs = this.#group.options.actionDrainTimeoutMs): Promise<void> | null {
    const { clock } = this.#group.platform;
    this.#stopDeadline ??= clock.now() + timeoutMs;
    const deadline = this.#stopDeadline;
    if (!this.#mustWait(deadline)) return null;
    return new Promise((resolve) => {
      const poll = (): void =>
        void (this.#mustWait(deadline) ? clock.setTimer(POLL_INTERVAL_MS, poll) : resolve());
      poll();
    });
  }

  /** Receives each repetition of a request that would end this leadership, and returns true while that request must wait. */
  delaysHandover(mayWait: boolean): boolean {
    const { platform, options } = this.#group;
    const now = platform.clock.now();
    const deadline =
      now < this.#handover.lapsesAt ? this.#handover.deadline : now + options.actionDrainTimeoutMs;
    const mustWait = this.#mustWait(mayWait ? (this.#stopDeadline ?? deadline) : now);
    this.#handover = {
      deadline,
      lapsesAt: mustWait ? now + MAX_MISSED_REQUESTS * membershipRetryMs(options.timing) : now,
    };
    return mustWait;
  }

  #mustWait(deadline: number): boolean {
    const { consensus, health, platform } = this.#group;
    const running = consensus.leads && !health.isEnded ? this.#service.runningActions() : [];
    if (running.length === 0) return false;
    if (platform.clock.now() < deadline) return true;
    if (this.#warnedTerm !== consensus.term) {
      const text =
        'the wait for running actions has timed out, so they are aborted when this node stops leading: raise actionDrainTimeoutMs (--action-drain-timeout), and the timeout of the request. smalti run-task KEY restarts an aborted action';
      const keys = running.slice(0, MAX_LOGGED_KEYS).map(({ key }) => JSON.stringify(key));
      platform.logger.warn(text, { count: running.length, tasks: keys.join(', ') });
    }
    this.#warnedTerm = consensus.term;
    return false;
  }
}
