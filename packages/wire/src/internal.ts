/** These exports exist for Smalti's own packages, and may change in any release. */

export type {
  CheckpointReport,
  Greeting,
  Mark,
  MemberChange,
  Memory,
  Presence,
  TopicBatch,
  TopicCount,
  TopicMessage,
} from './generated/typed-messages.ts';
export { encodeMessage } from './group-message.ts';
export {
  GROUP_PROTOCOL,
  MAX_ADDRESSES,
  MAX_MEMBER_CHANGES,
  MAX_QUESTION_BYTES,
  OLDEST_GROUP_PROTOCOL,
} from './limits.ts';
