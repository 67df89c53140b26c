import type { AnyStateMachine, ChunkName, PeerId, SnapshotView, SyncProviderContext } from '@smalti/core';
import { Pace, ResponsePacing } from '@smalti/sync-kit';
import {
  CHUNK_OVERHEAD_BYTES,
  CHUNKS_OVERHEAD_BYTES,
  type Fetch,
  type SnapshotSyncMessage,
} from './messages.ts';
import type { Settings } from './options.ts';

type Context = SyncProviderContext<AnyStateMachine, SnapshotSyncMessage>;

/** The maximum number of queued requests per peer. Further requests are dropped. */
const MAX_QUEUED = 16;
/** The maximum number of responses per peer that are being read or waiting to be sent. */
const MAX_OPEN = 2;
/** The maximum number of concurrent reads for all peers, kept below the runtime's limit per sync provider. */
const MAX_READS = 240;
/** The maximum number of concurrent reads for one response. */
const MAX_READS_PER_REPLY = 120;
const EMPTY_CHUNK = new Uint8Array(0);

interface PeerState {
  nonce: number;
  queue: { readonly fetch: Fetch; readonly since: number }[];
  reading: number;
  kept: { readonly message: SnapshotSyncMessage; readonly bytes: number; readonly since: number }[];
}

/** A response whose chunks are being read. */
interface ReplyJob {
  readonly state: PeerState;
  readonly fetch: Fetch;
  /** The maximum size of the response. This much memory is reserved until the real size is known. */
  readonly bound: number;
  readonly chunks: (Uint8Array | null)[];
  at: number;
  reads: number;
  bytes: number;
}

/** Serves chunks by name, whichever checkpoint they belong to. Memory and rate are bounded, and peers are served round-robin. */
export class ChunkServer {
  readonly #settings: Settings;
  /** The peers, in round-robin order. */
  readonly #peers = new Map<PeerId, PeerState>();
  readonly #jobs = new Set<ReplyJob>();
  readonly #pace = new Pace();
  readonly #pacing = new ResponsePacing();
  #replyBytes = 0;
  #readsInFlight = 0;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Registers a peer's session, and drops the requests of its previous one. */
  registerSession(peer: PeerId, nonce: number): void {
    const state = this.#peers.get(peer);
    if (state?.nonce === nonce) return;
    if (state !== undefined) this.#dropPeerQueues(state);
    this.#peers.set(peer, { nonce, queue: [], reading: 0, kept: [] });
  }

  enqueueFetch(fetch: Fetch, sender: PeerId, now: number): void {
    const state = this.#peers.get(sender);
    // Every session sends `ask` before `fetch`, so a different nonce belongs to a session that has ended.
    if (state?.nonce === fetch.nonce && state.queue.length < MAX_QUEUED)
      state.queue.push({ fetch, since: now });
  }

  poll(cx: Context): void {
    const bonded = new Set(cx.bonds.map(({ id }) => id));
    for (const [peer, state] of this.#peers) {
      if (bonded.has(peer)) this.#send(peer, state, cx);
      else {
        this.#dropPeerQueues(state);
        this.#peers.delete(peer);
      }
    }
    const { snapshots } = cx;
    if (snapshots === null) return;
    this.#startReplies(snapshots, cx);
    for (const job of this.#jobs) this.#read(job, snapshots, cx);
    if ([...this.#peers.values()].some(({ kept }) => kept.length > 0)) cx.wakeAfter(cx.timing.electionMs);
  }

  close(): void {
    this.#peers.clear();
    this.#jobs.clear();
  }

  #dropPeerQueues(state: PeerState): void {
    for (const { bytes } of state.kept) this.#replyBytes -= bytes;
    state.kept = [];
    state.queue = [];
  }

  #send(peer: PeerId, state: PeerState, cx: Context): void {
    for (let reply = state.kept[0]; reply !== undefined; reply = state.kept[0]) {
      // Drop a response that has been blocked for too long: the peer has asked another node by now, and other peers need the memory.
      if (!cx.sendTo(peer, reply.message) && cx.clock.now() - reply.since < 4 * cx.timing.electionMs) return;
      state.kept.shift();
      this.#replyBytes -= reply.bytes;
    }
  }

  /** Starts one response per peer, round-robin, while the limits allow. */
  #startReplies(snapshots: SnapshotView, cx: Context): void {
    for (let began = true; began; ) {
      began = false;
      for (const [peer, state] of [...this.#peers]) {
        // A requester discards a response that comes after its timeout, and asks again. Serving old requests first could therefore use up
        // the whole rate limit on discarded responses.
        const oldest = cx.clock.now() - this.#settings.fetchTimeoutMs / 2;
        state.queue = state.queue.filter(({ since }) => since >= oldest);
        const fetch = state.queue[0]?.fetch;
        if (fetch === undefined || state.kept.length > 0 || state.reading >= MAX_OPEN) continue;
        const bound = Math.min(fetch.maxBytes, this.#settings.batchBytes);
        const pauseMs = this.#pace.waitMs(cx.clock.now());
        if (pauseMs > 0) cx.wakeAfter(Math.max(1, pauseMs));
        if (pauseMs > 0 || this.#readsInFlight >= MAX_READS) return;
        if (this.#replyBytes > 0 && this.#replyBytes + bound > this.#settings.servedBytes) return;
        if (!this.#pacing.admit(cx)) return;
        state.queue.shift();
        state.reading += 1;
        this.#replyBytes += bound;
        const job: ReplyJob = { state, fetch, bound, chunks: [], at: 0, reads: 0, bytes: 0 };
        this.#jobs.add(job);
        this.#read(job, snapshots, cx);
        this.#peers.delete(peer);
        this.#peers.set(peer, state);
        began = true;
      }
    }
  }

  #read(job: ReplyJob, snapshots: SnapshotView, cx: Context): void {
    const { names } = job.fetch;
    while (job.at < names.length && job.reads < MAX_READS_PER_REPLY && this.#readsInFlight < MAX_READS) {
      if (job.bytes >= job.bound) break;
      const place = job.at++;
      job.reads += 1;
      this.#readsInFlight += 1;
      snapshots.get(names[place] as ChunkName, (error, bytes) => {
        job.reads -= 1;
        this.#readsInFlight -= 1;
        if (error !== null)
          cx.logger.warn('could not read a chunk for a peer', { part: names[place], error });
        job.chunks[place] = bytes;
        job.bytes += bytes?.length ?? 0;
        const full = job.at >= names.length || job.bytes >= job.bound;
        if (job.reads > 0 || !full) {
          this.#read(job, snapshots, cx);
          return;
        }
        this.#finishReply(job, cx);
        cx.wakeAfter(0);
      });
    }
  }

  #finishReply(job: ReplyJob, cx: Context): void {
    if (!this.#jobs.delete(job)) return;
    const { state, fetch } = job;
    state.reading -= 1;
    this.#replyBytes -= job.bound;
    const current = [...this.#peers.values()].includes(state) && state.nonce === fetch.nonce;
    if (!current) return;
    const { chunks, bytes } = chunksThatFit(job, cx.maxMessageBytes - CHUNKS_OVERHEAD_BYTES);
    const { nonce, id } = fetch;
    this.#pace.spend(bytes, this.#settings.servedBytesPerSecond, cx.clock.now());
    this.#replyBytes += bytes;
    const message: SnapshotSyncMessage = { type: 'parts', nonce, id, parts: chunks };
    state.kept.push({ message, bytes, since: cx.clock.now() });
  }
}

/** Returns the leading chunks that fit in both the request's byte limit and one message, and always the first chunk. */
function chunksThatFit(
  { chunks, bound }: ReplyJob,
  mostOfMessage: number,
): { chunks: Uint8Array[]; bytes: number } {
  const fit: Uint8Array[] = [];
  let bytes = 0;
  let weight = 0;
  for (const chunk of chunks) {
    // A chunk too large for any message is reported as missing.
    const next = chunk === null || chunk.length + CHUNK_OVERHEAD_BYTES > mostOfMessage ? EMPTY_CHUNK : chunk;
    if (fit.length > 0 && bytes + next.length > bound) break;
    if (weight + next.length + CHUNK_OVERHEAD_BYTES > mostOfMessage) break;
    fit.push(next);
    bytes += next.length;
    weight += next.length + CHUNK_OVERHEAD_BYTES;
  }
  return { chunks: fit, bytes };
}
