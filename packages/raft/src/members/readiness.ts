import { keyOf, memberId } from '@smalti/core/internal';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import { isVoter, votersOf } from '../engine/state/quorum.ts';
import type { MemberRequests } from './member-requests.ts';

type Options = Pick<RuntimeOptions, 'ephemeral' | 'policy' | 'preference' | 'timing'>;
type Context = Pick<GroupContext, 'self' | 'consensus' | 'wake'>;

/**
 * Decides when it is safe to stop the next node of a rollout. A node that is ephemeral or has lost its disk
 * replaces another node. It must therefore first become a voter, or a reserve: a learner that the leader can
 * promote.
 *
 * Once this process has reported that it is safe, it never takes that back. Otherwise the loss of one voter
 * would take every reserve out of the load balancer.
 */
export class Readiness {
  readonly #options: Options;
  readonly #context: Context;
  readonly #requests: Pick<MemberRequests, 'ask'>;
  readonly #onSafe: () => void;
  #isSafe = false;
  /** True once a configuration has shown an earlier incarnation of this node as a voter. */
  #hasLostDisk = false;
  #isAsking = false;
  #leaderUnreadyReason = 'the leader has not confirmed that this node can replace a voter';

  constructor(options: Options, context: Context, requests: Pick<MemberRequests, 'ask'>, onSafe: () => void) {
    this.#options = options;
    this.#context = context;
    this.#requests = requests;
    this.#onSafe = onSafe;
  }

  get isSafe(): boolean {
    return this.#isSafe;
  }

  /** Why it is not safe yet to stop another node, or null. */
  get reason(): string | null {
    if (this.#isSafe || !this.#isGated()) return null;
    return this.#localUnreadyReason() ?? this.#leaderUnreadyReason;
  }

  /** Handles a new configuration. */
  onConfiguration(): void {
    this.#hasLostDisk ||= this.#isOldIncarnationVoter();
  }

  /** Called at the end of each event loop turn while this node is online. */
  update(): void {
    if (this.#isSafe) return;
    const { self, consensus } = this.#context;
    this.onConfiguration();
    if (!this.#isGated()) this.#becomeSafe();
    else if (this.#localUnreadyReason() !== null) return;
    else if (isVoter(consensus.configuration, self)) this.#becomeSafe();
    else if (!this.#isAsking) this.#askLeader();
  }

  /**
   * Returns true if readiness must wait until this node can replace a voter. Without the autopilot, readiness
   * never waits: nothing would promote this node while the application is still waiting for the node to open.
   */
  #isGated(): boolean {
    const { ephemeral, policy, preference } = this.#options;
    return policy?.replacesVoters === true && preference !== 'observer' && (ephemeral || this.#hasLostDisk);
  }

  #localUnreadyReason(): string | null {
    const { self, consensus } = this.#context;
    const { configuration } = consensus;
    // A joint configuration still needs a majority of the old voters, which this node cannot help with.
    if (consensus.changing) return 'a membership change is in progress';
    if (this.#isOldIncarnationVoter()) return 'this node lost its data, and has not regained its vote yet';
    const isMember = [...configuration.voters, ...configuration.learners].some(
      (each) => keyOf(each) === self,
    );
    return isMember ? null : 'this node is not a member yet';
  }

  #isOldIncarnationVoter(): boolean {
    const { self, consensus } = this.#context;
    return votersOf(consensus.configuration).some((key) => key !== self && memberId(key) === memberId(self));
  }

  /** Only the leader knows which voters respond to it. */
  #askLeader(): void {
    this.#isAsking = true;
    const delayed = (why: string): void => {
      this.#leaderUnreadyReason = why;
    };
    const call = { timeoutMs: this.#options.timing.electionMaxMs, delayed };
    this.#requests.ask({ type: 'check-reserve' }, call).then(
      () => this.#becomeSafe(),
      () => {
        this.#isAsking = false;
        this.#context.wake();
      },
    );
  }

  #becomeSafe(): void {
    if (this.#isSafe) return;
    this.#isSafe = true;
    this.#onSafe();
  }
}
