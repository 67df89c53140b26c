import { type Index, keyOf, type MemberKey, SmaltiError } from '@smalti/core';
import { DEFAULT_TIMEOUT_MS } from '../api/defaults.ts';
import { callError } from '../api/errors.ts';
import { hasQuorum } from '../engine/quorum.ts';
import type { GroupContext } from '../group/context.ts';
import { Retry } from '../group/retry.ts';
import type { RuntimeOptions } from '../group/runtime-options.ts';
import type { MemberRequests } from './member-requests.ts';
import type { LeaveOptions } from './members.ts';
import type { MemberFacts } from './policy-runner.ts';
import type { Presences } from './presences.ts';

/** The longest time for which `close()` waits to hand over this node's vote, in minimum election timeouts. */
const CLOSE_ELECTION_TIMEOUTS = 3;

type Options = Pick<RuntimeOptions, 'ephemeral' | 'policy' | 'preference' | 'timing'>;
type Context = Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'note'>;

/** The dependencies of {@link Departure}, besides its options and the group context. */
export interface DepartureDeps {
  readonly presences: Presences;
  readonly facts: MemberFacts;
  /** Ends the group, because the configuration at `at` has removed this node. */
  left(at: Index): void;
}

/**
 * Gives up this node's vote, or its membership, before it stops. The node keeps running until the final configuration is committed,
 * because the joint configuration still needs its vote.
 */
export class Departure {
  readonly #options: Options;
  readonly #context: Context;
  readonly #requests: Pick<MemberRequests, 'ask'>;
  readonly #deps: DepartureDeps;
  /** The number of calls that have announced this node as leaving, and have not failed. */
  #announcements = 0;

  constructor(
    options: Options,
    context: Context,
    requests: Pick<MemberRequests, 'ask'>,
    deps: DepartureDeps,
  ) {
    this.#options = options;
    this.#context = context;
    this.#requests = requests;
    this.#deps = deps;
  }

  /** Implements `Members.leave`. */
  async leave(options: LeaveOptions): Promise<void> {
    const { drain } = options;
    // An uninitialized node is not a member, so there is no leader to ask.
    const isBlank = this.#context.consensus.view === null;
    this.#announce(1);
    try {
      if (drain !== undefined) {
        if (!isBlank) await this.#retire(false, options);
        await drain();
      }
      this.#deps.left(isBlank ? (0 as Index) : await this.#retire(true, options));
    } catch (error) {
      this.#announce(-1);
      throw error;
    }
  }

  /** Hands over this node's vote if a learner can take it, and removes an ephemeral node. Calls `then` when the node may stop. */
  beforeClose(then: () => void): void {
    const { ephemeral, policy, timing } = this.#options;
    const { consensus, platform } = this.#context;
    const mayChange = ephemeral || (policy?.replacesVoters === true && this.#mayMoveVote());
    if (!mayChange || !(consensus.leads || consensus.leader !== null)) {
      then();
      return;
    }
    this.#announce(1);
    // When the whole group is stopping, no leader will answer.
    const noQuorum = new AbortController();
    const watch = new Retry(platform.clock, timing.heartbeatMs, () => {
      if (hasQuorum(consensus.configuration, (key) => this.#deps.presences.isConnected(key))) watch.later();
      else noQuorum.abort();
    });
    watch.later();
    const call = { timeoutMs: CLOSE_ELECTION_TIMEOUTS * timing.electionMinMs, signal: noQuorum.signal };
    void this.#requests
      .ask({ type: 'retire', remove: ephemeral, force: false }, call)
      .then((at) => ephemeral && this.#deps.left(at))
      .catch((error: SmaltiError) =>
        this.#context.note('info', `closes without a membership change: ${error.message}`),
      )
      .then(() => {
        watch.close();
        then();
      });
  }

  /** Returns true if a learner could take this node's vote, if this node could be promoted, or if the group has voters to spare. */
  #mayMoveVote(): boolean {
    const { voters, outgoing, learners } = this.#context.consensus.configuration;
    if (this.#options.preference === 'observer') return false;
    const isThere = (key: MemberKey): boolean => this.#deps.presences.isConnected(key);
    const hasReserve = learners.some((member) => member.preference !== 'observer' && isThere(keyOf(member)));
    return (
      hasReserve || outgoing.length > 0 || voters.length > (this.#deps.facts.targetVoters() ?? voters.length)
    );
  }

  async #retire(remove: boolean, options: LeaveOptions): Promise<Index> {
    const { force = false, timeoutMs = DEFAULT_TIMEOUT_MS } = options;
    let reason = 'no leader has answered';
    try {
      return await this.#requests.ask(
        { type: 'retire', remove, force },
        {
          ...options,
          retryAfter: ['no-replacement', 'quorum-at-risk', 'older-member'],
          delayed: (why) => {
            reason = why;
          },
        },
      );
    } catch (error) {
      if (!(error instanceof SmaltiError) || error.code !== 'TIMEOUT') throw error;
      const text = `leave timed out after ${timeoutMs} ms, and this node stays a member unless the change had begun: ${reason}`;
      throw callError('TIMEOUT', text, 'unknown');
    }
  }

  #announce(change: 1 | -1): void {
    this.#announcements += change;
    this.#deps.presences.announce({ leaving: this.#announcements > 0 });
  }
}
