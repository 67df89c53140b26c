export type {
  IndexableMap,
  IndexBounds,
  IndexListOptions,
  IndexPage,
  IndexPageOptions,
  IndexRange,
  MapIndex,
  UniqueIndex,
} from './declaration/index-types.ts';
export { mapOf } from './declaration/map-declarations.ts';
export type {
  ActionContext,
  QueryContext,
  Repetition,
  ScheduledTask,
  ServiceActionContext,
  ServiceContext,
  ServiceDefinition,
  TaskFailure,
} from './declaration/service-types.ts';
export type {
  CallFunction,
  CallsOf,
  CommandContext,
  CommandDeclaration,
  DefinedMachine,
  InputOf,
  InputSchema,
  MachineCommand,
  MachineDeclaration,
  MachineDefinition,
  MachineQuery,
  MapDeclaration,
  QueryDeclaration,
  ReadableState,
  ResultOf,
  StateDeclaration,
  WritableState,
} from './declaration/types.ts';
export { callsOf, defineMachine, isMachineDefinition } from './defined-machine/define-machine.ts';
export type { Immutable, KeyRange, MachineMap, ReadonlyMachineMap, ScanRange } from './maps/machine-map.ts';
export { defineService } from './service/define-service.ts';
export { PagedStore } from './store/paged-store.ts';
export { inputCodec, valueCodec } from './values/value-codec.ts';
