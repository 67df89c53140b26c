export type {
  ConnectionStatus,
  ConnectOptions,
  DefinedClient,
  ListPage,
  LiveList,
  LiveSnapshot,
  LiveStore,
  MachineClient,
  ServiceClient,
  SmaltiClient,
} from '@smalti/client';
export { cborCodec, UnrecoverableError } from '@smalti/collections';
export type * from '@smalti/collections/internal/types';
export {
  type ApplyContext,
  bytesCodec,
  type CheckpointView,
  type Codec,
  type Discovery,
  jsonCodec,
  RejectCommand,
  SmaltiError,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  type StateMachine,
  type TicketClaims,
  type TicketGrants,
  type TicketValidator,
  textCodec,
} from '@smalti/core';
export {
  type ActionContext,
  type CommandContext,
  defineMachine,
  defineService,
  type Immutable,
  type IndexableMap,
  type IndexBounds,
  type IndexListOptions,
  type IndexPage,
  type IndexPageOptions,
  type IndexRange,
  type MachineDefinition,
  type MachineMap,
  type MapIndex,
  mapOf,
  PagedStore,
  type QueryContext,
  type ReadableState,
  type ReadonlyMachineMap,
  type Repetition,
  type ScanRange,
  type ScheduledTask,
  type ServiceActionContext,
  type ServiceContext,
  type ServiceDefinition,
  type TaskFailure,
  type UniqueIndex,
  type WritableState,
} from '@smalti/machine';
export type {
  HandWrittenMachine,
  MachineContext,
  MachineOpener,
  NodeMachine,
  Plugins,
  SyncChoice,
  SyncFactory,
  SyncSettings,
} from '@smalti/node';
export { type IssuedGrants, type IssueTicketOptions, issueTicket, type NamePrefix } from '@smalti/node';
export type { MemberOptions as SmaltiOptions } from '@smalti/node/internal/types';
export { connectService, connectSmalti } from './connect-smalti.ts';
export type { DefinedMember, MachineMember } from './machine-member.ts';
export { openSmalti, sharedSmalti } from './open-smalti.ts';
export type { ServiceMember } from './service-member.ts';
export type { LeaveOptions, Smalti, SmaltiServers } from './smalti.ts';
export type {} from './types.ts';
