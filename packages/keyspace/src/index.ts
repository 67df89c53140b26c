export type { Change, Changes } from './changes/changes.ts';
export { Fifo } from './changes/fifo.ts';
export { effectiveTerms, type JobTerms, NO_TERMS } from './jobs/job-options.ts';
export { deadIn, type ExpiredLease, idOf, shownId, type TakenJob, takenIn } from './jobs/job-record.ts';
export { jobsKey } from './jobs/queue-keys.ts';
export type { KvExpireIf } from './keys/operations.ts';
export { type KvLimits, OUT_OF_MEMORY, TOO_MUCH_WORK } from './machine/budget.ts';
export { KvCapture } from './machine/capture.ts';
export { kvCommands, kvQueries } from './machine/codecs.ts';
export { isDatabase } from './machine/databases.ts';
export { type Demands, demandsOf, priorityOf, sizeOf, touchesOf } from './machine/demands.ts';
export { type KvInteger, parseInteger } from './machine/integer.ts';
export { expiryOf, type KvItem, textOf } from './machine/item.ts';
export { Latin1Writer, latin1Of } from './machine/latin1-bytes.ts';
export { type KvContext, KvMachine } from './machine/machine.ts';
export { isQueryNumber, operations } from './machine/operations.ts';
export { downgrade, needsMemory, needsVersion } from './machine/requirements.ts';
export { type KvJob, type KvResult, type KvScored, OK } from './machine/result.ts';
export { kvResults } from './machine/result-codec.ts';
export { MAX_HASH } from './machine/scan-order.ts';
export type { Right, Touches } from './machine/touches.ts';
export { conditionBytes } from './machine/transaction-codec.ts';
export { MAX_ANSWER_BYTES } from './machine/turn.ts';
export type {
  KvCommand,
  KvCondition,
  KvPlainCommand,
  KvQuery,
  KvStep,
  KvTransaction,
} from './machine/types.ts';
export { normalizeEventFlags } from './notifications/flags.ts';
export type { NotificationSink } from './notifications/notifier.ts';
export { Tag } from './reads/nested.ts';
export { type KvPage, KvStream, MAX_DIRECT_STEPS, READ_BARRIER } from './reads/stream.ts';
export { MemberScan, MemberScans } from './scans/member-scans.ts';
export { type Script, ScriptAborted, type ScriptEngine, type ScriptHost } from './scripts/engine.ts';
export { ScriptPreparer } from './scripts/preparer.ts';
export { kept, scored } from './sorted-sets/member.ts';
export { entryIn } from './streams/entry.ts';
export { MAX_SEQUENCE, MAX_STREAM_ID, type StreamId, streamId } from './streams/id.ts';
export { MAX_TRIMMED_BY_ADD, type StreamTrim } from './streams/operations.ts';
export type { BitField } from './strings/bit-field.ts';
export type { BitAction } from './strings/bits.ts';
export type { KvSetIf } from './strings/set.ts';
export {
  leaseKey,
  MAX_LOCK_NAME_BYTES,
  TRANSACTION_LOCK_PREFIX,
  waiterRefreshMs,
  waitersKey,
} from './system/lock-keys.ts';
export type { LockView } from './system/lock-listing.ts';
export { guardConditions } from './watch/guards.ts';
export type { KeyWatch } from './watch/key-watch.ts';
