/** These exports exist for Smalti's own packages, and may change in any release. */

export { ELEMENT_WORK, type KvLimits, OUT_OF_MEMORY, TOO_MUCH_WORK } from './machine/budget.ts';
export { kvCommands, kvQueries } from './machine/codecs.ts';
export { isDatabase } from './machine/databases.ts';
export { type Demands, demandsOf, isBatchable, priorityOf, sizeOf, touchesOf } from './machine/demands.ts';
export { MAX_ANSWER_BYTES } from './machine/entry-budget.ts';
export { completedJobs, mayFree } from './machine/freeing.ts';
export { guardConditions, KeyWatch } from './machine/key-watch.ts';
export { KV_BASE_VERSION, type KvContext } from './machine/machine.ts';
export { MemberScans } from './machine/member-scans.ts';
export type { NotificationSink } from './machine/notifier.ts';
export { isQueryOpcode, operations } from './machine/operations.ts';
export { withRandomJobIds, withUntrustedJobs } from './machine/random-job-ids.ts';
export { lighten, needsMemory, needsVersion } from './machine/requirements.ts';
export {
  type PausableEngine,
  SCRIPT_LIMITS,
  type Script,
  ScriptAborted,
  type ScriptEngine,
  type ScriptHost,
  ScriptOverLimit,
} from './machine/scripts/engine.ts';
export { ScriptPreparer } from './machine/scripts/preparer.ts';
export { conditionBytes } from './machine/transaction-codec.ts';
export type { KvStep, KvTransaction } from './machine/types.ts';
export { normalizeEventFlags } from './operation/event-flags.ts';
export { Tag } from './operation/reads/nested.ts';
export { type KvPage, KvStream, MAX_DIRECT_STEPS, READ_BARRIER } from './operation/reads/stream.ts';
export type { KvScored } from './operation/result.ts';
export { kvResults } from './operation/result-codec.ts';
export type { Right, Touches } from './operation/touches.ts';
export { KvCapture } from './storage/capture.ts';
export { Changes } from './storage/changes/changes.ts';
export { Fifo } from './storage/changes/fifo.ts';
export { isKeyType, redisEncodingOf } from './storage/data-types.ts';
export { MAX_HASH } from './storage/scans/scan-order.ts';
export { parseInteger } from './storage/values/integer.ts';
export { expiryOf, type KvItem, textOf } from './storage/values/item.ts';
export { latin1Of } from './storage/values/latin1-bytes.ts';
export { NO_TERMS } from './types/jobs/job-options.ts';
export { decodeTakenJobs, formatJobId, parseJobId } from './types/jobs/job-record.ts';
export { jobsKey } from './types/jobs/queue-keys.ts';
export type { KvExpireIf } from './types/keys/operations.ts';
export { leaseKey, TRANSACTION_LOCK_PREFIX, waitersKey } from './types/locks/lock-keys.ts';
export type { LockView } from './types/locks/lock-listing.ts';
export { decodeStreamEntry } from './types/streams/entry.ts';
export { MAX_SEQUENCE, MAX_STREAM_ID, type StreamId, streamId } from './types/streams/id.ts';
export { MAX_TRIMMED_BY_ADD, type StreamTrim } from './types/streams/operations.ts';
export type { BitField } from './types/strings/bit-field.ts';
export type { BitAction } from './types/strings/bits.ts';
export type { KvSetIf } from './types/strings/set.ts';
