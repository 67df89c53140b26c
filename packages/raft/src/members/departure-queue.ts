import type { Index, MemberKey } from '@smalti/core';
import type { GroupContext } from '../context/context.ts';
import type { ChangeRefusal } from '../engine/membership/membership.ts';
import { isVoter } from '../engine/state/quorum.ts';
import type { EngineView } from '../engine/view.ts';
import type { ChangePlanner, Retirement } from './change-planner.ts';
import type { MemberFacts } from './policy-runner.ts';

/** A member's request to retire. */
export interface QueuedDeparture extends Retirement {
  readonly key: MemberKey;
  /** The id of the request. The ids of one process increase. */
  readonly id: number;
}

/**
 * A request with the leader's answer: a refusal, or the index of the configuration that fulfils the request.
 */
export type DepartureAnswer = readonly [QueuedDeparture, ChangeRefusal | Index];

type Context = Pick<GroupContext, 'self' | 'platform' | 'consensus'>;
type Planner = Pick<ChangePlanner, 'checkCanChange' | 'retire' | 'removeLearners'>;
type Facts = Pick<MemberFacts, 'isLeaving' | 'isEphemeral'>;

/**
 * Orders the departures on the leader, which can make only one change at a time. Voters go first, because the
 * group needs their votes until they are replaced. All learners then go in one change. The queue holds at
 * most one request for each connected peer.
 */
export class DepartureQueue {
  readonly #context: Context;
  readonly #planner: Planner;
  readonly #facts: Facts;
  readonly #refusalDeliveryMs: number;
  readonly #waiting = new Map<MemberKey, QueuedDeparture>();
  /**
   * For each leaving voter: its newest request that found no replacement, and when that request was first
   * refused.
   */
  readonly #refusedRequests = new Map<MemberKey, { readonly id: number; readonly at: number }>();

  /**
   * @param refusalDeliveryMs how long a refusal may take to reach a member. A member that repeats its request
   * after this time has received it.
   */
  constructor(context: Context, planner: Planner, facts: Facts, refusalDeliveryMs: number) {
    this.#context = context;
    this.#planner = planner;
    this.#facts = facts;
    this.#refusalDeliveryMs = refusalDeliveryMs;
  }

  /**
   * Queues a request, and serves the queue. If the request has to wait, its answer is the temporary refusal
   * that explains why.
   */
  add(departure: QueuedDeparture): DepartureAnswer[] {
    this.#dropWithdrawn();
    this.#waiting.set(departure.key, departure);
    const answers = this.#serve();
    return this.#waiting.has(departure.key)
      ? [...answers, [departure, this.#planner.checkCanChange()]]
      : answers;
  }

  /** Serves the waiting requests. Called when a change has been committed. */
  resume(): DepartureAnswer[] {
    this.#dropWithdrawn();
    return this.#serve();
  }

  /** Drops a peer's request when the peer reconnects, because its request ids may start again. */
  drop(key: MemberKey): void {
    this.#waiting.delete(key);
    this.#refusedRequests.delete(key);
  }

  /** Drops all requests after a change of leader. Their senders repeat them. */
  clear(): void {
    this.#waiting.clear();
    this.#refusedRequests.clear();
  }

  /** Drops the requests of members that have disconnected, or whose `leave()` has timed out. */
  #dropWithdrawn(): void {
    for (const key of [...this.#waiting.keys(), ...this.#refusedRequests.keys()]) {
      if (!this.#facts.isLeaving(key)) this.drop(key);
    }
  }

  #serve(): DepartureAnswer[] {
    const { self, consensus } = this.#context;
    const answers: DepartureAnswer[] = [];
    while (this.#waiting.size > 0) {
      const idle = this.#planner.checkCanChange();
      const { view } = consensus;
      if (typeof idle !== 'number' || view === null) break;
      const all = [...this.#waiting.values()];
      const voters = all.filter(({ key }) => isVoter(view.configuration, key));
      // The leader goes last of the voters, because a new leader starts with an empty queue.
      const voter = voters.find(({ key }) => key !== self) ?? voters[0];
      if (voter === undefined) answers.push(...this.#serveLearners(all, idle));
      else answers.push([voter, this.#serveVoter(view, voter)]);
    }
    return answers;
  }

  /**
   * A durable voter sends the same request for `close()` as for the first step of `leave()`. The two differ
   * after a refusal for lack of a replacement: `close()` stops asking, whereas `leave()` insists. Only a
   * voter that insists may hand its vote to an ephemeral member.
   */
  #serveVoter(view: EngineView, departure: QueuedDeparture): ChangeRefusal | Index {
    const { key, id, remove, force } = departure;
    this.#waiting.delete(key);
    const now = this.#context.platform.clock.now();
    const refused = this.#refusedRequests.get(key);
    const isRepeated = refused !== undefined && id <= refused.id;
    const insists = isRepeated && now - refused.at >= this.#refusalDeliveryMs;
    const mayReturn = !remove && !force && !insists && !this.#facts.isEphemeral(key);
    const answer = this.#planner.retire(view, key, departure, /* mark: voter-may-return */ mayReturn);
    if (!isRepeated && typeof answer !== 'number' && answer.reason === 'no-replacement')
      this.#refusedRequests.set(key, { id, at: now });
    return answer;
  }

  /**
   * @param idle the current configuration's index, which fulfils the request of a learner that stays a
   * member.
   */
  #serveLearners(learners: readonly QueuedDeparture[], idle: Index): DepartureAnswer[] {
    this.#waiting.clear();
    const answer = this.#planner.removeLearners(
      learners.filter(({ remove }) => remove).map(({ key }) => key),
    );
    return learners.map((learner) => [learner, learner.remove ? answer : idle]);
  }
}
