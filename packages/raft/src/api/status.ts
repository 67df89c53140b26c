import type {
  BootNonce,
  ClusterId,
  Cursor,
  GroupId,
  Incarnation,
  Index,
  PeerId,
  Preference,
  Refusal,
  Term,
} from '@smalti/core';
import type { CheckpointStatus } from './checkpoints.ts';
import type { MemoryUse } from './memory.ts';
import type { Role } from './options.ts';
import type { MachineFailureStatus, SkippedCommand } from './skips.ts';
import type { SyncStatus } from './sync.ts';

/** A snapshot of a group's status on this node. It does not change after it is returned. */
export interface GroupStatus {
  /** The id of this node. */
  readonly id: PeerId;
  /**
   * The id of this node's data directory. It stays the same across restarts, unless the node restarts with an
   * empty directory.
   */
  readonly incarnation: Incarnation;
  /** The id of this start of the process. */
  readonly boot: BootNonce;
  /** The group id, in the form that `--group` accepts. */
  readonly group: GroupId;
  /** The cluster id, in the form that `--cluster` accepts; null until the node belongs to a cluster. */
  readonly cluster: ClusterId | null;
  /** `leader`, `follower`, `candidate` or `pre-candidate`; `blank` until the node belongs to a cluster. */
  readonly role: Role;
  /** The Raft term, which increases with each election. */
  readonly term: Term;
  /** The id of the leader; null while this node knows none. */
  readonly leader: PeerId | null;
  /** The last entry that this node knows to be committed. */
  readonly committed: Cursor;
  /** The last entry that this node has applied. */
  readonly applied: Cursor;
  /** The entries on this node's disk: `first` and `last`, and their `bytes`. */
  readonly log: { readonly first: Index; readonly last: Index; readonly bytes: number };
  /** The members according to this node's log. */
  readonly members: readonly MemberStatus[];
  /** The peers that this node is connected to. */
  readonly bonds: readonly BondStatus[];
  /** While this node waits to bootstrap, the reason (`why`) and the `missing` nodes; otherwise null. */
  readonly founding: FoundingStatus | null;
  /**
   * Recently refused connections in either direction, with the reason (`code`, `detail`), the latest time
   * (`at`, in milliseconds since 1970) and the count. An item is removed once the peer connects.
   */
  readonly refusals: readonly RefusalStatus[];
  /** True if this node votes. */
  readonly voter: boolean;
  /** True if this node has left the group, or knows that it has been removed. */
  readonly removed?: boolean;
  /** The number of voters that the group has stored as its target; null if it has none. */
  readonly targetVoters?: number | null;
  /**
   * Why it is not yet safe to stop another node, although this node is online. Null if it is safe, or if this
   * node is offline. See `when.safe()`.
   */
  readonly unsafe?: string | null;
  /** A description of what impairs this node; null if it is healthy. */
  readonly trouble: string | null;
  /**
   * Set while this node is stalled: the `work` that it cannot finish, what it `waitsFor`, and for how many
   * `ms`. A stalled node can still be online.
   */
  readonly stall?: StallStatus | null;
  /**
   * True while this node may have lost acknowledged entries. Its vote then counts only in a unanimous
   * election.
   */
  readonly doubt: boolean;
  /** An upper bound on the staleness of this node's state, in milliseconds; null if unknown. */
  readonly ageMs: number | null;
  /** The calls pending on this node: `commands`, their `commandBytes`, and `reads`. */
  readonly pending: PendingStatus;
  /**
   * `groupTime`, and how far this node's clock is ahead of calendar time (`aheadMs`). Each of the two is null
   * while unknown. Calendar time is `groupTime`, minus `leadMs` if that is present.
   */
  readonly clock: ClockStatus;
  /**
   * The state of catching up: the active `session`, the `strategy` and `bytes` of the `last` catch-up, the
   * last `failure`, and `totals` since the start.
   */
  readonly sync: SyncStatus | null;
  /** The checkpoints on this node and the one in progress; null if it keeps none. */
  readonly checkpoints: CheckpointStatus | null;
  /** The active state machine version (`inForce`), and the `newest` version that this program supports. */
  readonly machineVersion: MachineVersionStatus;
  /** The activation that is `inForce`, and this release's `newest`. */
  readonly activation: ActivationStatus;
  /** The entry at which this node's state machine failed, and whether it can be skipped; null if it works. */
  readonly machineFailure: MachineFailureStatus | null;
  /**
   * A warning that names the handlers which this process has terminated at their time limit. A termination
   * may have damaged the state of other libraries in the process. The field is absent if no handler was
   * terminated, and only a restart clears it.
   */
  readonly processWarning?: string;
  /**
   * Names the entry or the checkpoint that this node's code is too old to read, as after a rollback past the
   * active machine version. The field is absent otherwise.
   */
  readonly tooOld?: string;
  /** The commands that all nodes skip at an operator's request, oldest first. */
  readonly skipped: readonly SkippedCommand[];
}

/**
 * Describes a stalled node. It has entries to store or to apply, and has finished none for at least five
 * times the minimum election timeout.
 */
export interface StallStatus {
  /**
   * Whether the node fails to `store` entries, or to `apply` committed ones. If both fail, this is `store`.
   */
  readonly work: 'store' | 'apply';
  /**
   * The cause of the stall, in words that follow "waits for", such as `free disk space`. The wording may
   * change.
   */
  readonly waitsFor: string;
  /** The milliseconds since the work came to a stop. */
  readonly ms: number;
}

/** A refused connection. */
export interface RefusalStatus extends Refusal {
  /** The time of the latest refusal by this node's clock, in milliseconds since 1970. */
  readonly at: number;
  /** The number of consecutive refusals with the same reason. */
  readonly times: number;
}

/** The status of an uninitialized node that is waiting to bootstrap. */
export interface FoundingStatus {
  /**
   * The listed peers that are not connected yet; null if this node will not bootstrap because a peer already
   * belongs to a cluster.
   */
  readonly missing: readonly PeerId[] | null;
  /** A description of what the node is waiting for. */
  readonly why: string;
}

/** The versions of the state machine. */
export interface MachineVersionStatus {
  /** The active version at this node's applied index. It determines the meaning of commands. */
  readonly inForce: number;
  /**
   * The newest version that this node's program supports. It becomes active when every member supports it.
   */
  readonly newest: number;
  /**
   * On the leader: the members that keep `newest` from becoming active, because they run an older program or
   * are absent. Omitted if there are none.
   */
  readonly blockedBy?: readonly PeerId[];
}

/** Shows whether a group follows the rules of this release. An upgrade is complete once it does. */
export interface ActivationStatus {
  /** The activation at this node's applied index, or 0 if none has been logged up to there. */
  readonly inForce: number;
  /** The activation of this release. The leader logs it once every member runs this release. */
  readonly newest: number;
  /**
   * On the leader: the members that delay `newest`, because they run an older release, are absent, or are
   * loading their state. Omitted if there are none.
   */
  readonly blockedBy?: readonly PeerId[];
}

/** Compares this node's wall clock with group time, which state machines and client sessions use. */
export interface ClockStatus {
  /** Group time now, in milliseconds since 1970; null while this node does not know it. */
  readonly groupTime: number | null;
  /**
   * How far this node's clock is ahead of calendar time, in milliseconds; negative if it is behind, and null
   * while unknown.
   */
  readonly aheadMs: number | null;
  /**
   * How far group time is ahead of calendar time, in milliseconds, because the voters' clocks were once ahead
   * and have been set back. Absent if the two are equal.
   */
  readonly leadMs?: number;
}

/** The calls that were made on this node and have not ended. */
export interface PendingStatus {
  readonly commands: number;
  /** The size of the pending commands, which `maxPendingBytes` limits. */
  readonly commandBytes: number;
  readonly reads: number;
}

export interface BondStatus {
  readonly id: PeerId;
  readonly incarnation: Incarnation;
  readonly boot: BootNonce;
  readonly address: string;
}

/**
 * The status of a member. Fields that only a leader knows are null on other nodes. Unless noted, they are
 * also null in the leader's own entry.
 */
export interface MemberStatus {
  /** The id of the member. */
  readonly id: PeerId;
  /** The id of the member's data directory. */
  readonly incarnation: Incarnation;
  /** The address at which other members dial this member. */
  readonly address: string;
  /** The preference that the member was started with: `normal`, `reluctant` or `observer`. */
  readonly preference: Preference;
  /** `voter`, `learner`, or `outgoing` for a voter that the change in progress removes or demotes. */
  readonly role: 'voter' | 'learner' | 'outgoing';
  /**
   * True if the member was started as ephemeral: the leader removes it once it has stopped responding and has
   * been replaced.
   */
  readonly ephemeral?: boolean;
  /** True if this node is connected to the member. */
  readonly bonded: boolean;
  /**
   * True if the member appears to be alive. On the leader, this means that the member has answered within the
   * minimum election timeout; on other nodes, that it is connected. Always true for this node.
   */
  readonly heard: boolean;
  /**
   * True if the member is stalled. A node knows this only of itself and of the members to which it is
   * connected.
   */
  readonly stalled?: boolean;
  /** Set, together with `stalled`, while a starting member is connected, but has not loaded its state yet. */
  readonly loading?: true;
  /** On the leader, including for itself: the last index known to be on the member's disk. */
  readonly match: Index | null;
  /**
   * On the leader, including for itself: the number of the leader's entries not known to be on the member's
   * disk.
   */
  readonly lag: number | null;
  /**
   * On the leader: the replication mode for this member. The leader is either searching for the point where
   * the logs match (`probe`), streaming entries (`replicate`), or sending only new entries while the member
   * fetches committed ones (`catch-up`).
   */
  readonly mode: 'probe' | 'replicate' | 'catch-up' | null;
  /** On the leader: the bytes of unacknowledged entries, including their memory overhead. */
  readonly inflightBytes: number | null;
  /**
   * Milliseconds since this node heard from the member. The leader knows this for all others, and a follower
   * only for the leader. In an idle group it may be too high by up to half the minimum election timeout.
   */
  readonly heardMs: number | null;
  /** The member's memory, `used`, `limit` and possibly `state`, in bytes; null if it has not reported any. */
  readonly memory: MemoryUse | null;
}
