import type { Entry } from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';

/** A wire message in the engine's form, with verified entries instead of raw frames. */
type WithVerifiedEntries<M> = M extends { readonly entries: Uint8Array }
  ? { readonly [K in keyof M]: K extends 'entries' ? readonly Entry[] : M[K] }
  : M;

type MessageOfType<T extends GroupMessage['type']> = WithVerifiedEntries<
  Extract<GroupMessage, { readonly type: T }>
>;

export type Append = MessageOfType<'append'>;
export type AppendReply = MessageOfType<'append-reply'>;
export type CatchUp = MessageOfType<'catch-up'>;
export type Heartbeat = MessageOfType<'heartbeat'>;
export type HeartbeatReply = MessageOfType<'heartbeat-reply'>;
export type PreVote = MessageOfType<'pre-vote'>;
export type Vote = MessageOfType<'vote'>;
export type VoteReply = MessageOfType<'vote-reply' | 'pre-vote-reply'>;
export type ReadIndex = MessageOfType<'read-index'>;
export type ReadIndexReply = MessageOfType<'read-index-reply'>;
export type Removed = MessageOfType<'removed'>;

/** A message between engines. */
export type Message =
  | Append
  | AppendReply
  | CatchUp
  | Heartbeat
  | HeartbeatReply
  | PreVote
  | Vote
  | VoteReply
  | ReadIndex
  | ReadIndexReply
  | Removed
  | MessageOfType<'timeout-now'>;
