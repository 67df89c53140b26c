export { KvMachine } from './machine/machine.ts';
export type { KvCommand, KvCondition, KvPlainCommand, KvQuery } from './machine/types.ts';
export type { KvResult } from './operation/result.ts';
export type { KvInteger } from './storage/values/integer.ts';
