import type {
  BootNonce,
  ClusterId,
  Discovery,
  GroupId,
  GroupLog,
  NetworkId,
  PeerId,
  Platform,
  Preference,
  SmaltiError,
  StoreIdentity,
  Transport,
} from '@smalti/core';
import type { AuditCallback } from '../api/admin-operations.ts';
import type { ResolvedCheckpointOptions } from '../api/checkpoint-options.ts';
import type { LoadProgress } from '../api/checkpoints.ts';
import type { GroupLimits } from '../api/defaults.ts';
import type { MembershipPolicy } from '../api/membership-policy.ts';
import type { Timing } from '../api/options.ts';
import type { CommandPreparer } from '../api/preparer.ts';
import type { RestoreRecord } from '../api/restore-record.ts';
import type { AnyStateSync } from '../api/sync.ts';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';

/** The validated options and dependencies of a group's runtime. */
export interface RuntimeOptions {
  readonly network: NetworkId;
  readonly identity: StoreIdentity;
  readonly boot: BootNonce;
  readonly platform: Platform;
  readonly transport: Transport;
  readonly log: GroupLog;
  readonly machine: AnyCheckedMachine;
  /** Closes the state machine. Returns undefined if there is nothing to wait for. */
  readonly closeMachine: () => Promise<void> | undefined;
  /** Called after the leadership has been handed over, while the log is still open. It never rejects. */
  readonly closeBackup?: (() => Promise<void>) | undefined;
  readonly preparer?: CommandPreparer<unknown> | undefined;
  readonly sync: readonly AnyStateSync[];
  readonly keys: readonly Uint8Array[];
  /** The candidate group ids: the `group` option first, then those derived from the keys. */
  readonly groups: readonly GroupId[];
  readonly configuredPeers: ReadonlyMap<PeerId, string>;
  readonly bootstrap: boolean;
  readonly checkBootstrap?: ((signal: AbortSignal) => Promise<void>) | undefined;
  readonly restored?: RestoreRecord | undefined;
  /** True if the program set `leadAloneAtOnce`, and its options list no other node. */
  readonly leadsAloneAtOnce?: boolean;
  /** The join option of the same name. */
  readonly leasesAreOrphaned?: boolean;
  /** The join option of the same name. It never throws. */
  readonly onLoadProgress?: ((progress: LoadProgress) => void) | undefined;
  /** How long an uninitialized node listens before it bootstraps, in milliseconds. */
  readonly bootstrapDelayMs: number;
  /** Addresses of members to dial, in addition to those in `configuredPeers`. */
  readonly joinAddresses: readonly string[];
  /** True if this node may join a cluster of which it is not a member. */
  readonly mayJoin: boolean;
  readonly discovery: Discovery | null;
  /** True if discovered nodes may bootstrap without `members.init()`. */
  readonly autoInit: boolean;
  /** The target number of voters for a group that has none, or null. */
  readonly voters: number | null;
  readonly ephemeral: boolean;
  readonly actionDrainTimeoutMs: number;
  readonly acceptsReplayedState?: boolean;
  readonly ticket?: string | undefined;
  readonly checkJoiner?: ((id: PeerId, ticket: string) => Promise<void>) | undefined;
  readonly preference: Preference;
  /** The leader's automatic membership policy, or null. */
  readonly policy: MembershipPolicy | null;
  /** The audit callback for administrative operations, or null. */
  readonly ordered: AuditCallback;
  /** Returns true if the store has this cluster's log under another group id. */
  readonly hasLogOfCluster: (cluster: ClusterId) => boolean;
  /** The cluster that this node must belong to; null for any. */
  readonly cluster: ClusterId | null;
  readonly timing: Timing;
  /** The duration of a leader lease, in milliseconds; 0 if leases are off. */
  readonly leaseMs: number;
  readonly limits: GroupLimits;
  /** Null if this node keeps no checkpoints of the group. */
  readonly checkpoints: ResolvedCheckpointOptions | null;
  /** Called repeatedly while the disk is too full for the log. */
  readonly onDiskFull: () => void;
  /** Stops the node. */
  readonly onFault: (error: SmaltiError) => void;
}
