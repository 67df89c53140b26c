import type { AnyStateMachine, Entry, PeerId, SyncSessionContext, SyncTiming, Term } from '@smalti/core';
import {
  CatchUpThrottle,
  holesOf,
  intersect,
  KnownPeers,
  type Request,
  RequestTable,
  RunAssembler,
  type Span,
} from '@smalti/sync-kit';
import type { EntryMessage } from './entry-messages.ts';
import type { EntrySettings } from './entry-settings.ts';

export type SessionContext = SyncSessionContext<AnyStateMachine, EntryMessage>;

/** The memory overhead of an entry besides its frame, in bytes. */
export const ENTRY_OVERHEAD_BYTES = 256;

/**
 * The `prevTerm` that a peer sent with a run of entries, kept until the preceding entry is available to check
 * it.
 */
export interface PrevTermClaim {
  readonly peer: PeerId;
  readonly prevTerm: Term;
}

/** The state shared by the components of one sync session. None of it depends on which node is the leader. */
export interface Episode {
  readonly settings: EntrySettings;
  /** Identifies the session. Responses with another nonce are ignored. */
  readonly nonce: number;
  readonly peers: KnownPeers;
  readonly requests: RequestTable;
  readonly throttle: CatchUpThrottle;
  /** The entries that are verified but not yet durable. */
  readonly runs: RunAssembler<Entry>;
  /** The `prevTerm` that came with each buffered run, keyed by the index of the run's first entry. */
  readonly claims: Map<number, PrevTermClaim>;
  /**
   * Set while responses cannot be verified, because no leader has announced the terms of their entries. It
   * holds the times of the first and the latest such response.
   */
  unverifiable: { readonly since: number; readonly at: number } | null;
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
    throttle: new CatchUpThrottle(settings, cx.ceiling, cx.timing, cx.clock.now()),
    requests: new RequestTable({ silenceMs: Math.min(capMs, electionMs), capMs, hedgeMs: 2 * heartbeatMs }),
    runs: new RunAssembler(
      cx.verified.index + 1,
      settings.windowBytes,
      ({ frame }) => frame.length + ENTRY_OVERHEAD_BYTES,
    ),
    claims: new Map(),
    unverifiable: null,
  };
}

/**
 * Returns the ranges that are neither appended nor buffered, up to the commit index that the leader
 * announced.
 */
export function missingRanges({ runs }: Episode, cx: SessionContext): Span[] {
  return holesOf({ first: runs.next, last: cx.ceiling }, runs.spans);
}

/** Returns the ranges of a request that are still missing. */
export function missingIn({ runs }: Episode, { span }: Request): Span[] {
  const ahead = intersect(span, { first: runs.next, last: Number.MAX_SAFE_INTEGER });
  return ahead === null ? [] : holesOf(ahead, runs.spans);
}

/**
 * Logs an invalid response and backs off from the peer. After several invalid responses, all the peer's
 * requests are reassigned.
 */
export function penalizePeer(
  { peers, requests }: Episode,
  peer: PeerId,
  reason: string,
  cx: SessionContext,
): void {
  cx.logger.warn('a peer gave a wrong answer', { peer, reason });
  if (peers.wrong(peer, cx.clock.now())) requests.giveUp(peer);
}
