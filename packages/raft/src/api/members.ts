import type { ClusterId, Incarnation, Index, Member, PeerId, Preference } from '@smalti/core';
import type { MemberChange } from '../engine/membership/membership.ts';
import type { AdminOperationOptions } from './admin-operations.ts';

/** Options for a membership change. */
export interface ChangeOptions extends AdminOperationOptions {
  /**
   * Makes the change even if it is risky, which it is if the new voters are unreachable or far behind, or if
   * the leader removes itself. Default false.
   */
  readonly force?: boolean;
}

/** Options for {@link Members.leave}. */
export interface LeaveOptions extends AdminOperationOptions {
  /**
   * Lets this voter leave even if no learner is ready to replace it. The group then has one voter fewer.
   * Default false.
   */
  readonly force?: boolean;
  /**
   * Called once this node has given up its vote. The node is removed only when the returned promise resolves,
   * so the application can still finish its work.
   */
  readonly drain?: () => Promise<void>;
}

/** A node to add to the group. */
export interface NewMember {
  /** The node's id. */
  readonly id: PeerId | string;
  /** The incarnation of the node's log store, which its status shows. */
  readonly incarnation: Incarnation | string;
  /** The address at which other members dial the node. */
  readonly address: string;
  /**
   * The role that the node prefers: `normal` may vote and lead, `reluctant` votes but is the last choice as
   * leader, and `observer` stays a learner. Default `normal`.
   */
  readonly preference?: Preference;
}

/**
 * Lists and changes a group's members. Any node accepts these calls, and passes them to the leader. A call
 * resolves when the change is committed, and is safe to repeat.
 *
 * A node is identified by its id, or by `id@incarnation` if two members share an id, as after a lost disk. An
 * id alone means the learner when promoting, the voter when demoting, and every member with that id when
 * removing.
 *
 * A call rejects with `MEMBERSHIP_REFUSED` if nothing was changed; `details.reason` is then a
 * {@link ChangeRefusalReason}. After `TIMEOUT` the change may still happen. Other errors are `ABORTED`,
 * `BAD_OPTION`, `GROUP_CLOSED`, `STOPPED` and `REMOVED`.
 */
export interface Members {
  /**
   * Returns the members of the newest configuration in this node's log, in no particular order. Empty until
   * this node belongs to a cluster.
   */
  list(): readonly Member[];
  /**
   * Adds a learner, which receives the log but counts for no quorum. A node started with `join` adds itself.
   * The call resolves with the log index of the committed configuration.
   */
  add(member: NewMember, options?: ChangeOptions): Promise<Index>;
  /**
   * Makes a learner a voter, once it has caught up. The call resolves with the log index of the committed
   * configuration.
   */
  promote(node: string, options?: ChangeOptions): Promise<Index>;
  /**
   * Makes a voter a learner. The group's policy may promote it again, unless it is an observer. The call
   * resolves with the log index of the committed configuration.
   */
  demote(node: string, options?: ChangeOptions): Promise<Index>;
  /**
   * Removes a member. On the removed node, the group then ends with `REMOVED`. A leader transfers leadership
   * before it is removed. The call resolves with the log index of the committed configuration.
   */
  remove(node: string, options?: ChangeOptions): Promise<Index>;
  /**
   * Applies several changes atomically. The call resolves with the log index of the committed configuration.
   */
  change(changes: readonly MemberChange[], options?: ChangeOptions): Promise<Index>;
  /**
   * Transfers leadership to the voter `to`. If `to` is omitted, the best available voter is chosen. Resolves
   * when the new leader has taken over. The leader of a service first
   * [waits for its running actions](docs/reference/services.md#stops-and-handovers).
   */
  transfer(to?: string, options?: AdminOperationOptions): Promise<void>;
  /**
   * Sets the number of voters that the group aims for. An even number is refused with `BAD_OPTION`. The
   * autopilot promotes learners until the target is reached. Lowering the target demotes no running voter,
   * but lets the surplus voters leave without a replacement. The call resolves with the log index of the
   * committed configuration.
   */
  setVoters(count: number, options?: AdminOperationOptions): Promise<Index>;
  /**
   * Removes this node for good; its group then ends with `REMOVED`. A leader transfers leadership first. If
   * this node is a voter, a caught-up learner takes over its vote. The call waits for such a learner, unless
   * the group has more voters than its target. After `TIMEOUT` this node keeps running, and stays a member
   * unless the change had already begun.
   */
  leave(options?: LeaveOptions): Promise<void>;
  /**
   * Permits the nodes that discovery finds to bootstrap a cluster, and resolves with the cluster's id. Call
   * it once, on any of those nodes, and only if no cluster exists yet. Discovery cannot prove that there is
   * none. The permission ends with the call, or when the discovered nodes change. On a node that belongs to a
   * cluster, it only returns the id.
   */
  init(options?: AdminOperationOptions): Promise<ClusterId>;
}
