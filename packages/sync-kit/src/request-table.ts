import type { PeerId } from '@smalti/core';
import { Latencies } from './latencies.ts';
import { holds, type Span } from './span.ts';

/** A request to one peer. */
export interface Request {
  readonly id: number;
  readonly peer: PeerId;
  readonly span: Span;
  /** The maximum size of the response. */
  readonly bytes: number;
  readonly sentAt: number;
  /** The id of the slow request that this one duplicates (hedges), or null if this is an original request. */
  readonly hedgeOf: number | null;
}

export interface RequestTimeouts {
  /**
   * How long a peer may be silent, in milliseconds, before the requests that were sent to it time out and go
   * to other peers.
   */
  readonly silenceMs: number;
  /** The maximum wait for any request, in milliseconds. */
  readonly capMs: number;
  /** The minimum age at which a request is hedged to a second peer, in milliseconds. */
  readonly hedgeMs: number;
}

/** The maximum number of timed-out requests whose responses are still accepted. */
const MAX_LATE = 64;
/** A response of this size that was not slow to arrive shows that its link is fast. */
const MIN_FAST_RESPONSE_BYTES = 64 * 1024;

/**
 * Tracks unanswered requests. Ids are unique within the table and start at 1.
 *
 * Requests time out when their peer is silent, not when it is slow: each response extends the deadline of the
 * other requests to that peer. A timed-out request becomes `late`. It stops counting as in flight, but its
 * response is still accepted until `capMs` after the request was sent, so that a slow link makes progress.
 * While a slow message from a peer is arriving, none of its requests times out: see
 * {@link RequestTable.arriving}.
 */
export class RequestTable {
  readonly #timeouts: RequestTimeouts;
  readonly #latencies = new Latencies();
  readonly #liveRequests = new Map<number, Request>();
  readonly #lateRequests = new Map<number, Request>();
  readonly #hedgedIds = new Set<number>();
  readonly #lastResponseAt = new Map<PeerId, number>();
  readonly #arrivingAt = new Map<PeerId, number>();
  /** When the request was sent that each peer's latest large response answered. */
  readonly #largeRequestAt = new Map<PeerId, number>();
  #lastId = 0;

  constructor(timeouts: RequestTimeouts) {
    this.#timeouts = timeouts;
  }

  /** The requests in flight, in the order they were sent. */
  get live(): readonly Request[] {
    return [...this.#liveRequests.values()];
  }

  /** The maximum total size of the responses to requests in flight. */
  get bytes(): number {
    let bytes = 0;
    for (const request of this.#liveRequests.values()) bytes += request.bytes;
    return bytes;
  }

  /** The id that the next request gets. */
  get nextId(): number {
    return this.#lastId + 1;
  }

  /** Returns the number of requests in flight to a peer. */
  inFlight(peer: PeerId): number {
    return countForPeer(this.#liveRequests.values(), peer);
  }

  /** Returns the number of late (timed-out) requests that a peer may still answer. */
  late(peer: PeerId): number {
    return countForPeer(this.#lateRequests.values(), peer);
  }

  /** Returns true if the peer has a late (timed-out) request for `position` that was sent after `since`. */
  owes(peer: PeerId, position: number, since: number): boolean {
    for (const { span, sentAt, ...request } of this.#lateRequests.values()) {
      if (request.peer === peer && sentAt > since && holds(span, position)) return true;
    }
    return false;
  }

  /**
   * Records a request, and returns it with a new id. `hedgeOf` is the id of a slow request that this one
   * duplicates.
   */
  add(request: Omit<Request, 'id' | 'hedgeOf'>, hedgeOf: number | null = null): Request {
    const added: Request = { ...request, id: ++this.#lastId, hedgeOf };
    this.#liveRequests.set(added.id, added);
    // Allow at most two requests per span. A third would only add to the load that is slowing the first two.
    if (hedgeOf !== null) this.#hedgedIds.add(hedgeOf).add(added.id);
    return added;
  }

  /**
   * Returns the request with this id, whether in flight or timed out. Returns undefined if it was answered,
   * dropped or never made.
   */
  find(id: number): Request | undefined {
    return this.#liveRequests.get(id) ?? this.#lateRequests.get(id);
  }

  /**
   * Records the value of `cx.arrivingAt(peer)`. Call it for each peer before `expire`. Returns true if one of
   * the peer's requests would have timed out without the arriving bytes. New requests should then go to other
   * peers.
   */
  arriving(peer: PeerId, at: number | undefined, now: number): boolean {
    if (at !== undefined) this.#arrivingAt.set(peer, at);
    if (now >= this.#arrivingUntil(peer)) return false;
    return this.live.some((request) => request.peer === peer && now >= this.#dueAt(request));
  }

  /** Records a response of `bytes` bytes. Returns true if the request had not timed out. */
  answered(request: Request, now: number, bytes = 0): boolean {
    if (bytes >= MIN_FAST_RESPONSE_BYTES) this.#largeRequestAt.set(request.peer, request.sentAt);
    const inTime = this.#liveRequests.has(request.id);
    this.#forget(request.id);
    this.#lastResponseAt.set(request.peer, now);
    this.#latencies.record(now - request.sentAt);
    return inTime;
  }

  /** Marks the requests that have timed out as late, and returns them. */
  expire(now: number): Request[] {
    for (const [id, request] of this.#lateRequests) {
      if (now - request.sentAt >= this.#timeouts.capMs && now >= this.#arrivingUntil(request.peer))
        this.#forget(id);
    }
    const expired = this.live.filter((request) => now >= this.#deadline(request));
    for (const request of expired) this.#makeLate(request);
    return expired;
  }

  /** Marks all of a peer's requests as late, and returns them. The peer may still answer. */
  giveUp(peer: PeerId): Request[] {
    const given = this.live.filter((request) => request.peer === peer);
    for (const request of given) this.#makeLate(request);
    return given;
  }

  /** Removes all requests to a peer that will not answer. Returns those that were in flight. */
  drop(peer: PeerId): Request[] {
    const dropped = this.live.filter((request) => request.peer === peer);
    for (const request of [...dropped, ...this.#lateRequests.values()]) {
      if (request.peer === peer) this.#forget(request.id);
    }
    this.#lastResponseAt.delete(peer);
    this.#arrivingAt.delete(peer);
    this.#largeRequestAt.delete(peer);
    return dropped;
  }

  /** Returns the requests that are slow enough to hedge (to send to a second peer as well), oldest first. */
  worthHedging(now: number): Request[] {
    const after = this.#hedgeDelayMs();
    return this.live.filter(
      (request) =>
        now - request.sentAt >= after && !this.#hedgedIds.has(request.id) && this.#mayHedge(request, now),
    );
  }

  /**
   * A second copy of an arriving response only slows the first if the bottleneck is this node's own link. So
   * the copy is requested if another link is known to be fast, or after `capMs` if no other link has been
   * slow in that time.
   */
  #mayHedge({ peer, sentAt }: Request, now: number): boolean {
    if (now >= this.#arrivingUntil(peer)) return true;
    const wasSlow = (other: PeerId, since: number): boolean => this.#arrivingUntil(other) > since;
    if ([...this.#largeRequestAt].some(([other, at]) => !wasSlow(other, at))) return true;
    const others = [...this.#arrivingAt.keys()].filter((other) => other !== peer);
    return now - sentAt >= this.#timeouts.capMs && !others.some((other) => wasSlow(other, sentAt));
  }

  /**
   * Returns the next time at which a request times out or becomes worth hedging, or null if no request is in
   * flight.
   */
  nextAt(now: number): number | null {
    const after = this.#hedgeDelayMs();
    let next: number | null = null;
    for (const request of this.#liveRequests.values()) {
      const hedgeAt = request.sentAt + after;
      const hedging = !this.#hedgedIds.has(request.id) && hedgeAt > now;
      const at = hedging ? Math.min(hedgeAt, this.#deadline(request)) : this.#deadline(request);
      if (next === null || at < next) next = at;
    }
    return next;
  }

  #hedgeDelayMs(): number {
    return Math.max(this.#timeouts.hedgeMs, 4 * (this.#latencies.percentile(0.95) ?? 0));
  }

  #deadline(request: Request): number {
    return Math.max(this.#dueAt(request), this.#arrivingUntil(request.peer));
  }

  /** Returns the time from which a peer whose slow message makes no more progress counts as silent. */
  #arrivingUntil(peer: PeerId): number {
    return (this.#arrivingAt.get(peer) ?? Number.NEGATIVE_INFINITY) + this.#timeouts.silenceMs;
  }

  #dueAt({ peer, sentAt }: Request): number {
    const { silenceMs, capMs } = this.#timeouts;
    const lastResponseAt = Math.max(sentAt, this.#lastResponseAt.get(peer) ?? sentAt);
    return Math.min(lastResponseAt + silenceMs, sentAt + capMs);
  }

  #makeLate(request: Request): void {
    this.#forget(request.id);
    this.#lateRequests.set(request.id, request);
    for (const id of this.#lateRequests.keys()) {
      if (this.#lateRequests.size <= MAX_LATE) break;
      this.#lateRequests.delete(id);
    }
  }

  #forget(id: number): void {
    const request = this.find(id);
    this.#liveRequests.delete(id);
    this.#lateRequests.delete(id);
    this.#hedgedIds.delete(id);
    // The other request of the hedged pair is now alone, so it may be hedged again.
    const twin =
      request?.hedgeOf ?? [...this.#liveRequests.values()].find(({ hedgeOf }) => hedgeOf === id)?.id;
    if (twin !== undefined) this.#hedgedIds.delete(twin);
  }
}

function countForPeer(requests: Iterable<Request>, peer: PeerId): number {
  let found = 0;
  for (const request of requests) if (request.peer === peer) found++;
  return found;
}
