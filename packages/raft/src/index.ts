export type { Platform } from '@smalti/core';
export { type ClientSessionId, type CommandId, toClientSessionId } from '@smalti/core-internal';
export type { AdminOperation, AdminOperationOptions } from './api/admin-operations.ts';
export type { CheckpointOptions, CheckpointOwner, PagingOptions } from './api/checkpoint-options.ts';
export type {
  CheckpointEvent,
  CheckpointStatus,
  Checkpoints,
  DivergedStateSaver,
  LoadProgress,
  PagingStatus,
  RootReport,
  TakenCheckpoint,
} from './api/checkpoints.ts';
export type { ComposedJoinOptions, ComposedNode, ComposeOptions } from './api/composed-node.ts';
export { largeCommandBytes } from './api/defaults.ts';
export { GroupError, Overloaded, type OverloadFacts } from './api/errors.ts';
export type { CatchUpEvent, EventOptions, GroupEvent, GroupEventBody } from './api/events.ts';
export type {
  Answer,
  AskOptions,
  BackupWriter,
  CommandOptions,
  CommandOutcome,
  Consistency,
  Done,
  Executed,
  ExecutedMany,
  Fed,
  Group,
  GroupBackup,
  GroupHandle,
  GroupMeter,
  GroupNames,
  GroupStatusSource,
  JoinOptions,
  MaxAge,
  NodeOptions,
  ReadyOptions,
  SessionOptions,
  SmaltiNode,
} from './api/group.ts';
export type { ChangeOptions, LeaveOptions, Members, NewMember } from './api/members.ts';
export type { MembershipPolicy, MembershipView, MemberView } from './api/membership-policy.ts';
export type { FreeMemory, GroupMemory, MemoryUse } from './api/memory.ts';
export type { CallOptions, LeaseOptions, Limits, ReadOptions, Role, Timing } from './api/options.ts';
export type {
  CheckpointStoreContext,
  LogStoreContext,
  PluginFactory,
  StoreContext,
  TransportHub,
} from './api/plugin-factories.ts';
export type {
  CommandPreparer,
  MachineFork,
  PreparationLimits,
  Prepared,
  SlowCommandOptions,
} from './api/preparer.ts';
export type { Answerer, GroupQuestions } from './api/questions.ts';
export type { RestoreRecord } from './api/restore-record.ts';
export type {
  MachineFailureStatus,
  SkipOptions,
  SkippedCommand,
} from './api/skips.ts';
export type {
  ActivationStatus,
  BondStatus,
  ClockStatus,
  FoundingStatus,
  GroupStatus,
  MachineVersionStatus,
  MemberStatus,
  PendingStatus,
  RefusalStatus,
  StallStatus,
} from './api/status.ts';
export type { AnyStateSync, SyncStatus, SyncTotals } from './api/sync.ts';
export type { GroupTopics, TopicInterest, TopicListener, TopicMessageId, TopicPeer } from './api/topics.ts';
export type { Position, Reached, When } from './api/when.ts';
export { composeNode } from './compose-node.ts';
export type { ChangeRefusalReason, MemberChange } from './engine/membership/membership.ts';
export { type CalendarLeadChange, decodeCalendarLeadChange } from './engine/time/calendar.ts';
export {
  type ElectionTiming,
  findTimingConflict,
  type TimingConflict,
  timingScale,
} from './engine/timing.ts';
export { type AutopilotOptions, autopilot } from './members/policy.ts';
export { createNode } from './node.ts';
export { type ArchivedEntries, appendArchived } from './recovery/append-archived.ts';
export {
  bootstrapFromCheckpoint,
  continueFromCheckpoint,
  type Founder,
  type Founding,
} from './recovery/from-checkpoint.ts';
export { bootstrapFromSurvivor } from './recovery/from-survivor.ts';
export type { GroupStores } from './recovery/group-stores.ts';
export { type FindRunningOptions, findRunning } from './recovery/running-members.ts';
export { inspectSurvivor, type RootOf, type SurvivingReplica } from './recovery/surviving-replica.ts';
export { isRolledBack } from './rollback/generation-record.ts';
export { describeCatchUp } from './status/catch-up-text.ts';
