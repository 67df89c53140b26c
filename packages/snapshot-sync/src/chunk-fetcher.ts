import { backoffMs, type ChunkName, type PeerId } from '@smalti/core';
import { CatchUpThrottle, choosePeer, KnownPeers, type Request, RequestTable } from '@smalti/sync-kit';
import type { SessionContext } from './context.ts';
import {
  CHUNKS_OVERHEAD_BYTES,
  type ChunksMessage,
  MAX_NAMES,
  type Offer,
  type Offered,
} from './messages.ts';
import type { MissingChunks } from './missing-chunks.ts';
import { entrySettings, type Settings } from './options.ts';

/**
 * The log range that every chunk request uses. A peer has either the whole checkpoint or none of it, so all
 * chunks are modelled as one log position.
 */
const PLACEHOLDER_SPAN = { first: 0, last: 0 };
/**
 * The smallest request to a slow peer, and the first request to any peer, as fractions of the maximum batch
 * size.
 */
const MIN_BATCH_SHARE = 1 / 32;
const FIRST_BATCH_SHARE = 1 / 8;
/**
 * Requests stop growing at `WARM_UP_BATCH_BYTES` until `WARM_UP_BYTES` have arrived. The runtime needs that
 * much to notice a slow link, and all that is requested before is sent uncompressed.
 */
const WARM_UP_BATCH_BYTES = 128 * 1024;
const WARM_UP_BYTES = 6 * 1024 * 1024;
/** The remaining chunks are divided among all peers, but not into batches smaller than this. */
const MIN_BATCH_CHUNKS = 16;

/**
 * Requests chunks while some are missing, a peer can serve them, and the memory window has space for the
 * responses.
 */
export class ChunkFetcher {
  readonly #settings: Settings;
  readonly #nonce: number;
  readonly #peers: KnownPeers;
  readonly #requests: RequestTable;
  readonly #throttle: CatchUpThrottle;
  /** The chunks of each request that may still be answered, by request id. */
  readonly #namesByRequest = new Map<number, readonly ChunkName[]>();
  /** The number of live requests that include each chunk. */
  readonly #requestCounts = new Map<ChunkName, number>();
  /**
   * The chunks that each peer reported missing, with the time until which they are not requested from it
   * again.
   */
  readonly #missingByPeer = new Map<PeerId, Map<ChunkName, number>>();
  readonly #offers = new Map<PeerId, readonly Offered[]>();
  /** The number of chunks received from each peer. */
  readonly sources = new Map<PeerId, number>();
  /** The number of rounds of `ask` messages since a peer last had the checkpoint. */
  #askRounds = 0;
  /** The time since which no responding peer has had the missing chunks, or null. */
  #unservedSince: number | null = null;
  /** True once chunks are also requested from the peers that offer only other checkpoints. */
  #asksAll = false;

  constructor(settings: Settings, nonce: number, cx: SessionContext) {
    const { heartbeatMs, electionMs } = cx.timing;
    const capMs = settings.fetchTimeoutMs;
    this.#settings = settings;
    this.#nonce = nonce;
    this.#peers = new KnownPeers({
      slowRestMs: Math.min(capMs, 2 * heartbeatMs),
      wrongRestMs: Math.min(capMs, 2 * electionMs),
      maxRestMs: Math.min(capMs, 16 * electionMs),
      wrongLimit: 3,
      leastShare: MIN_BATCH_SHARE,
      firstShare: FIRST_BATCH_SHARE,
    });
    this.#requests = new RequestTable({
      silenceMs: Math.min(capMs, electionMs),
      capMs,
      hedgeMs: 2 * heartbeatMs,
    });
    this.#throttle = new CatchUpThrottle(
      entrySettings(settings),
      cx.ceiling,
      cx.timing,
      cx.clock.now(),
      'parts',
    );
  }

  /** The peers with live requests. */
  get busy(): readonly PeerId[] {
    return [...new Set(this.#requests.live.map(({ peer }) => peer))];
  }

  /** The checkpoints that each peer offered, for error messages. */
  get offers(): ReadonlyMap<PeerId, readonly Offered[]> {
    return this.#offers;
  }

  /** Returns a peer's offer of that checkpoint, or null if no peer has offered it. */
  offerOf(root: ChunkName): Offered | null {
    return [...this.#offers.values()].flat().find((each) => each.root === root) ?? null;
  }

  /** Returns for how many milliseconds all responding peers have lacked the missing chunks. */
  unservedMs(now: number): number {
    return this.#unservedSince === null ? 0 : now - this.#unservedSince;
  }

  /** Peers that have the checkpoint. */
  servers(root: ChunkName): readonly PeerId[] {
    return this.#peers.bonded.filter((peer) => this.#offers.get(peer)?.some((each) => each.root === root));
  }

  poll(missingChunks: MissingChunks, cx: SessionContext): void {
    const now = cx.clock.now();
    for (const peer of this.#peers.meet(cx.bonds).left) this.#forgetPeer(peer, missingChunks);
    for (const peer of this.#peers.bonded)
      if (this.#requests.arriving(peer, cx.arrivingAt?.(peer), now)) this.#peers.slow(peer, now);
    for (const request of this.#requests.expire(now)) {
      this.#peers.slow(request.peer, now);
      this.#requeue(request, missingChunks);
    }
    for (const id of this.#namesByRequest.keys())
      if (this.#requests.find(id) === undefined) this.#namesByRequest.delete(id);
    this.#throttle.notice(cx.ceiling, now);
    this.#hedge(missingChunks, cx);
    this.#planRequests(missingChunks, cx);
    this.#askForOffers(cx);
    this.#trackUnserved(missingChunks, now);
    this.#widenRepair(missingChunks, cx);
    this.#scheduleWake(cx, now);
  }

  /** Resets the requests after the session has switched to another checkpoint. */
  switchCheckpoint(missingChunks: MissingChunks, now: number): void {
    this.#requestCounts.clear();
    this.#missingByPeer.clear();
    this.#unservedSince = null;
    for (const peer of this.#peers.bonded) {
      this.#requests.giveUp(peer);
      if (this.#offers.has(peer)) this.#recordOffer(peer, missingChunks, now);
    }
  }

  handleOffer(message: Offer, sender: PeerId, missingChunks: MissingChunks, cx: SessionContext): void {
    if (message.nonce !== this.#nonce) return;
    this.#offers.set(sender, message.checkpoints);
    this.#recordOffer(sender, missingChunks, cx.clock.now());
  }

  /** Handles a `parts` response. Responses to other sessions or to unknown requests are ignored. */
  handleChunks(
    message: ChunksMessage,
    sender: PeerId,
    missingChunks: MissingChunks,
    cx: SessionContext,
  ): void {
    const request = message.nonce === this.#nonce ? this.#requests.find(message.id) : undefined;
    const names = this.#namesByRequest.get(message.id);
    if (request === undefined || names === undefined) return;
    if (request.peer !== sender) {
      this.penalizePeer(
        sender,
        `it answered request ${message.id}, which was not sent to it`,
        missingChunks,
        cx,
      );
      return;
    }
    const now = cx.clock.now();
    const inTime = this.#requests.live.includes(request);
    const bytes = message.parts.reduce((sum, { length }) => sum + length, 0);
    this.#requests.answered(request, now, bytes);
    this.#namesByRequest.delete(request.id);
    if (inTime) for (const name of names) this.#decrementRequests(name);
    const wrong = this.#acceptChunks(names, message.parts, request, missingChunks, cx);
    for (const name of names) if (!this.#requestCounts.has(name)) missingChunks.requeue(name);
    // Double the batch size only if the response time would stay well within the silence timeout. A small
    // response says nothing about speed.
    const quick = inTime && 2 * bytes >= request.bytes && now - request.sentAt <= cx.timing.electionMs / 4;
    const mayGrow = request.bytes < WARM_UP_BATCH_BYTES || missingChunks.fetchedBytes >= WARM_UP_BYTES;
    if (wrong === null) this.#peers.good(sender, quick && mayGrow);
    else this.penalizePeer(sender, wrong, missingChunks, cx);
  }

  /**
   * Logs an invalid response and backs off from the peer. After several invalid responses, all the peer's
   * requests are reassigned.
   */
  penalizePeer(peer: PeerId, reason: string, missingChunks: MissingChunks, cx: SessionContext): void {
    cx.logger.warn('a peer gave a wrong answer', { peer, reason });
    if (!this.#peers.wrong(peer, cx.clock.now())) return;
    for (const request of this.#requests.giveUp(peer)) this.#requeue(request, missingChunks);
  }

  /**
   * Reassigns all of a peer's requests after an undecodable message, which could have answered any of them.
   */
  unreadable(peer: PeerId, missingChunks: MissingChunks, cx: SessionContext): void {
    this.penalizePeer(peer, 'an undecodable message', missingChunks, cx);
    for (const request of this.#requests.giveUp(peer)) this.#requeue(request, missingChunks);
  }

  /** Keeps the valid chunks of a response. Returns a description of what was invalid, or null. */
  #acceptChunks(
    names: readonly ChunkName[],
    chunks: readonly Uint8Array[],
    request: Request,
    missingChunks: MissingChunks,
    cx: SessionContext,
  ): string | null {
    const { peer, bytes: most } = request;
    if (chunks.length > names.length) return `${chunks.length} chunks, but ${names.length} were requested`;
    const now = cx.clock.now();
    const all = chunks.reduce((sum, { length }) => sum + length, 0);
    if (chunks.length > 1 && all > most) return `${all} bytes, more than requested`;
    let wrong: string | null = null;
    let kept = 0;
    for (const [i, bytes] of chunks.entries()) {
      const name = names[i] as ChunkName;
      if (bytes.length === 0) {
        // The peer may be honest, but this suggests disk corruption or interference. Warn once per peer.
        if (!this.#missingByPeer.has(peer)) {
          cx.logger.warn('a peer lacks a chunk of a checkpoint that it offered', { peer, part: name });
        }
        this.#recordMissing(peer, name, now + 2 * cx.timing.electionMs);
        continue;
      }
      const arrival = missingChunks.arrived(name, bytes);
      if (arrival === 'good') kept += 1;
      if (arrival === 'damaged') wrong = `chunk ${name} is damaged`;
    }
    if (kept > 0) this.#unservedSince = null;
    this.sources.set(peer, (this.sources.get(peer) ?? 0) + kept);
    this.#throttle.received(chunks.length, all, now);
    return wrong;
  }

  /** Hedges slow requests by sending them to a second peer. The first response wins. */
  #hedge(missingChunks: MissingChunks, cx: SessionContext): void {
    const now = cx.clock.now();
    for (const request of this.#requests.worthHedging(now)) {
      const names = (this.#namesByRequest.get(request.id) ?? []).filter((name) => missingChunks.needs(name));
      if (names.length === 0) continue;
      const peer = this.#choosePeer(new Set([request.peer]), cx);
      if (peer !== null) this.#send(peer, names, request.id, cx);
    }
  }

  /** Divides the missing chunks among the peers. */
  #planRequests(missingChunks: MissingChunks, cx: SessionContext): void {
    const now = cx.clock.now();
    const full = new Set<PeerId>();
    while (missingChunks.wanted > 0 && this.#throttle.waitMs(now) === 0) {
      const peer = this.#choosePeer(full, cx);
      if (peer === null) return;
      const each = Math.ceil(missingChunks.wanted / this.#peers.servers(0, now).length);
      const max = Math.min(Math.max(MIN_BATCH_CHUNKS, each), MAX_NAMES);
      const lacks = this.#missingByPeer.get(peer);
      const names = missingChunks.pick(
        max,
        this.#batchBytes(peer, cx),
        (name) => (lacks?.get(name) ?? 0) <= now,
      );
      if (names.length > 0 && this.#send(peer, names, null, cx)) continue;
      for (const name of names) missingChunks.requeue(name);
      full.add(peer);
    }
  }

  /** Chooses the peer for the next request, with the leader as the last resort. */
  #choosePeer(except: ReadonlySet<PeerId>, cx: SessionContext): PeerId | null {
    const now = cx.clock.now();
    const leader = cx.leader();
    // While offers are still arriving, do not give all the work to the first peer that responded, or any to
    // the leader.
    const early = this.#peers.awaits(now, cx.timing.heartbeatMs);
    const limit = early ? 1 : this.#throttle.requestsPerPeer(now);
    return choosePeer({
      servers: this.#peers.servers(0, now),
      lastResort: leader,
      limit,
      inFlight: (id) => this.#requests.inFlight(id) + Math.min(this.#requests.late(id), limit - 1),
      except: early ? new Set([...except, leader]) : except,
    });
  }

  #batchBytes(peer: PeerId, cx: SessionContext): number {
    const max = Math.min(this.#settings.batchBytes, cx.maxMessageBytes - CHUNKS_OVERHEAD_BYTES);
    const share = Math.floor(max * this.#peers.share(peer));
    return Math.max(1, Math.min(this.#throttle.batchBytes(cx.clock.now()), share));
  }

  #send(peer: PeerId, names: readonly ChunkName[], hedgeOf: number | null, cx: SessionContext): boolean {
    const bytes = this.#batchBytes(peer, cx);
    const id = this.#requests.nextId;
    if (!cx.sendTo(peer, { type: 'fetch', nonce: this.#nonce, id, names, maxBytes: bytes })) return false;
    this.#requests.add({ peer, span: PLACEHOLDER_SPAN, bytes, sentAt: cx.clock.now() }, hedgeOf);
    this.#namesByRequest.set(id, names);
    for (const name of names) this.#requestCounts.set(name, (this.#requestCounts.get(name) ?? 0) + 1);
    return true;
  }

  /**
   * Asks peers which checkpoints they have. While no peer can serve chunks, repeats this with exponential
   * backoff.
   */
  #askForOffers(cx: SessionContext): void {
    const now = cx.clock.now();
    const { heartbeatMs, electionMs } = cx.timing;
    const urgent = this.#peers.servers(0, now).length === 0;
    if (!urgent) this.#askRounds = 0;
    const minMs = backoffMs(heartbeatMs, this.#askRounds, 2 * electionMs);
    const peers = this.#peers.toAsk(now, 2 * electionMs, minMs, urgent);
    for (const peer of peers) {
      if (cx.sendTo(peer, { type: 'ask', nonce: this.#nonce })) this.#peers.asked(peer, now);
    }
    if (urgent && peers.length > 0) this.#askRounds += 1;
  }

  #trackUnserved(missingChunks: MissingChunks, now: number): void {
    const { bonded } = this.#peers;
    const answered = bonded.filter((peer) => this.#offers.has(peer));
    const able = answered.filter((peer) => this.#peers.available(peer) !== null);
    const { live } = this.#requests;
    const stuck =
      able.every((peer) => this.#missingByPeer.has(peer)) &&
      (missingChunks.wanted > 0 || live.length > 0) &&
      !missingChunks.full &&
      live.every((request) => this.#peerLacksAll(request));
    const unserved = answered.length > 0 && (able.length === 0 || stuck);
    this.#unservedSince = unserved ? (this.#unservedSince ?? now) : null;
  }

  /** The last intact copy of a chunk that a repair needs may belong to another checkpoint. */
  #widenRepair(missingChunks: MissingChunks, cx: SessionContext): void {
    const now = cx.clock.now();
    if (this.#asksAll || this.unservedMs(now) < cx.timing.electionMs) return;
    this.#asksAll = missingChunks.anchor.at.index <= cx.verified.index;
    if (this.#asksAll) for (const peer of this.#offers.keys()) this.#recordOffer(peer, missingChunks, now);
  }

  /** Returns true if the peer has already reported that it lacks every chunk of the request. */
  #peerLacksAll({ id, peer }: Request): boolean {
    const lacks = this.#missingByPeer.get(peer);
    return this.#namesByRequest.get(id)?.every((name) => lacks?.has(name)) ?? true;
  }

  #scheduleWake(cx: SessionContext, now: number): void {
    const { heartbeatMs, electionMs } = cx.timing;
    const soon = this.#requests.live.length > 0 || this.#peers.servers(0, now).length === 0;
    const usual = now + (soon ? heartbeatMs : electionMs);
    const pause = this.#throttle.waitMs(now);
    const free = pause > 0 ? now + pause : usual;
    const times = [usual, free, this.#requests.nextAt(now) ?? usual, this.#peers.nextRestEnd(now) ?? usual];
    cx.wakeAfter(Math.max(1, Math.min(...times) - now));
  }

  #recordOffer(peer: PeerId, missingChunks: MissingChunks, now: number): void {
    const has =
      this.#offers.get(peer)?.some(({ root }) => this.#asksAll || root === missingChunks.anchor.root) ??
      false;
    this.#peers.says(peer, has ? PLACEHOLDER_SPAN : null, now);
  }

  #recordMissing(peer: PeerId, name: ChunkName, until: number): void {
    const lacks = this.#missingByPeer.get(peer) ?? new Map<ChunkName, number>();
    this.#missingByPeer.set(peer, lacks.set(name, until));
    this.#peers.corrects(peer, this.#peers.available(peer));
  }

  /** Requeues the requests of a peer that has disconnected. */
  #forgetPeer(peer: PeerId, missingChunks: MissingChunks): void {
    for (const request of this.#requests.drop(peer)) this.#requeue(request, missingChunks);
    this.#missingByPeer.delete(peer);
    this.#offers.delete(peer);
  }

  /** Requeues a request's chunks, unless another live request includes them. */
  #requeue({ id }: Request, missingChunks: MissingChunks): void {
    for (const name of this.#namesByRequest.get(id) ?? []) {
      this.#decrementRequests(name);
      if (!this.#requestCounts.has(name)) missingChunks.requeue(name);
    }
  }

  #decrementRequests(name: ChunkName): void {
    const count = this.#requestCounts.get(name) ?? 0;
    if (count > 1) this.#requestCounts.set(name, count - 1);
    else this.#requestCounts.delete(name);
  }
}
