import {
  type AnyStateMachine,
  type Entry,
  type Index,
  joinFrames,
  offset,
  type PeerId,
  type ProviderPoll,
  type SmaltiError,
  type SyncProvider,
  type SyncProviderContext,
  type Term,
} from '@smalti/core';
import type { Span } from '@smalti/sync-kit';
import { ResponsePacing } from '@smalti/sync-kit';
import { type EntryAsk, type EntryFetch, type EntryMessage, RUN_OVERHEAD_BYTES } from './entry-messages.ts';
import type { EntrySettings } from './entry-settings.ts';

type Context = SyncProviderContext<AnyStateMachine, EntryMessage>;

/** The maximum number of queued requests per peer. Further requests are rejected immediately. */
const MAX_QUEUED = 16;
/** The maximum number of responses per peer that are being read or waiting to be sent. */
const MAX_OPEN = 2;
/**
 * The maximum number of log reads in flight, including those for disconnected peers. It is below the
 * runtime's limit.
 */
const MAX_READS = 24;

interface Reply {
  readonly message: EntryMessage;
  readonly bytes: number;
  readonly since: number;
}

/** The server's state for one peer that is catching up. */
interface PeerState {
  nonce: number;
  /** The peer's `ask`, if the response could not be sent yet. */
  owed: EntryAsk | null;
  queue: { readonly fetch: EntryFetch; readonly since: number }[];
  reading: number;
  /** The responses that are waiting for space in the send buffer. */
  kept: Reply[];
}

/**
 * Serves committed entries from the log, in their stored encoding, to peers in round-robin order. Queued
 * requests are bounded by number and buffered entries by bytes. It has no durable state, and no influence on
 * log compaction.
 */
export class EntryServer implements SyncProvider<AnyStateMachine, EntryMessage> {
  readonly #settings: EntrySettings;
  readonly #pacing = new ResponsePacing();
  /** The peers, in round-robin order. */
  readonly #peers = new Map<PeerId, PeerState>();
  /** The bytes of buffered responses. A read in flight is counted at its maximum size. */
  #replyBytes = 0;
  #readsInFlight = 0;
  #closed = false;

  constructor(settings: EntrySettings) {
    this.#settings = settings;
  }

  receive(message: EntryMessage, sender: PeerId, cx: Context): boolean {
    if (message.type === 'ask') {
      const state = this.#stateOf(sender, message.nonce);
      state.owed = cx.sendTo(sender, availabilityReply(message, cx)) ? null : message;
      return true;
    }
    if (message.type !== 'fetch') return false;
    const state = this.#peers.get(sender);
    // Every session sends `ask` before `fetch`, so a different nonce belongs to a session that has ended.
    if (state?.nonce !== message.nonce) return true;
    if (state.queue.length < MAX_QUEUED) state.queue.push({ fetch: message, since: cx.clock.now() });
    else cx.sendTo(sender, unavailableReply(message, cx));
    return true;
  }

  poll(cx: Context): ProviderPoll {
    const bonded = new Set(cx.bonds.map(({ id }) => id));
    for (const [peer, state] of this.#peers) {
      if (!bonded.has(peer)) this.#releasePeer(peer, state);
      else this.#sendUnsent(peer, state, cx);
    }
    this.#startReads(cx);
    if ([...this.#peers.values()].some(({ kept }) => kept.length > 0)) cx.wakeAfter(cx.timing.electionMs);
    return 'pending';
  }

  close(): void {
    this.#closed = true;
    this.#peers.clear();
  }

  #stateOf(peer: PeerId, nonce: number): PeerState {
    const state = this.#peers.get(peer) ?? { nonce, owed: null, queue: [], reading: 0, kept: [] };
    this.#peers.set(peer, state);
    if (state.nonce !== nonce) {
      state.nonce = nonce;
      state.queue = [];
      this.#dropUnsent(state);
    }
    return state;
  }

  #releasePeer(peer: PeerId, state: PeerState): void {
    this.#dropUnsent(state);
    this.#peers.delete(peer);
  }

  #dropUnsent(state: PeerState): void {
    for (const { bytes } of state.kept) this.#replyBytes -= bytes;
    state.kept = [];
  }

  #sendUnsent(peer: PeerId, state: PeerState, cx: Context): void {
    if (state.owed !== null && cx.sendTo(peer, availabilityReply(state.owed, cx))) state.owed = null;
    for (let reply = state.kept[0]; reply !== undefined; reply = state.kept[0]) {
      // Drop a response that has been blocked for too long: the peer has asked another node by now, and other
      // peers need the memory.
      if (!cx.sendTo(peer, reply.message)) {
        if (cx.clock.now() - reply.since < 4 * cx.timing.electionMs) return;
        cx.logger.debug('timed out sending entries to a peer', { peer });
      }
      state.kept.shift();
      this.#replyBytes -= reply.bytes;
    }
  }

  /** Starts one read per peer, round-robin, while the limits allow. */
  #startReads(cx: Context): void {
    for (let started = true; started;) {
      started = false;
      for (const [peer, state] of [...this.#peers]) {
        if (state.kept.length > 0 || state.reading >= MAX_OPEN) continue;
        // A requester discards a response that comes after its timeout, and asks again. A slow server that
        // served old requests first would therefore send only responses that are discarded.
        const oldest = cx.clock.now() - this.#settings.fetchTimeoutMs / 2;
        state.queue = state.queue.filter(({ since }) => since >= oldest);
        const fetch = state.queue[0]?.fetch;
        if (fetch === undefined) continue;
        const bytes = this.#maxReplyBytes(fetch, cx);
        if (this.#readsInFlight >= MAX_READS) return;
        if (this.#replyBytes > 0 && this.#replyBytes + bytes > this.#settings.servedBytes) return;
        if (!this.#pacing.admit(cx)) return;
        state.queue.shift();
        this.#read(peer, state, fetch, bytes, cx);
        this.#peers.delete(peer);
        this.#peers.set(peer, state);
        started = true;
      }
    }
  }

  #maxReplyBytes(fetch: EntryFetch, cx: Context): number {
    const longest = Math.max(1, cx.maxMessageBytes - RUN_OVERHEAD_BYTES);
    return Math.min(fetch.maxBytes, this.#settings.batchBytes, longest);
  }

  #read(peer: PeerId, state: PeerState, fetch: EntryFetch, bytes: number, cx: Context): void {
    const here = readableRange(cx);
    const prevTerm = cx.log.termAt(offset(fetch.first as Index, -1));
    if (fetch.first < here.first || fetch.first > here.last || prevTerm === undefined) {
      cx.sendTo(peer, unavailableReply(fetch, cx));
      return;
    }
    const last = Math.min(fetch.last, here.last) as Index;
    cx.log.read(fetch.first as Index, last, bytes, (error, entries) => {
      this.#readsInFlight--;
      state.reading--;
      this.#replyBytes -= bytes;
      if (this.#closed) return;
      cx.wakeAfter(0);
      if (this.#peers.get(peer) !== state || state.nonce !== fetch.nonce) return;
      this.#queueReply(state, fetchReply(fetch, prevTerm, error, entries, cx), cx);
    });
    // Count the read only now, so that a read that throws reserves nothing.
    this.#readsInFlight++;
    state.reading++;
    this.#replyBytes += bytes;
  }

  #queueReply(state: PeerState, message: EntryMessage, cx: Context): void {
    const bytes = message.type === 'run' ? message.frames.length : 0;
    this.#replyBytes += bytes;
    state.kept.push({ message, bytes, since: cx.clock.now() });
  }
}

/** The committed entries that can be read here now. */
function readableRange({ log, committed }: Context): Span {
  const first = log.base.index + 1;
  if (log.available === null) return { first, last: first - 1 };
  const begins = Math.max(first, log.available.first);
  return { first: begins, last: Math.max(begins - 1, Math.min(log.available.last, committed.index)) };
}

function availabilityReply({ nonce, first }: EntryAsk, cx: Context): EntryMessage {
  const bytes = first === undefined ? null : (cx.logBytesAfter?.((first - 1) as Index) ?? null);
  return { type: 'available', nonce, ...readableRange(cx), ...(bytes === null ? {} : { bytes }) };
}

function unavailableReply({ nonce, id }: EntryFetch, cx: Context): EntryMessage {
  return { type: 'unavailable', nonce, id, ...readableRange(cx) };
}

function fetchReply(
  fetch: EntryFetch,
  prevTerm: Term,
  error: SmaltiError | null,
  entries: readonly Entry[],
  cx: Context,
): EntryMessage {
  const { nonce, id, first } = fetch;
  if (error !== null) {
    cx.logger.warn('could not read entries for a peer', { first, last: fetch.last, error });
    return unavailableReply(fetch, cx);
  }
  // Send only committed entries, even if the log changed during the read.
  const sent = entries.filter(({ index }, i) => index === first + i && index <= cx.committed.index);
  const frames = joinFrames(sent);
  if (sent.length === 0) return unavailableReply(fetch, cx);
  if (frames.length + RUN_OVERHEAD_BYTES > cx.maxMessageBytes) {
    cx.logger.warn('an entry is too large for a message', { index: first, bytes: frames.length });
    return unavailableReply(fetch, cx);
  }
  return { type: 'run', nonce, id, first, prevTerm, frames };
}
