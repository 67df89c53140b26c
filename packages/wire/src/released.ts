/**
 * The API of release 0.1.0, whose messages have the flat fields of the schema. It is kept for compatibility:
 * add nothing here.
 */

import { reusedWriter } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import protobuf from 'protobufjs/minimal.js';
import { smalti } from './generated/messages.js';
import type { GroupMessage, MemberChange } from './generated/typed-messages.ts';
import { decodeFields } from './group-message.ts';

const { GroupMessage: Schema } = smalti.group.v1;
const withWriter = reusedWriter(() => protobuf.Writer.create());

/** @deprecated Use {@link GroupMessage}, which groups related fields into objects. */
// biome-ignore format: a message a line, as far as they are that short
export type GroupBody =
  | { readonly type: 'append'; readonly term: number; readonly prevIndex: number; readonly prevTerm: number;
      readonly commit: number; readonly logEnd: number; readonly entries: Uint8Array }
  | { readonly type: 'append-reply'; readonly term: number; readonly match: number; readonly refused: boolean;
      readonly refusedPrev: number; readonly hintIndex: number; readonly hintTerm: number;
      readonly session: number }
  | { readonly type: 'heartbeat'; readonly term: number; readonly commit: number;
      readonly leaderCommit: number; readonly round: number; readonly logEnd: number; readonly heard: number;
      readonly confirmed: number; readonly rest: boolean }
  | { readonly type: 'heartbeat-reply'; readonly term: number; readonly round: number; readonly match: number;
      readonly received: number; readonly session: number; readonly rest: boolean }
  | { readonly type: 'pre-vote' | 'vote'; readonly term: number; readonly lastIndex: number;
      readonly lastTerm: number; readonly transfer: boolean }
  | { readonly type: 'pre-vote-reply' | 'vote-reply'; readonly term: number; readonly granted: boolean;
      readonly doubtful: boolean }
  | { readonly type: 'read-index'; readonly term: number; readonly id: number }
  | { readonly type: 'read-index-reply'; readonly term: number; readonly id: number; readonly index: number;
      readonly stamp: number }
  | { readonly type: 'forward'; readonly term: number; readonly id: number;
      readonly envelopes: readonly Uint8Array[] }
  | { readonly type: 'forward-reply'; readonly term: number; readonly id: number; readonly first: number }
  | { readonly type: 'birth'; readonly entry: Uint8Array }
  | { readonly type: 'catch-up'; readonly term: number; readonly ticket: number; readonly sinceIndex: number;
      readonly sinceTerm: number; readonly positionIndex: number; readonly positionTerm: number;
      readonly leaderCommit: number; readonly logEnd: number; readonly rowFirsts: readonly number[];
      readonly rowTerms: readonly number[]; readonly through: number; readonly entries: Uint8Array;
      readonly anchorIndex: number; readonly anchorTerm: number; readonly anchorRoot: Uint8Array }
  | { readonly type: 'sync'; readonly strategy: string; readonly version: number; readonly bytes: Uint8Array }
  | { readonly type: 'sync-offers'; readonly offers: readonly { readonly strategy: string;
      readonly min: number; readonly max: number }[]; readonly ask: boolean }
  | { readonly type: 'timeout-now'; readonly term: number }
  | { readonly type: 'removed'; readonly term: number; readonly at: number }
  | { readonly type: 'checkpoint-report'; readonly marker: number; readonly root: Uint8Array;
      readonly format: number; readonly machine: number; readonly wanted: number;
      readonly failedIndex: number; readonly failedTerm: number; readonly failedChecksum: number }
  | { readonly type: 'member-request'; readonly id: number; readonly changes: readonly MemberChangeBody[];
      readonly force: boolean; readonly transfer: boolean; readonly to: string }
  | { readonly type: 'member-reply'; readonly id: number; readonly refusal: string; readonly text: string;
      readonly index: number; readonly addresses: readonly string[] };

/** @deprecated Use {@link MemberChange}. */
export type MemberChangeBody = MemberChange;

/** @deprecated The result of {@link decodeGroupMessage}. */
export interface OpenedMessage {
  /** The CRC-32 of the sender's cluster id, or 0 while the sender belongs to no cluster. */
  readonly cluster: number;
  readonly body: GroupBody;
}

/** @deprecated Use `encodeMessage`. */
export function encodeGroupMessage(cluster: number, body: GroupBody): Uint8Array {
  const field = body.type.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  return withWriter((writer) => Schema.encode({ cluster, [field]: body }, writer));
}

/**
 * @deprecated Use `decodeMessage`.
 * @throws DecodeError if the message is invalid for this version.
 */
export function decodeGroupMessage(bytes: Uint8Array): OpenedMessage {
  const { message, field } = decodeFields(bytes);
  const type = field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return { cluster: message.cluster, body: { type, ...(withZeros(message[field]) as object) } as GroupBody };
}

/**
 * Copies a decoded message into plain objects, including the fields that were not sent, whose default values
 * are inherited from the prototype.
 */
function withZeros(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withZeros);
  if (typeof value !== 'object' || value === null || isBytes(value)) return value;
  const fields: Record<string, unknown> = {};
  for (const name in value) fields[name] = withZeros((value as Record<string, unknown>)[name]);
  return fields;
}
