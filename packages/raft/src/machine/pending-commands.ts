import type { Codec, Cursor, Term } from '@smalti/core';
import type { SessionKey } from '@smalti/core-internal';
import { decodeStoredResults } from '../client-sessions/session-reply.ts';
import type { SessionTable, SessionVerdict } from '../client-sessions/session-table.ts';
import type { SessionPlace } from '../formats/command-envelope.ts';

/** A request from this node, with the reads of its handle that must be answered before it is applied. */
export interface PendingRequest {
  readonly readsBefore: number;
  readonly calls: { answerReadsBefore(reads: number): void } | null;
}

/**
 * The applier finds and settles this node's pending requests through this interface. `Commands` implements
 * and documents it.
 */
export interface PendingCommands {
  readonly origin: string;
  readonly term: Term;
  find(key: SessionKey, sequence: number): PendingRequest | undefined;
  findFeedRequest(number: number): PendingRequest | undefined;
  /** `request` must be one that {@link findFeedRequest} has returned. */
  onFeedApplied(request: PendingRequest, at: Cursor): void;
  settleSequence(key: SessionKey, sequence: number, result: CommandResult): void;
  onUnknownSession(place: SessionPlace): void;
  onSessionClosed(key: SessionKey): void;
  onCheckpointInstalled(
    at: Cursor,
    lookUp: (key: SessionKey, sequence: number) => CommandResult | null | undefined,
  ): void;
  onTermApplied(at: Cursor): void;
  onRunInterrupted(number: number, at: Cursor): void;
}

/** The result of applying the command with a given sequence number on this node. */
export type CommandResult =
  | { readonly type: 'applied'; readonly at: Cursor; readonly results: readonly unknown[] }
  /** The command was applied, but the result codec threw. */
  | { readonly type: 'unreadable'; readonly cause: unknown }
  /** The sequence number was consumed without effect. */
  | { readonly type: 'filled' }
  | { readonly type: 'gone' }
  | { readonly type: 'out-of-order'; readonly next: number };

/**
 * Looks up a sequence number's result in the session table. Returns null if the number is unused, and
 * undefined if the session is unknown.
 */
export function lookUpResult(
  sessions: SessionTable,
  key: SessionKey,
  sequence: number,
  results: Codec<unknown>,
): CommandResult | null | undefined {
  const verdict = sessions.look(key, sequence);
  if (verdict.type === 'unknown') return undefined;
  return verdict.type === 'out-of-order' ? null : resultOfVerdict(verdict, results);
}

/** Converts the session table's verdict for a known session into a result. */
export function resultOfVerdict(
  verdict: Exclude<SessionVerdict, { type: 'unknown' }>,
  codec: Codec<unknown>,
): CommandResult | null {
  if (verdict.type === 'next') return null;
  if (verdict.type === 'open') return { type: 'filled' };
  if (verdict.type !== 'replied') return verdict;
  const { last, term, bytes } = verdict.reply;
  try {
    const results = decodeStoredResults(bytes, codec);
    return results.length === 0
      ? { type: 'filled' }
      : { type: 'applied', at: { index: last, term }, results };
  } catch (cause) {
    return { type: 'unreadable', cause };
  }
}
