import type { Cursor, Index, MemberKey, SmaltiError, TransportGroup } from '@smalti/core';
import type { CheckpointReport } from '@smalti/wire/internal';
import type { QuarantineReason } from '../api/errors.ts';
import type { Retry } from '../async/retry.ts';
import type { GenesisEntry } from '../bootstrap/bootstrap.ts';
import type { OwnCluster } from '../bootstrap/own-cluster.ts';
import type { Admission } from '../calls/admission.ts';
import type { Backlog } from '../calls/backlog.ts';
import type { Commands } from '../calls/commands.ts';
import type { Forwarding } from '../calls/forwarding.ts';
import type { Proposals } from '../calls/proposals.ts';
import type { Reads } from '../calls/reads.ts';
import type { Rounds } from '../calls/rounds/rounds.ts';
import type { SyncChannels } from '../catch-up/sync-channel.ts';
import type { SyncHost } from '../catch-up/sync-host.ts';
import type { Checkpointer } from '../checkpoints/checkpointer.ts';
import type { Installer } from '../checkpoints/installer.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import type { Driver } from '../driver/driver.ts';
import type { Message } from '../engine/messages.ts';
import type { Activator } from '../machine/activator.ts';
import type { Applier } from '../machine/applier.ts';
import type { CommandSkipper } from '../machine/command-skipper.ts';
import type { VersionSwitch } from '../machine/version-switch.ts';
import type { Watches } from '../machine/watches.ts';
import type { CrowdingWatch } from '../members/crowding-watch.ts';
import type { MemberMemory } from '../members/member-memory.ts';
import type { MemberQuestions } from '../members/member-questions.ts';
import type { MemberStalls } from '../members/member-stalls.ts';
import type { Membership } from '../members/membership.ts';
import type { Presences } from '../members/presences.ts';
import type { Bonds } from '../peers/bonds.ts';
import type { PeerWire } from '../peers/peer-wire.ts';
import type { GenerationExchange } from '../rollback/generation-exchange.ts';
import type { RollbackDetector } from '../rollback/rollback-detector.ts';
import type { CommitWatch } from '../status/commit-watch.ts';
import type { GroupEvents } from '../status/events.ts';
import type { Health } from '../status/health.ts';
import type { NodeState } from '../status/node-state.ts';
import type { Staleness } from '../status/staleness.ts';
import type { StallDetector } from '../status/stall-detector.ts';
import type { MemberTopics } from '../topics/member-topics.ts';
import type { HelloExchange } from './hello-exchange.ts';
import type { ReplicaWork } from './replica-work.ts';

/** The options of a group, with the rollback detector that all groups of a node share. */
export interface GroupOptions extends RuntimeOptions {
  readonly rollbackDetector: RollbackDetector;
}

/**
 * All components of a group on this node, for the few files that need most of them: message routing, engine
 * events and shutdown. A component itself takes a {@link GroupContext} and the few other components that it
 * needs.
 */
export interface GroupComponents extends GroupContext {
  readonly options: GroupOptions;
  readonly health: Health;
  readonly events: GroupEvents;
  readonly nodeState: NodeState;
  readonly bonds: Bonds;
  readonly wire: PeerWire;
  readonly syncChannels: SyncChannels;
  readonly transportGroup: TransportGroup | null;
  readonly hellos: HelloExchange;
  readonly generations: GenerationExchange;
  readonly memory: MemberMemory;
  readonly questions: MemberQuestions;
  readonly topics: MemberTopics;
  readonly presences: Presences;
  readonly ownCluster: OwnCluster;
  readonly membership: Membership;
  readonly admission: Admission;
  readonly backlog: Backlog;
  readonly commands: Commands;
  readonly forwarding: Forwarding;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly retry: Retry;
  readonly watches: Watches;
  readonly staleness: Staleness;
  readonly shutdown: GroupShutdown;
  /** This field and `sync` are null while this node is uninitialized. */
  readonly replica: ReplicaComponents | null;
  /** The host of the sync strategies. */
  sync: SyncHost | null;
  /** Returns an upper bound on the staleness of the applied state, in milliseconds, or null if unknown. */
  ageMs(): number | null;
  /** Resends the commands that were sent to the previous leader, because they may be lost. */
  leaderLost(): void;
  readonly rounds: Pick<Rounds, 'holdsLog' | 'close'>;
  /** True if an archive or a repeating task uses calendar time. */
  readonly needsDates: boolean;
  /** Null unless the state machine is a service. */
  readonly serviceLeadership: { update(): void } | null;
  /**
   * Suspends the engine while foreign peers or a missing state require it, and otherwise ends the suspension.
   */
  updateSuspension(): void;
  /**
   * Ends the wait of `join` for a deferred load, with the load's error or null. Only the first call counts.
   */
  endLoadWait(error: SmaltiError | null): void;
  /** Lets `join` resolve, and delivers the events that were held until then. */
  onStateLoaded(): void;
  /** Retries the forwarded commands and reads that were held back. */
  retryHeldCalls(): void;
}

/** The components that exist once this node belongs to a cluster. */
export interface ReplicaComponents {
  readonly ancestry: { readonly leadMs: number | null };
  readonly genesisEntry: GenesisEntry;
  readonly driver: Driver;
  readonly applier: Applier;
  /** This field and `installer` are null if this node keeps no checkpoints of the group. */
  readonly checkpoints: Checkpointer | null;
  readonly installer: Installer | null;
  readonly skips: CommandSkipper;
  readonly activator: Activator;
  readonly versionSwitch: VersionSwitch;
  readonly work: ReplicaWork;
  readonly commitWatch: CommitWatch;
  readonly stallDetector: StallDetector;
  readonly stalls: MemberStalls;
  readonly crowding: CrowdingWatch;
  /** Leader only: returns the members that keep a newer machine version from becoming active. */
  versionBlockers(): readonly MemberKey[];
  bonded(peer: MemberKey): void;
  unbonded(peer: MemberKey): void;
  /** Receives a peer's report on its checkpoints and state machine. */
  receiveReport(from: MemberKey, report: CheckpointReport): void;
  /**
   * @param bonded returns whether the connection that carried the message still exists. If it does not, a
   * read that waits for a tick entry is dropped.
   */
  receive(from: MemberKey, message: Message, bonded: () => boolean): void;
  close(why: SmaltiError): void;
}

/** The ways in which a group, or only its state machine, stops on this node. */
export interface GroupShutdown {
  /** True once this node knows that it has been removed. */
  readonly isRemoved: boolean;
  /** Ends the group because this node was removed. The log is kept for inspection. */
  leave(at: Index): void;
  /**
   * Stops applying. This node keeps replicating and voting, but steps down, because another node may be able
   * to apply.
   */
  machineFailed(cause: unknown, at: Cursor): void;
  /**
   * Quarantines the state, or ends the quarantine if `quarantineReason` is null. This node keeps replicating
   * and voting.
   */
  quarantine(quarantineReason: QuarantineReason | null): void;
}
