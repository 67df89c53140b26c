import { backoffMs, type Index, type MemberKey } from '@smalti/core';
import { keyOf, memberId } from '@smalti/core/internal';
import type { StallStatus } from '../api/status.ts';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { Driver } from '../driver/driver.ts';
import { hasQuorum } from '../engine/state/quorum.ts';
import type { ElectionTiming } from '../engine/timing.ts';
import type { GroupEvents } from '../status/events.ts';
import type { Health } from '../status/health.ts';
import { describeStall } from '../status/stall-detector.ts';
import type { MemberMemory } from './member-memory.ts';
import type { Presences } from './presences.ts';

/**
 * The pause between a stalled leader's transfers starts at the maximum election timeout, and doubles up to
 * this multiple of it.
 */
const MAX_PAUSE_FACTOR = 30;

/** The services that {@link MemberStalls} needs from its group. */
interface StallContext extends Pick<GroupContext, 'self' | 'platform' | 'applied' | 'note' | 'wake'> {
  readonly presences: Pick<Presences, 'own' | 'stateOf' | 'announce'>;
  readonly memory: Pick<MemberMemory, 'update'>;
  readonly events: Pick<GroupEvents, 'emit'>;
  readonly health: Pick<Health, 'isReadable' | 'isLoading'>;
}

type StallDriver = Pick<Driver, 'leads' | 'leader' | 'configuration' | 'step' | 'transfer'>;

/**
 * Shares the members' verdicts on their own progress with the peers and the engine, and moves leadership away
 * from a stalled node.
 */
export class MemberStalls {
  readonly #context: StallContext;
  readonly #driver: StallDriver;
  readonly #timing: ElectionTiming;
  readonly #stalledMembers = new Set<MemberKey>();
  /** Limits the rate at which this node announces its applied index. */
  readonly #announceTimer: Retry;
  /** The members whose stall was reported in an event. A member that only loads its state causes none. */
  readonly #reportedMembers = new Set<MemberKey>();
  #hasOwnStall = false;
  #transferAttempts = 0;
  #nextTransferAt = 0;

  constructor(context: StallContext, driver: StallDriver, timing: ElectionTiming) {
    this.#context = context;
    this.#driver = driver;
    this.#timing = timing;
    this.#announceTimer = new Retry(context.platform.clock, timing.heartbeatMs, () =>
      context.presences.announce({ applied: this.#appliedIndexToAnnounce() }),
    );
  }

  has(member: MemberKey): boolean {
    return this.#stalledMembers.has(member);
  }

  /** True if this node is stalled, and the other voters are not a quorum without the stalled ones. */
  get isGroupStalled(): boolean {
    return this.has(this.#context.self) && !hasQuorum(this.#driver.configuration, (key) => !this.has(key));
  }

  /** Acts on this node's verdict. Called after each sample of its progress. */
  onOwnVerdict(stall: StallStatus | null): void {
    if ((stall !== null) !== this.#hasOwnStall) {
      this.#hasOwnStall = stall !== null;
      this.announceOwnState();
      if (stall === null) this.#context.note('info', 'this node is making progress again');
      else this.#context.note('warn', `this node is ${describeStall(stall)}`);
    }
    // The engine decides whether a leader that cannot store entries steps down.
    if (/* mark: stalled-leader-hands-over */ stall?.work === 'apply' && this.#driver.leads) this.#handOver();
  }

  /**
   * A node that loads its state counts as stalled, so that a leader of any release neither promotes it nor
   * chooses it as a successor.
   */
  announceOwnState(): void {
    const { self, presences, health } = this.#context;
    presences.announce({ stalled: this.#hasOwnStall || health.isLoading, loading: health.isLoading });
    this.update(self);
  }

  /** Called when a member's presence may have changed. */
  update(member: MemberKey): void {
    const { presences, events } = this.#context;
    const { stalled = false, loading = false } = presences.stateOf(member);
    if (setMembership(this.#stalledMembers, member, stalled)) {
      this.#driver.step({ type: 'stall', member, stalled });
      this.#context.memory.update();
      this.#context.wake();
    }
    const isFault = stalled && !loading;
    if (setMembership(this.#reportedMembers, member, isFault))
      events.emit({ type: 'stall', member: memberId(member), stalled: isFault });
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    if (this.#appliedIndexToAnnounce() !== (this.#context.presences.own.applied ?? 0))
      this.#announceTimer.schedule();
  }

  close(): void {
    this.#announceTimer.close();
  }

  /** Returns the applied index if the leader is stalled and this node is healthy; otherwise 0. */
  #appliedIndexToAnnounce(): Index {
    const { leader } = this.#driver;
    const { self, health } = this.#context;
    const isWanted = leader !== null && this.has(leader) && !this.has(self) && health.isReadable;
    return isWanted ? this.#context.applied().index : (0 as Index);
  }

  /**
   * Transfers leadership to a voter that has applied more. If all nodes stall for the same reason, no
   * successor would do better.
   */
  #handOver(): void {
    const { platform, presences } = this.#context;
    const now = platform.clock.now();
    if (now < this.#nextTransferAt) return;
    const maxPauseMs = MAX_PAUSE_FACTOR * this.#timing.electionMaxMs;
    if (now >= this.#nextTransferAt + maxPauseMs) this.#transferAttempts = 0;
    const own = this.#context.applied().index;
    const ahead = this.#driver.configuration.voters
      .toSorted((a, b) => Number(a.preference !== 'normal') - Number(b.preference !== 'normal'))
      .map(keyOf)
      .filter(
        (key) =>
          !presences.stateOf(key).leaving &&
          (presences.stateOf(key).applied ?? 0) > /* mark: successor-is-ahead */ own,
      );
    // The first choice may be unable to win, so each try begins with another voter.
    const order = [...ahead.slice(this.#transferAttempts % ahead.length), ...ahead];
    if (!order.some((key) => this.#driver.transfer(key) === null)) return;
    this.#nextTransferAt = now + backoffMs(this.#timing.electionMaxMs, this.#transferAttempts++, maxPauseMs);
    this.#context.wake();
  }
}

/** Adds a member to the set or deletes it, and returns true if the set has changed. */
function setMembership(set: Set<MemberKey>, member: MemberKey, isIn: boolean): boolean {
  if (set.has(member) === isIn) return false;
  if (isIn) set.add(member);
  else set.delete(member);
  return true;
}
