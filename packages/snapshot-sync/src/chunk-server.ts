import {
  type AnyStateMachine,
  type BufferLoan,
  BufferPool,
  type ChunkName,
  isBorrower,
  type Logger,
  type PeerId,
  type SnapshotView,
  type SyncProviderContext,
} from '@smalti/core';
import { Pace, ResponsePacing } from '@smalti/sync-kit';
import {
  CHUNK_OVERHEAD_BYTES,
  CHUNKS_OVERHEAD_BYTES,
  type ChunksMessage,
  type Fetch,
  type OutgoingChunks,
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
/** The buffer pool is dropped after this time without a response. */
const MAX_POOL_IDLE_MS = 2_000;
const EMPTY_CHUNK = new Uint8Array(0);

interface PeerState {
  nonce: number;
  queue: { readonly fetch: Fetch; readonly since: number }[];
  reading: number;
  kept: Reply[];
}

/** A response that waits to be sent. */
interface Reply {
  readonly message: ChunksMessage;
  readonly loan: BufferLoan;
  readonly bytes: number;
  readonly since: number;
}

/** A response whose chunks are being read. */
interface ReplyJob {
  readonly state: PeerState;
  readonly fetch: Fetch;
  /** The maximum size of the response. This much memory is reserved until the real size is known. */
  readonly bound: number;
  readonly chunks: (Uint8Array | null)[];
  /** Holds the buffers into which the chunks are read. */
  readonly loan: BufferLoan;
  isReading: boolean;
  bytes: number;
}

/**
 * Serves chunks by name, whichever checkpoint they belong to. Memory and rate are bounded, and peers are
 * served round-robin.
 */
export class ChunkServer {
  readonly #settings: Settings;
  /** The peers, in round-robin order. */
  readonly #peers = new Map<PeerId, PeerState>();
  readonly #jobs = new Set<ReplyJob>();
  readonly #pace = new Pace();
  readonly #pacing = new ResponsePacing();
  #replyBytes = 0;
  #readsInFlight = 0;
  #pool: BufferPool | null = null;
  #poolUsedAt = 0;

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
    this.#dropIdlePool(cx);
  }

  close(): void {
    this.#peers.clear();
    this.#jobs.clear();
    this.#pool = null;
  }

  #startLoan(cx: Context): BufferLoan {
    this.#pool ??= new BufferPool();
    this.#poolUsedAt = cx.clock.now();
    return this.#pool.startLoan();
  }

  #dropIdlePool(cx: Context): void {
    if (this.#pool === null) return;
    const leftMs = this.#poolUsedAt + MAX_POOL_IDLE_MS - cx.clock.now();
    if (leftMs > 0) cx.wakeAfter(Math.max(1, leftMs));
    else this.#pool = null;
  }

  #dropPeerQueues(state: PeerState): void {
    for (const { bytes } of state.kept) this.#replyBytes -= bytes;
    state.kept = [];
    state.queue = [];
  }

  #send(peer: PeerId, state: PeerState, cx: Context): void {
    for (let reply = state.kept[0]; reply !== undefined; reply = state.kept[0]) {
      // Drop a response that has been blocked for too long: the peer has asked another node by now, and other
      // peers need the memory.
      if (!this.#trySend(peer, reply.message, cx) && cx.clock.now() - reply.since < 4 * cx.timing.electionMs)
        return;
      state.kept.shift();
      this.#replyBytes -= reply.bytes;
      reply.loan.release();
    }
  }

  #trySend(peer: PeerId, message: ChunksMessage, cx: Context): boolean {
    // A wrapper of the context or of the codec may keep the message.
    if (!isBorrower(cx.sendTo)) return cx.sendTo(peer, { ...message, parts: copyAll(message.parts) });
    const loan = this.#startLoan(cx);
    const outgoing: OutgoingChunks = { ...message, allocate: loan.allocate };
    const isSent = cx.sendTo(peer, outgoing);
    loan.release();
    return isSent;
  }

  /** Starts one response per peer, round-robin, while the limits allow. */
  #startReplies(snapshots: SnapshotView, cx: Context): void {
    for (let began = true; began;) {
      began = false;
      for (const [peer, state] of [...this.#peers]) {
        // A requester discards a response that comes after its timeout, and asks again. Serving old requests
        // first could therefore use up the whole rate limit on discarded responses.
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
        const loan = this.#startLoan(cx);
        const job: ReplyJob = { state, fetch, bound, chunks: [], loan, isReading: false, bytes: 0 };
        this.#jobs.add(job);
        this.#read(job, snapshots, cx);
        this.#peers.delete(peer);
        this.#peers.set(peer, state);
        began = true;
      }
    }
  }

  #read(job: ReplyJob, snapshots: SnapshotView, cx: Context): void {
    const { fetch, chunks } = job;
    const count = Math.min(MAX_READS_PER_REPLY, MAX_READS - this.#readsInFlight);
    if (job.isReading || count === 0) return;
    const names = fetch.names.slice(chunks.length, chunks.length + count);
    job.isReading = true;
    this.#readsInFlight += names.length;
    readChunks(snapshots, names, job.loan, cx.logger, (found) => {
      job.isReading = false;
      this.#readsInFlight -= names.length;
      chunks.push(...found);
      for (const chunk of found) job.bytes += chunk?.length ?? 0;
      if (chunks.length < fetch.names.length && job.bytes < job.bound) {
        this.#read(job, snapshots, cx);
        return;
      }
      this.#finishReply(job, cx);
      cx.wakeAfter(0);
    });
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
    // The loan also holds the chunks that did not fit, and `servedBytes` does not count those.
    const hasSurplus = job.bytes > 2 * bytes;
    const message: ChunksMessage = { type: 'parts', nonce, id, parts: hasSurplus ? copyAll(chunks) : chunks };
    if (hasSurplus) job.loan.release();
    state.kept.push({ message, loan: job.loan, bytes, since: cx.clock.now() });
  }
}

function copyAll(chunks: readonly Uint8Array[]): Uint8Array[] {
  return chunks.map((chunk) => new Uint8Array(chunk));
}

/**
 * Reads at least one chunk, in one call if the view allows that. `done` receives a result for each name, also
 * after an error.
 */
function readChunks(
  snapshots: SnapshotView,
  names: readonly ChunkName[],
  loan: BufferLoan,
  logger: Logger,
  done: (chunks: readonly (Uint8Array | null)[]) => void,
): void {
  const chunks: (Uint8Array | null)[] = names.map(() => null);
  if (isBorrower(snapshots.get) && isBorrower(snapshots.getMany)) {
    snapshots.getMany?.(names, loan.allocate, (error, found) => {
      if (error !== null) logger.warn('could not read the chunks for a peer', { error });
      done(error === null ? found : chunks);
    });
    return;
  }
  let left = names.length;
  for (const [i, name] of names.entries()) {
    snapshots.get(name, (error, bytes) => {
      if (error === null) chunks[i] = bytes;
      else logger.warn('could not read a chunk for a peer', { part: name, error });
      if (--left === 0) done(chunks);
    });
  }
}

/**
 * Returns the leading chunks that fit in both the request's byte limit and one message, and always the first
 * chunk.
 */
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
