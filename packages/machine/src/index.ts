export { callsOf, defineMachine, isMachineDefinition, mapOf } from './define-machine.ts';
export type { Immutable, KeyRange, MachineMap, ReadonlyMachineMap, ScanRange } from './machine-map.ts';
export { PagedStore } from './paged-store.ts';
export { defineService } from './service/define-service.ts';
export type {
  ActionContext,
  QueryContext,
  Repetition,
  ScheduledTask,
  ServiceActionContext,
  ServiceContext,
  ServiceDefinition,
} from './service/types.ts';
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
} from './types.ts';
export { inputCodec, valueCodec } from './value-codec.ts';
