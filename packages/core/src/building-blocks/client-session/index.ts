/**
 * The client session table, which deduplicates commands for exactly-once writes, and its encoding in
 * checkpoints.
 */

export {
  type ClientSessionId,
  type CommandId,
  type SessionKey,
  sessionIdOf,
  sessionKeyAt,
  sessionKeyOf,
  toClientSessionId,
} from '../../formats/session-key.ts';
export type { SessionState } from './open-session.ts';
export type { SessionCapture } from './session-capture.ts';
export type { SessionTableHead } from './session-head.ts';
export {
  MAX_REPLY_BYTES,
  MAX_SESSION_REPLY_BYTES,
  MAX_SESSIONS,
  REPLY_OVERHEAD,
  SESSION_IDLE_MS,
  SESSION_STEP_MS,
} from './session-limits.ts';
export type { SessionPreview } from './session-preview.ts';
export {
  decodeResults,
  encodeResults,
  NO_RESULTS,
  type SessionReply,
  UNWRITTEN_RESULTS,
} from './session-reply.ts';
export { SessionTable, type SessionVerdict } from './session-table.ts';
export { SessionTableReader } from './session-table-reader.ts';
