export type { CheckpointOptions, CheckpointOwner, PagingOptions } from './api/checkpoint-options.ts';
export type {
  CheckpointNews,
  CheckpointStatus,
  Checkpoints,
  DivergedStateSaver,
  PagingStatus,
  RootReport,
  TakenCheckpoint,
} from './api/checkpoints.ts';
export { largeCommandBytes } from './api/defaults.ts';
export { GroupError, Overloaded, type OverloadFacts } from './api/errors.ts';
export type { CatchUpNews, EventOptions, GroupEvent, GroupNews } from './api/events.ts';
export type {
  Answer,
  AskOptions,
  CommandOptions,
  CommandOutcome,
  Consistency,
  Done,
  Executed,
  ExecutedMany,
  Fed,
  Group,
  GroupHandle,
  GroupMeter,
  GroupNames,
  JoinOptions,
  MaxAge,
  MeasuredGroup,
  NodeOptions,
  ReadyOptions,
  SmaltiNode,
} from './api/group.ts';
export type { FreeMemory, GroupMemory, MemoryUse } from './api/memory.ts';
export type {
  CallOptions,
  LeaseOptions,
  Limits,
  Platform,
  ReadOptions,
  Role,
  Timing,
} from './api/options.ts';
export type { Order, OrderOptions } from './api/orders.ts';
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
  BondStatus,
  ClockStatus,
  GroupStatus,
  MachineVersionStatus,
  MemberStatus,
  PendingStatus,
  RefusalStatus,
} from './api/status.ts';
export type { GroupTopics, TopicInterest, TopicListener, TopicMessageId, TopicPeer } from './api/topics.ts';
export type { Position, Reached, When } from './api/when.ts';
export type { AnyStateSync } from './catch-up/strategy-codecs.ts';
export type { SyncStatus, SyncTotals } from './catch-up/sync-status.ts';
export type { ChangeRefusalReason, MemberChange } from './engine/membership/membership.ts';
export { type LeadChange, leadChangeIn } from './engine/time/calendar.ts';
export {
  type ElectionTiming,
  findTimingConflict,
  type TimingConflict,
  timingScale,
} from './engine/timing.ts';
export { wentBack } from './marks/mark-record.ts';
export type { ChangeOptions, LeaveOptions, Members, NewMember } from './members/members.ts';
export {
  type AutopilotOptions,
  autopilot,
  type MembershipPolicy,
  type MembershipView,
  type MemberView,
} from './members/policy.ts';
export { createNode } from './node.ts';
export { type ArchivedEntries, appendArchived } from './recovery/append-archived.ts';
export { type Founder, type Founding, foundFrom, goOnFrom } from './recovery/found-from.ts';
export { foundFromRemains } from './recovery/found-from-remains.ts';
export type { GroupStores } from './recovery/group-stores.ts';
export { findRemains, type Remains, type RootOf } from './recovery/remains.ts';
export { type FindRunningOptions, findRunning } from './recovery/running-members.ts';
export { describeCatchUp } from './status/catch-up-text.ts';
