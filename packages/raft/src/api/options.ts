/**
 * Consensus timeouts, in milliseconds. They do not affect the group id, so members may use different values
 * and can change them at a restart.
 */
export interface Timing {
  /** The interval between a leader's heartbeats. Default 100. */
  readonly heartbeatMs: number;
  /**
   * The minimum of the random election timeout, after which a follower without a leader campaigns. It must be
   * at least three times `heartbeatMs`. Default 1,000.
   */
  readonly electionMinMs: number;
  /**
   * The maximum election timeout. It must exceed `electionMinMs`, or it is refused with `BAD_OPTION`. Default
   * twice `electionMinMs`.
   */
  readonly electionMaxMs: number;
  /**
   * A leader steps down if one of its disk writes has been pending for this long, and a quorum of other
   * voters has stored more entries than the leader. If those voters are slow too, or are healthy but have not
   * stored more entries, the leader waits up to five times as long. Default `electionMaxMs`.
   */
  readonly diskStallMs: number;
  /**
   * How long a leader waits before it sends a new commit index in a message of its own, instead of with the
   * next entries. Default a twentieth of `heartbeatMs`.
   */
  readonly commitDelayMs?: number;
}

/**
 * Options for leader leases, which let a leader answer strong reads without a heartbeat round. During a
 * lease, a quorum has promised not to elect another leader. Leases are off by default, because they make
 * linearizability depend on clocks. They are safe only if:
 *
 * - the rates of the members' monotonic clocks differ by at most `maxDriftRatio` over an election timeout,
 *   and no clock pauses, as one may while a host is suspended;
 * - every voter has leases on, and none has a lower `electionMinMs` than any leader.
 *
 * With leases on, a restarted node grants no vote for `electionMinMs`.
 */
export interface LeaseOptions {
  /**
   * The fraction by which the rates of the members' monotonic clocks may differ. It must be at least 0 and
   * below 1. Default 0.1, which makes a lease last 90% of `electionMinMs`.
   */
  readonly maxDriftRatio?: number;
}

/** How strong reads are confirmed. */
export interface ReadOptions {
  /** Enables leader leases. By default, each batch of reads is confirmed by a heartbeat round. */
  readonly lease?: LeaseOptions;
}

/** Memory limits. Each field describes what happens when its limit is reached. */
export interface Limits {
  /**
   * The maximum size of an encoded command, in bytes. A larger one fails with `COMMAND_TOO_LARGE`. Default 4
   * MiB, or less if the transport's messages are smaller. `join` rejects with `BAD_OPTION` if the transport
   * cannot carry this size. All nodes of a group need the same transport limit.
   */
  readonly maxCommandBytes: number;
  /**
   * The maximum bytes of this group's pending commands on this node. Further commands fail with `OVERLOADED`.
   * A leader buffers up to the same amount of commands forwarded by its followers. Beyond that amount it
   * refuses forwarded commands, and the followers retry. The last eighth of the limit is reserved for handles
   * with no pending calls. Default 64 MiB.
   */
  readonly maxPendingBytes: number;
  /**
   * The maximum number of this group's pending commands on this node. The same limit applies separately to
   * pending reads. Further calls are rejected. The last eighth of the limit is reserved for handles with no
   * pending calls. Default 100,000.
   */
  readonly maxPending: number;
  /** The maximum bytes of one handle's pending commands. Default 16 MiB. */
  readonly maxHandleBytes: number;
  /**
   * The maximum number of one handle's pending commands and reads together. Further calls are rejected.
   * Default 1,024.
   */
  readonly maxHandlePending: number;
  /**
   * The maximum bytes of entries in one message to a follower. A single entry may be larger. Default 1 MiB,
   * or less if the transport's messages are smaller.
   */
  readonly maxAppendBytes: number;
  /**
   * The maximum unacknowledged bytes per follower, including 256 bytes of overhead per entry. Sending pauses
   * at this limit. It also limits how much a node buffers from the leader while it catches up. Keep it below
   * half of `windowBytes`, or a follower that is merely busy may need state sync. Default 8 MiB.
   */
  readonly maxInflightBytes: number;
  /** Bytes of recent entries kept in memory. Default 32 MiB. */
  readonly windowBytes: number;
  /**
   * The maximum number of uncommitted entries in a leader's log; one batch of forwarded commands may exceed
   * it. Further commands wait. A command fails with `OVERLOADED` if the commands ahead of it cannot be
   * committed before its timeout. The limit shrinks, to no less than 256, if a majority needs more than 5
   * seconds to commit that many entries. Default 16,384.
   */
  readonly maxUncommitted?: number;
  /**
   * The maximum bytes of uncommitted entries, including 256 bytes of overhead per entry. The limit shrinks,
   * to no less than 512 KiB, if a majority needs more than a second to commit that much. Default 16 MiB.
   */
  readonly maxUncommittedBytes?: number;
}

/** Options for a call that waits. */
export interface CallOptions {
  /**
   * Ends the call with `ABORTED`. A command that was already sent may still be applied: check the error's
   * `outcome`.
   */
  readonly signal?: AbortSignal;
  /**
   * The timeout in milliseconds. It must be finite and at least 0, or the call fails with `BAD_OPTION`.
   * Default 10,000, but `group.when` and `group.at` have no default timeout.
   */
  readonly timeoutMs?: number;
}

/** A node's role in its group. It is `blank` until the node belongs to a cluster. */
export type Role = 'blank' | 'follower' | 'pre-candidate' | 'candidate' | 'leader';
