/*
 * The entry point `@smalti/keyspace/wire`: the part of the keyspace that a client needs. It runs in browsers, and must not import the operation
 * table or the machine except as types.
 */
export type { Change, Changes } from './changes/changes.ts';
export { Fifo } from './changes/fifo.ts';
export { OUT_OF_MEMORY } from './machine/budget.ts';
export { withFallbacks } from './machine/fallbacks.ts';
export { type KvItem, textOf } from './machine/item.ts';
export { fieldBytes, Latin1Reader, Latin1Writer, latin1Of, varintBytes } from './machine/latin1-bytes.ts';
export { type KvResult, type KvScored, OK, WRONG_TYPE } from './machine/result.ts';
export { kvResults } from './machine/result-codec.ts';
export type { KvCommand, KvCondition, KvPlainCommand, KvQuery, KvStep } from './machine/types.ts';
export { kept, scored } from './sorted-sets/member.ts';
export {
  deadIn,
  type ExpiredLease,
  effectiveTerms,
  idOf,
  type JobTerms,
  jobsKey,
  NO_TERMS,
  shownId,
  suspectsKey,
  type TakenJob,
  takenIn,
} from './system/kept-job.ts';
export {
  leaseKey,
  MAX_LOCK_NAME_BYTES,
  TRANSACTION_LOCK_PREFIX,
  waiterRefreshMs,
  waitersKey,
} from './system/lock-keys.ts';
