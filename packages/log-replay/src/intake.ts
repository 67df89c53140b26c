import {
  type Entry,
  type Index,
  joinFrames,
  offset,
  type PeerId,
  readFrames,
  SmaltiError,
  type Term,
} from '@smalti/core';
import type { Request } from '@smalti/sync-kit';
import { holds } from '@smalti/sync-kit';
import type { EntryRange, EntryRefusal, EntryRun } from './entry-messages.ts';
import { type Episode, missingIn, penalizePeer, type SessionContext } from './episode.ts';

/** Handles any response. Responses to other sessions or to unknown requests are ignored. */
export function handleResponse(
  episode: Episode,
  message: EntryRange | EntryRun | EntryRefusal,
  sender: PeerId,
  cx: SessionContext,
): void {
  if (message.nonce !== episode.nonce) return;
  const { first, last } = message.type === 'run' ? { first: 0, last: 0 } : message;
  if (message.type === 'available') {
    episode.peers.says(sender, { first, last }, cx.clock.now());
    return;
  }
  const request = episode.requests.find(message.id);
  if (request === undefined) return;
  if (request.peer !== sender) {
    penalizePeer(episode, sender, `it answered request ${message.id}, which was not sent to it`, cx);
    return;
  }
  const bytes = message.type === 'run' ? message.frames.length : 0;
  const inTime = episode.requests.answered(request, cx.clock.now(), bytes);
  if (message.type === 'run') {
    handleEntries(episode, request, message, inTime, cx);
    return;
  }
  episode.peers.corrects(sender, { first, last });
  // The peer has the entries but did not send them, so it is overloaded.
  if (holds({ first, last }, request.span.first)) episode.peers.slow(sender, cx.clock.now());
}

function handleEntries(
  episode: Episode,
  request: Request,
  message: EntryRun,
  inTime: boolean,
  cx: SessionContext,
): void {
  const { peers, runs, claims } = episode;
  const { peer } = request;
  if (missingIn(episode, request).length === 0) {
    // Another peer has already delivered these entries, so skip verification.
    peers.good(peer, inTime);
    return;
  }
  const entries = parseEntries(request, message, cx);
  if (entries === null) {
    // The peer is not at fault: the leader's log starts after these entries, and any peer would send the same
    // ones.
    const now = cx.clock.now();
    episode.unverifiable = { since: episode.unverifiable?.since ?? now, at: now };
    peers.slow(peer, now);
    return;
  }
  if (typeof entries === 'string') {
    penalizePeer(episode, peer, entries, cx);
    return;
  }
  const prevTerm = message.prevTerm as Term;
  const known = termBefore(episode, message.first as Index, cx);
  if (known !== undefined && known !== prevTerm) {
    const claim = `term ${prevTerm} before entry ${message.first}`;
    penalizePeer(episode, peer, `it claims ${claim}, but the term is ${known}`, cx);
    return;
  }
  episode.throttle.received(entries.length, message.frames.length, cx.clock.now());
  const begins = runs.at(message.first) === undefined;
  const added = runs.offer({ first: message.first, items: entries, source: peer });
  if (added > 0) episode.unverifiable = null;
  if (begins && added > 0) {
    if (known === undefined) claims.set(message.first, { peer, prevTerm });
    else claims.delete(message.first);
  }
  peers.good(peer, inTime);
}

/**
 * Returns the verified entries of a response, a description of what is invalid, or null if they cannot be
 * verified yet.
 */
function parseEntries(
  request: Request,
  message: EntryRun,
  cx: SessionContext,
): readonly Entry[] | string | null {
  const { span } = request;
  const { first, frames } = message;
  if (first !== span.first) return `entries start at ${first}, but were requested from ${span.first}`;
  if (frames.length === 0) return 'an empty run of entries';
  const entries = verifyEntries(frames, cx);
  if (entries === null || typeof entries === 'string') return entries;
  const begin = entries[0]?.index;
  const end = entries.at(-1)?.index;
  if (begin !== first || end === undefined) return `a run declared to start at ${first} starts at ${begin}`;
  if (end > span.last) return `entries end at ${end}, but were requested up to ${span.last}`;
  if (entries.length > 1 && frames.length > request.bytes)
    return `${frames.length} bytes, more than requested`;
  return entries;
}

/**
 * Verifies fetched entries against the terms that the leader has announced. Returns the verified entries, an
 * error message if the response is invalid, or null if none of their terms is known yet. The leader's term
 * table may end in the middle of a response. The next table arrives when this node's log reaches the end of
 * the current table.
 */
function verifyEntries(frames: Uint8Array, cx: SessionContext): readonly Entry[] | string | null {
  try {
    return cx.verify(frames);
  } catch (error) {
    if (!(error instanceof SmaltiError) || error.code !== 'SYNC_REFUSED') throw error;
    const { untold, index } = error.details;
    if (untold !== true) return error.message;
    const verifiable = readFrames(frames).filter((entry) => entry.index < Number(index));
    return verifiable.length === 0 ? null : verifyEntries(joinFrames(verifiable), cx);
  }
}

/** Returns the term of the entry before `first`, if that entry has been verified. */
function termBefore({ runs }: Episode, first: Index, cx: SessionContext): Term | undefined {
  const before = offset(first, -1);
  if (before === cx.verified.index) return cx.verified.term;
  return before < cx.verified.index ? cx.log.termAt(before) : runs.at(before)?.term;
}
