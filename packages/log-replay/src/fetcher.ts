import type { PeerId } from '@smalti/core';
import { choosePeer, holesOf, lengthOf, type Span } from '@smalti/sync-kit';
import { RUN_OVERHEAD_BYTES } from './entry-messages.ts';
import { ENTRY_OVERHEAD_BYTES, type Episode, missingIn, type SessionContext } from './episode.ts';

/**
 * Sends requests while entries are missing, a peer can serve them, and the memory window has space for the
 * responses. Each poll first hedges slow requests, then requests new ranges, lowest index first.
 */
export class Fetcher {
  readonly #episode: Episode;
  readonly #cx: SessionContext;
  readonly #now: number;
  /** Peers to whom nothing can be sent in this poll. */
  readonly #saturatedPeers = new Set<PeerId>();
  /** How many requests a peer may have in flight. */
  readonly #maxInFlight: number;

  constructor(episode: Episode, cx: SessionContext) {
    this.#episode = episode;
    this.#cx = cx;
    this.#now = cx.clock.now();
    const { throttle, peers } = episode;
    // While some peers have yet to report their ranges, do not give all the work to the first peer that
    // responded, and give none to the leader.
    const early = peers.awaits(this.#now, cx.timing.heartbeatMs);
    this.#maxInFlight = early ? 1 : throttle.requestsPerPeer(this.#now);
    if (early) this.#saturatedPeers.add(cx.leader());
  }

  /** Hedges slow requests by sending them to a second peer. The first response wins. */
  hedge(): void {
    for (const request of this.#episode.requests.worthHedging(this.#now)) {
      const hole = missingIn(this.#episode, request)[0];
      if (hole !== undefined) this.#requestRange(hole, new Set([request.peer]), request.id);
    }
  }

  /** Divides the missing entries among the peers. */
  plan(): void {
    const { throttle, requests, runs, settings, unverifiable } = this.#episode;
    if (throttle.waitMs(this.#now) > 0) return;
    const { ceiling, position, timing } = this.#cx;
    // The leader has not announced the terms of these entries yet. They can only arrive with a heartbeat, so
    // wait for the next one.
    if (unverifiable !== null && this.#now < unverifiable.at + timing.heartbeatMs) return;
    const whole = { first: runs.next, last: ceiling };
    const asked = requests.live.map(({ span }) => span);
    const holes = holesOf(whole, [...runs.spans, ...asked]);
    const missing = holes.reduce((sum, hole) => sum + lengthOf(hole), 0);
    const lastHeld = runs.spans.at(-1)?.first ?? 0;
    for (const hole of holes) {
      // If less than a batch is missing beyond the session's target `position`, let the leader replicate it.
      // Otherwise a steady write load would keep the session alive forever.
      if (hole.first > position.index && missing < settings.batchEntries && hole.first > lastHeld) return;
      for (let first = hole.first; first <= hole.last;) {
        const span = this.#requestRange({ first, last: hole.last });
        if (span === 'no-room') return;
        first = span === 'no-peer' ? this.#nextBoundary(first) : span.last + 1;
      }
    }
  }

  /** Requests a prefix of the missing range from some peer, and returns the span requested. */
  #requestRange(
    hole: Span,
    except?: ReadonlySet<PeerId>,
    hedgeOf: number | null = null,
  ): Span | 'no-room' | 'no-peer' {
    const { settings, peers, requests } = this.#episode;
    // Peer connections lose no messages, so a late response is probably still coming. The wait is limited
    // because the peer may have dropped the response.
    const owedSince = this.#now - 4 * this.#cx.timing.electionMs;
    const leader = this.#cx.leader();
    const servers = peers
      .servers(hole.first, this.#now)
      .filter((id) => !requests.owes(id, hole.first, owedSince));
    for (;;) {
      const peer = choosePeer({
        servers,
        lastResort: leader,
        limit: this.#maxInFlight,
        inFlight: (id) => this.#loadOf(id),
        except: except === undefined ? this.#saturatedPeers : new Set([...this.#saturatedPeers, ...except]),
      });
      if (peer === null) return 'no-peer';
      const share = peers.share(peer);
      const entries = Math.max(1, Math.floor(settings.batchEntries * share));
      const last = Math.min(hole.last, hole.first + entries - 1, peers.available(peer)?.last ?? hole.last);
      const span = { first: hole.first, last };
      const maxBytes = Math.max(1, Math.floor(this.#batchBytes() * share));
      if (!this.#fitsWindow(span, maxBytes)) return 'no-room';
      if (this.#send(peer, span, maxBytes, hedgeOf)) return span;
      this.#saturatedPeers.add(peer);
    }
  }

  #send(peer: PeerId, span: Span, maxBytes: number, hedgeOf: number | null): boolean {
    const { nonce, requests } = this.#episode;
    const id = requests.nextId;
    if (!this.#cx.sendTo(peer, { type: 'fetch', nonce, id, ...span, maxBytes })) return false;
    requests.add({ peer, span, bytes: maxBytes, sentAt: this.#now }, hedgeOf);
    return true;
  }

  #batchBytes(): number {
    const { throttle, settings } = this.#episode;
    const { windowBytes } = settings;
    return Math.min(
      throttle.batchBytes(this.#now),
      windowBytes,
      Math.max(1, this.#cx.maxMessageBytes - RUN_OVERHEAD_BYTES),
    );
  }

  /**
   * Counts timed-out requests as load, but always leaves room for one request that tests whether the peer has
   * recovered.
   */
  #loadOf(peer: PeerId): number {
    const { throttle, requests } = this.#episode;
    return requests.inFlight(peer) + Math.min(requests.late(peer), throttle.requestsPerPeer(this.#now) - 1);
  }

  /**
   * Returns true if the response would fit in the memory window. A request for the very next entries is also
   * allowed if no append is in flight, because waiting would then free no space.
   */
  #fitsWindow({ first, last }: Span, maxBytes: number): boolean {
    const { requests, runs, settings } = this.#episode;
    let bytes = runs.bytes + maxBytes + (last - first + 1) * ENTRY_OVERHEAD_BYTES;
    for (const request of requests.live)
      bytes += request.bytes + lengthOf(request.span) * ENTRY_OVERHEAD_BYTES;
    return bytes <= settings.windowBytes || (first === runs.next && runs.takenBytes === 0);
  }

  /** Returns the next index at which the set of peers that have the entry changes. */
  #nextBoundary(index: number): number {
    const { peers } = this.#episode;
    let boundary = Number.POSITIVE_INFINITY;
    for (const peer of peers.bonded) {
      const { first, last } = peers.available(peer) ?? { first: 0, last: 0 };
      if (first > index) boundary = Math.min(boundary, first);
      if (last >= index) boundary = Math.min(boundary, last + 1);
    }
    return boundary;
  }
}
