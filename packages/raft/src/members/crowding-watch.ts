import { backoffMs, type MemberKey } from '@smalti/core';
import { keyOf, memberId } from '@smalti/core/internal';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import { type ElectionTiming, membershipRetryMs } from '../engine/timing.ts';
import { memoryShortageAdvice } from './crowding.ts';
import type { MemberMemory } from './member-memory.ts';
import type { Presences } from './presences.ts';

/**
 * A leader hands over once it has been over its limit for this long. The working memory of one large command
 * is gone by then.
 */
const HANDOVER_AFTER_MS = 5_000;
/**
 * The pause between handovers doubles up to this, because the application's memory may follow the leadership.
 */
const MAX_HANDOVER_PAUSE_MS = 300_000;
const WARN_EVERY_MS = 60_000;

interface CrowdingContext
  extends Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'actionDrain' | 'note' | 'wake'> {
  readonly memory: Pick<MemberMemory, 'overLimit' | 'useOf' | 'maySucceed'>;
  readonly presences: Pick<Presences, 'stateOf'>;
}

/**
 * Reacts to *crowded* voters that have reached their memory limit. A voter is crowded if its application,
 * rather than the replicated state, takes its memory (see `crowding.ts`). The group keeps accepting writes if
 * it has a quorum without such a voter, but the voter may crash. So the leader logs a warning for a follower
 * in that condition, and transfers leadership after five seconds in that condition itself.
 */
export class CrowdingWatch {
  readonly #context: CrowdingContext;
  readonly #checkTimer: Retry;
  /** Since when this node has been over its limit, or null. */
  #overLimitSince: number | null = null;
  #handoverCount = 0;
  #nextHandoverAt = 0;
  #nextWarningAt = 0;

  constructor(context: CrowdingContext, timing: ElectionTiming) {
    this.#context = context;
    // The wait for running actions lapses unless it is asked for as often as a membership request is
    // repeated.
    this.#checkTimer = new Retry(context.platform.clock, membershipRetryMs(timing), () => this.#check());
  }

  /** Describes this node's memory if it is over its limit; otherwise null. */
  get trouble(): string | null {
    const { self, memory } = this.#context;
    return memory.overLimit.includes(self) ? this.#describe(self) : null;
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    if (this.#context.memory.overLimit.length > 0) this.#checkTimer.schedule();
  }

  close(): void {
    this.#checkTimer.close();
  }

  #check(): void {
    const { self, platform, consensus, memory } = this.#context;
    const now = platform.clock.now();
    this.poll();
    this.#overLimitSince = memory.overLimit.includes(self) ? (this.#overLimitSince ?? now) : null;
    if (!consensus.leads) return;
    const others = memory.overLimit.filter((key) => key !== self);
    if (others.length > 0 && now >= this.#nextWarningAt) {
      this.#nextWarningAt = now + WARN_EVERY_MS;
      for (const key of others) this.#context.note('warn', this.#describe(key));
    }
    const isLasting = now >= (this.#overLimitSince ?? now) + HANDOVER_AFTER_MS;
    if (/* mark: crowded-leader-hands-over */ isLasting && now >= this.#nextHandoverAt) this.#handOver(now);
  }

  #handOver(now: number): void {
    const { consensus, memory, presences, actionDrain } = this.#context;
    const successors = consensus.configuration.voters
      .toSorted((a, b) => Number(a.preference !== 'normal') - Number(b.preference !== 'normal'))
      .map(keyOf)
      .filter((key) => memory.maySucceed(key) && !presences.stateOf(key).leaving);
    if (successors.length === 0 || actionDrain?.mustDelayHandover(true)) return;
    if (now >= this.#nextHandoverAt + MAX_HANDOVER_PAUSE_MS) this.#handoverCount = 0;
    // The first choice may be unable to win, so each try begins with another voter.
    const order = [...successors.slice(this.#handoverCount % successors.length), ...successors];
    this.#nextHandoverAt = now + backoffMs(HANDOVER_AFTER_MS, this.#handoverCount++, MAX_HANDOVER_PAUSE_MS);
    const successor = order.find((key) => consensus.transfer(key) === null);
    if (successor === undefined) return;
    this.#context.note(
      'warn',
      `chose ${memberId(successor)} as the next leader because this node is out of memory`,
    );
    this.#context.wake();
  }

  #describe(key: MemberKey): string {
    const advice = memoryShortageAdvice(this.#context.memory.useOf(key) ?? undefined, 'delete data');
    return `${memberId(key)} is out of memory and may crash, but the group keeps accepting writes: ${advice}`;
  }
}
