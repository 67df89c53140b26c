import type { Entry } from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';

/** A wire message in the engine's form, with verified entries instead of raw frames. */
type Opened<M> = M extends { readonly entries: Uint8Array }
  ? { readonly [K in keyof M]: K extends 'entries' ? readonly Entry[] : M[K] }
  : M;

type Of<T extends GroupMessage['type']> = Opened<Extract<GroupMessage, { readonly type: T }>>;

export type Append = Of<'append'>;
export type AppendReply = Of<'append-reply'>;
export type CatchUp = Of<'catch-up'>;
export type Heartbeat = Of<'heartbeat'>;
export type HeartbeatReply = Of<'heartbeat-reply'>;
export type PreVote = Of<'pre-vote'>;
export type Vote = Of<'vote'>;
export type VoteReply = Of<'vote-reply' | 'pre-vote-reply'>;
export type ReadIndex = Of<'read-index'>;
export type ReadIndexReply = Of<'read-index-reply'>;
export type Removed = Of<'removed'>;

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
  | Of<'timeout-now'>;
