import type { AnyStateMachine, Entry, PeerId, SyncSessionContext, SyncTiming, Term } from '@smalti/core';
import { KnownPeers } from '../known-peers.ts';
import { type Request, RequestTable } from '../request-table.ts';
import { RunAssembler } from '../run-assembler.ts';
import { holesOf, intersect, type Span } from '../span.ts';
import { Courtesy } from './courtesy.ts';
import type { EntryMessage } from './entry-messages.ts';
import type { EntrySettings } from './entry-settings.ts';

export type SessionContext = SyncSessionContext<AnyStateMachine, EntryMessage>;

/** What an entry in memory costs besides its frame, in bytes. */
export const ENTRY_OVERHEAD_BYTES = 256;

/** The `prevTerm` that a peer sent with a run, kept until the preceding entry is available to check it. */
export interface Claim {
  readonly peer: PeerId;
  readonly prevTerm: Term;
}

/** The state shared by the components of one session. None of it depends on which node is the leader. */
export interface Episode {
  readonly settings: EntrySettings;
  /** Identifies the session. Responses with another nonce are ignored. */
  readonly nonce: number;
  readonly peers: KnownPeers;
  readonly requests: RequestTable;
  readonly throttle: Courtesy;
  /** Entries that were verified, until they are durable. */
  readonly runs: RunAssembler<Entry>;
  /** By the index of the first entry of the run. */
  readonly claims: Map<number, Claim>;
  /** Set while responses contain only entries whose terms no leader has announced: when that began, and when it last happened. */
  untold: { readonly since: number; readonly at: number } | null;
}

export function newEpisode(settings: EntrySettings, cx: SessionContext): Episode {
  const { heartbeatMs, electionMs }: SyncTiming = cx.timing;
  const capMs = settings.fetchTimeoutMs;
  return {
    settings,
    nonce: 1 + Math.floor(cx.random.next() * (Number.MAX_SAFE_INTEGER - 1)),
    peers: new KnownPeers({
      slowRestMs: Math.min(capMs, 2 * heartbeatMs),
      wrongRestMs: Math.min(capMs, 2 * electionMs),
      maxRestMs: Math.min(capMs, 16 * electionMs),
      wrongLimit: 3,
    }),
    throttle: new Courtesy(settings, cx.ceiling, cx.timing, cx.clock.now()),
    requests: new RequestTable({ silenceMs: Math.min(capMs, electionMs), capMs, hedgeMs: 2 * heartbeatMs }),
    runs: new RunAssembler(
      cx.verified.index + 1,
      settings.windowBytes,
      ({ frame }) => frame.length + ENTRY_OVERHEAD_BYTES,
    ),
    claims: new Map(),
    untold: null,
  };
}

/** Returns the ranges up to the ceiling that are neither appended nor buffered. */
export function missingOf({ runs }: Episode, cx: SessionContext): Span[] {
  return holesOf({ first: runs.next, last: cx.ceiling }, runs.spans);
}

/** Returns the ranges of a request that are still missing. */
export function missingIn({ runs }: Episode, { span }: Request): Span[] {
  const ahead = intersect(span, { first: runs.next, last: Number.MAX_SAFE_INTEGER });
  return ahead === null ? [] : holesOf(ahead, runs.spans);
}

/** Logs an invalid response and backs off from the peer. After several, all its requests are reassigned. */
export function blame({ peers, requests }: Episode, peer: PeerId, reason: string, cx: SessionContext): void {
  cx.logger.warn('a peer gave a wrong answer', { peer, reason });
  if (peers.wrong(peer, cx.clock.now())) requests.giveUp(peer);
}
