export type {
  CheckpointReport,
  Greeting,
  GroupMessage,
  Mark,
  MemberChange,
  Memory,
  Presence,
  TopicBatch,
  TopicCount,
  TopicMessage,
} from './generated/typed-messages.ts';
export { decodeMessage, encodeMessage } from './group-message.ts';
export {
  GROUP_PROTOCOL,
  MAX_ADDRESSES,
  MAX_FORWARDED,
  MAX_MEMBER_CHANGES,
  MAX_OFFERS,
  MAX_QUESTION_BYTES,
  MAX_TERM_ROWS,
  OLDEST_GROUP_PROTOCOL,
} from './limits.ts';
