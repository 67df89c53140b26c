import {
  type AnyStateMachine,
  type Cursor,
  type Index,
  type PeerId,
  type SessionPoll,
  SmaltiError,
  type SyncCost,
  type SyncProgress,
  type SyncSession,
} from '@smalti/core';
import { holds, holesOf, lengthOf, RateMeter } from '@smalti/sync-kit';
import { Appender } from './appender.ts';
import type { EntryMessage } from './entry-messages.ts';
import type { EntrySettings } from './entry-settings.ts';
import {
  type Episode,
  missingIn,
  missingRanges,
  newEpisode,
  penalizePeer,
  type SessionContext,
} from './episode.ts';
import { Fetcher } from './fetcher.ts';
import { handleResponse } from './intake.ts';

/** The number of entries sampled to estimate their size, and the size assumed without a sample. */
const SAMPLE_ENTRIES = 64;
const TYPICAL_BYTES = 256;

/**
 * Fetches the entries after `verified`, up to the ceiling (the commit index that the leader announced), from
 * all peers that have them, and appends them in order. Verified entries stay valid across leader changes.
 */
export class EntrySession implements SyncSession<AnyStateMachine, EntryMessage> {
  readonly #episode: Episode;
  readonly #appender: Appender;
  readonly #rateMeter = new RateMeter();
  /** The time since which no request or append has been in flight, or null. */
  #idleSince: number | null = null;
  /**
   * The time since which the next entry has been unavailable, or null. Unavailable means that no responding
   * peer has the entry, and that some have compacted it.
   */
  #prunedSince: number | null = null;
  /** True if some connected peers are not responding. */
  #hasSilentPeers = false;
  #lastReportKey = '';
  #hasSampled = false;
  /**
   * A sample of entry sizes, from the end of the local log and from the entries that the leader sends
   * meanwhile.
   */
  readonly #sizeSample = { count: 0, bytes: 0 };
  /** The size of the missing entries, as the peer with the longest log reported it. */
  #peerEstimateBytes = 0;

  constructor(settings: EntrySettings, cx: SessionContext) {
    this.#episode = newEpisode(settings, cx);
    this.#appender = new Appender(this.#episode);
  }

  receive(message: EntryMessage, sender: PeerId, cx: SessionContext): void {
    if (message.type === 'available' && message.nonce === this.#episode.nonce) {
      this.#peerEstimateBytes = Math.max(this.#peerEstimateBytes, message.bytes ?? 0);
    }
    if (message.type !== 'ask' && message.type !== 'fetch')
      handleResponse(this.#episode, message, sender, cx);
  }

  unreadable(sender: PeerId, cx: SessionContext): void {
    // The message could have answered any request, so reassign all of them.
    penalizePeer(this.#episode, sender, 'an undecodable message', cx);
    this.#episode.requests.giveUp(sender);
  }

  /**
   * Records the sizes of the entries that the leader sends, for `estimate`, because a new member has no
   * entries of its own to sample.
   */
  buffer(_: Cursor, count: number, bytes: number): void {
    this.#sizeSample.count += count;
    this.#sizeSample.bytes += bytes;
  }

  poll(cx: SessionContext): SessionPoll {
    const { peers, requests } = this.#episode;
    const now = cx.clock.now();
    for (const peer of peers.meet(cx.bonds).left) requests.drop(peer);
    for (const peer of peers.bonded)
      if (requests.arriving(peer, cx.arrivingAt?.(peer), now)) peers.slow(peer, now);
    for (const { peer } of requests.expire(now)) peers.slow(peer, now);
    this.#episode.throttle.notice(cx.ceiling, now);
    this.#appender.appendContiguous(cx);
    const fetcher = new Fetcher(this.#episode, cx);
    fetcher.hedge();
    fetcher.plan();
    const urgent = this.#askAvailability(cx, now);
    this.#trackStall(cx, now);
    this.#reportProgress(cx, now);
    const end = this.#pollResult(cx, now);
    if (end === 'pending') this.#scheduleWake(cx, now, urgent);
    return end;
  }

  /**
   * Returns the size that the peers report for the missing entries. If no peer reports one, it estimates the
   * size from a sample of entries.
   */
  estimate(cx: SessionContext): SyncCost | null {
    if (cx.mustInstall) return { bytes: 0, impossible: 'the log alone cannot fill the gap' };
    const { peers, runs } = this.#episode;
    const now = cx.clock.now();
    for (const peer of peers.meet(cx.bonds).left) this.#episode.requests.drop(peer);
    this.#askAvailability(cx, now);
    this.#sampleSizes(cx);
    const answering = peers.bonded.filter((peer) => peers.saidAt(peer) !== null);
    const missing = lengthOf({ first: runs.next, last: cx.position.index });
    const { count, bytes } = this.#sizeSample;
    const sampled = Math.round(missing * (count === 0 ? TYPICAL_BYTES : bytes / count));
    const cost = { bytes: this.#peerEstimateBytes > 0 ? this.#peerEstimateBytes : sampled, impossible: null };
    if (answering.some((peer) => this.#hasNextEntry(peer))) return cost;
    if (answering.length === 0 || answering.length < peers.bonded.length) return null;
    const all = answering.every((peer) => peers.available(peer) === null);
    if (all || this.#isPruned(answering)) {
      return { bytes: 0, impossible: `entry ${runs.next} is in no peer's log` };
    }
    return cost;
  }

  /** Returns true if the peer reports having the next entry. */
  #hasNextEntry(peer: PeerId): boolean {
    const { peers, runs } = this.#episode;
    const available = peers.available(peer);
    return available !== null && holds(available, runs.next);
  }

  /**
   * Returns true if none of these peers has the next entry and at least one has compacted it. Peers that are
   * merely behind cannot get the entry either, and two lagging nodes would otherwise wait for each other.
   */
  #isPruned(answering: readonly PeerId[]): boolean {
    const { peers, runs } = this.#episode;
    return (
      answering.some((peer) => (peers.available(peer)?.first ?? 0) > runs.next) &&
      !answering.some((peer) => this.#hasNextEntry(peer))
    );
  }

  /** Samples entry sizes from the end of the local log. */
  #sampleSizes({ log }: SessionContext): void {
    const { available } = log;
    if (this.#hasSampled || available === null) return;
    this.#hasSampled = true;
    const first = Math.max(available.first, available.last - SAMPLE_ENTRIES + 1) as Index;
    log.read(first, available.last, SAMPLE_ENTRIES * 4096, (error, entries) => {
      if (error !== null) return;
      this.#sizeSample.count += entries.length;
      for (const { frame } of entries) this.#sizeSample.bytes += frame.length;
    });
  }

  /**
   * Asks each peer that is due to be polled which entries it has. Returns true if some missing entries are
   * not available from any peer.
   */
  #askAvailability(cx: SessionContext, now: number): boolean {
    const { nonce, peers, runs } = this.#episode;
    const { heartbeatMs, electionMs } = cx.timing;
    const offered = peers.bonded.flatMap((peer) => peers.available(peer) ?? []);
    const urgent = missingRanges(this.#episode, cx).some((hole) => holesOf(hole, offered).length > 0);
    for (const peer of peers.toAsk(now, electionMs, heartbeatMs, urgent)) {
      if (cx.sendTo(peer, { type: 'ask', nonce, first: runs.next })) peers.asked(peer, now);
    }
    return urgent;
  }

  /** Tracks when the session became idle or stuck. */
  #trackStall(cx: SessionContext, now: number): void {
    const { peers, requests, runs } = this.#episode;
    const busy = this.#appender.pending > 0 || requests.live.length > 0;
    this.#idleSince = busy ? null : (this.#idleSince ?? now);

    const recent = now - 2 * cx.timing.electionMs;
    const isRecent = (at?: number | null): boolean => (at ?? Number.NEGATIVE_INFINITY) >= recent;
    // A peer's reports wait behind its slow response.
    const answering = peers.bonded.filter(
      (peer) => isRecent(peers.saidAt(peer)) || (this.#hasNextEntry(peer) && isRecent(cx.arrivingAt?.(peer))),
    );
    const stuck = runs.next <= cx.ceiling && this.#isPruned(answering);
    this.#prunedSince = stuck ? (this.#prunedSince ?? now) : null;
    this.#hasSilentPeers = answering.length < peers.bonded.length;
  }

  #pollResult(cx: SessionContext, now: number): SessionPoll {
    const { requests, settings, unverifiable } = this.#episode;
    const { electionMs } = cx.timing;
    if (this.#appender.failure !== null) return { failed: this.#appender.failure };
    const { fetchTimeoutMs } = settings;
    const timeoutMs = Math.min(fetchTimeoutMs, 4 * electionMs);
    // If a checkpoint must be installed anyway, there is no point in waiting for a leader to announce the
    // terms of the entries.
    const isUnverifiable = unverifiable !== null && (cx.mustInstall || now - unverifiable.since >= timeoutMs);
    const isThere = this.#appender.pending === 0 && cx.verified.index >= cx.position.index;
    if (isThere && !cx.mustInstall) {
      const landing = requests.live.some((request) => missingIn(this.#episode, request).length > 0);
      const missing = cx.ceiling - cx.verified.index;
      const idle = unverifiable !== null || (this.#idleSince !== null && now - this.#idleSince >= electionMs);
      if (missing <= 0 || idle || (missing < settings.batchEntries && !landing && this.#isBufferEmpty())) {
        // Return `verified`, not the end of the log: the log may have grown during a state repair, and its
        // end may not be durable.
        return { done: cx.verified };
      }
      return 'pending';
    }
    if (isUnverifiable) return { failed: this.#unverifiableError(cx) };
    if (isThere) return { failed: needsCheckpointError() };
    if (
      this.#prunedSince === null ||
      now - this.#prunedSince < (this.#hasSilentPeers ? fetchTimeoutMs : timeoutMs)
    )
      return 'pending';
    return { failed: this.#prunedError(cx) };
  }

  #isBufferEmpty(): boolean {
    return this.#episode.runs.spans.length === 0;
  }

  #unverifiableError({ position }: SessionContext): SmaltiError {
    const { next } = this.#episode.runs;
    const message =
      `entries ${next} to ${position.index} are missing, and the leader has compacted some of them: a strategy ` +
      'that fetches checkpoints is needed';
    return new SmaltiError('CANNOT_SYNC', message, { details: { first: next, last: position.index } });
  }

  #prunedError(cx: SessionContext): SmaltiError {
    const { peers, runs } = this.#episode;
    const ranges = peers.bonded.flatMap((peer) => {
      const range = peers.available(peer);
      return range === null ? [] : [{ peer, first: range.first, last: range.last }];
    });
    const have = ranges.map(({ peer, first, last }) => `${peer} has ${first} to ${last}`).join(', ');
    const message =
      `entries ${runs.next} to ${cx.position.index} are missing, and no peer's log reaches back that far (${have}): ` +
      'a strategy that fetches checkpoints is needed';
    return new SmaltiError('CANNOT_SYNC', message, {
      details: { first: runs.next, last: cx.position.index, peers: ranges },
    });
  }

  #reportProgress(cx: SessionContext, now: number): void {
    const { requests, runs } = this.#episode;
    const { bytes, entries, sources } = this.#appender;
    this.#rateMeter.record(bytes, now);
    const peers = [...new Set(requests.live.map(({ peer }) => peer))];
    const phase = entries === 0 && peers.length === 0 ? 'asking' : 'fetching';
    const missing = lengthOf({ first: cx.verified.index + 1, last: cx.ceiling });
    const bytesTotal = entries === 0 ? null : bytes + Math.round((missing * bytes) / entries);
    const shown = [phase, bytes, bytesTotal, ...peers].join();
    if (shown === this.#lastReportKey) return;
    this.#lastReportKey = shown;
    const remainingMs = bytesTotal === null ? null : this.#rateMeter.remainingMs(bytesTotal - bytes);
    const progress: SyncProgress = {
      phase,
      bytesDone: bytes,
      bytesTotal,
      partsReused: 0,
      peers,
      sources: new Map(sources),
      remainingMs,
      mostHeldBytes: runs.mostBytes,
    };
    cx.report(progress);
  }

  #scheduleWake(cx: SessionContext, now: number, urgent: boolean): void {
    const { throttle, peers, requests } = this.#episode;
    const { heartbeatMs, electionMs } = cx.timing;
    // Poll more often while waiting, because a peer that was unavailable a moment ago may be available now.
    const soon = urgent || this.#hasSilentPeers || requests.live.length > 0;
    const usual = now + (soon ? heartbeatMs : electionMs);
    const pause = throttle.waitMs(now);
    const free = pause > 0 ? now + pause : usual;
    const times = [usual, free, requests.nextAt(now) ?? usual, peers.nextRestEnd(now) ?? usual];
    cx.wakeAfter(Math.max(1, Math.min(...times) - now));
  }
}

/** Returns the error for a node whose log is complete but whose state must be replaced. */
function needsCheckpointError(): SmaltiError {
  const message =
    'the log is complete, but the state is corrupt or far behind: a strategy that fetches checkpoints is needed';
  return new SmaltiError('CANNOT_SYNC', message);
}
