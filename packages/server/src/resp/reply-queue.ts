import { performance } from '@smalti/platform-node/internal';
import type { ClientCall, RespCommand, StopReason } from './context/command.ts';
import type { ConnectionState } from './context/connection-state.ts';
import { endsWhenRefused } from './execution/refusals.ts';
import { isFailure, nullArray, type Reply, type StreamedReply } from './protocol/reply.ts';
import { WORD_OVERHEAD_BYTES } from './protocol/resp-parser.ts';

/**
 * Once this many bytes are waiting, reads stream their replies. A pipeline then cannot make the server encode
 * much more than this in one event loop turn.
 */
const MAX_BACKLOG_BYTES = 512 * 1024;
/**
 * The nominal size charged for each streamed reply that waits. This charge bounds the number of snapshots
 * that a connection holds.
 */
const STREAM_CHARGE_BYTES = 64 * 1024;
/**
 * A longer reply is not counted as an error, because inspecting it would copy the values that it shares with
 * the state.
 */
const MAX_INSPECTED_BYTES = 1_024;
/** The memory that a queued message takes besides its bytes. */
const MESSAGE_OVERHEAD_BYTES = 128;

/** The connection that owns a reply queue. */
export interface ReplyQueueOwner {
  readonly state: ConnectionState;
  /** Called when the next reply to send is ready. */
  replied(): void;
  /** Stops reading requests after the current one. */
  hangUp(): void;
  /**
   * Closes the connection if the reply's snapshot keeps too much old data, until the returned function is
   * called.
   */
  watchSnapshot(reply: StreamedReply): () => void;
}

/** Queues a connection's replies, which become ready in any order, so that they are sent in request order. */
export class ReplyQueue {
  readonly #owner: ReplyQueueOwner;
  #slots: ReplySlot[] = [];
  #head = 0;
  /** The bytes, or declared weights, of unanswered requests, plus the bytes of unsent replies. */
  #bytes = 0;
  #heldBytes = 0;
  #unansweredCount = 0;
  #pushedBytes = 0;
  /** The streamed replies that have not finished, each with the function that stops watching its snapshot. */
  readonly #streams = new Map<StreamedReply, () => void>();
  #isClosed = false;
  /** The blocking request that holds back later ones, and the function that stops it. */
  #blockedRequest: { readonly slot: ReplySlot; readonly stop: (reason: StopReason) => void } | null = null;

  constructor(owner: ReplyQueueOwner) {
    this.#owner = owner;
  }

  get length(): number {
    return this.#slots.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of unanswered requests. */
  get unanswered(): number {
    return this.#unansweredCount;
  }

  /**
   * The memory of the requests that are unanswered, or whose streamed reply still reads their arguments.
   * Queued replies are not counted, because they mostly share their values with the state.
   */
  get requestBytes(): number {
    return this.#heldBytes;
  }

  /** The memory of the push messages that wait to be sent. */
  get pushedBytes(): number {
    return this.#pushedBytes;
  }

  /** The next reply to send, if it is streamed. */
  get nextStream(): StreamedReply | null {
    return this.#slots[this.#head]?.stream ?? null;
  }

  /** True if {@link take} would return the next reply. */
  get isNextReady(): boolean {
    const slot = this.#slots[this.#head];
    return slot !== undefined && slot.text !== null && slot.stream === null;
  }

  /** True while a streamed reply is sent or waits. */
  get hasStreams(): boolean {
    return this.#streams.size > 0;
  }

  /** True while a request is blocked. */
  get isBlocked(): boolean {
    return this.#blockedRequest !== null;
  }

  /** Makes the blocked request reply now. */
  stop(reason: StopReason): void {
    this.#blockedRequest?.stop(reason);
  }

  /**
   * Makes the blocked request reply now. It replies with `error`, or as if it had timed out if `error` is
   * null.
   */
  unblock(error: string | null): void {
    if (this.#blockedRequest !== null) this.#blockedRequest.slot.timeoutError = error;
    this.stop('unblocked');
  }

  /**
   * Appends a push message, which answers no request. It goes ahead of a blocked request, which is always the
   * last one.
   * @param isLastDeferred is true if the last request has not started yet. The message then goes ahead of
   * that request too.
   */
  push(message: string, isLastDeferred: boolean): void {
    const slot = new ReplySlot(this, [], 0, MESSAGE_OVERHEAD_BYTES + message.length);
    slot.pushed = true;
    slot.text = message;
    this.#pushedBytes += slot.held;
    if (this.isBlocked || isLastDeferred) this.#slots.splice(-1, 0, slot);
    else this.#slots.push(slot);
    this.#owner.replied();
  }

  /** Appends a slot for the reply to a request. */
  add(words: readonly string[]): ClientCall {
    let bytes = 0;
    for (const each of words) bytes += each.length;
    const held = bytes + WORD_OVERHEAD_BYTES * words.length;
    const slot = new ReplySlot(this, words, bytes, held);
    const { state } = this.#owner;
    slot.muted = state.replyMode !== 'on';
    if (state.replyMode === 'skip') state.replyMode = 'on';
    this.#bytes += bytes;
    this.#heldBytes += held;
    if (this.#slots.length === 0) this.#slots = [slot];
    else this.#slots.push(slot);
    this.#unansweredCount++;
    return slot;
  }

  /**
   * Returns the next piece of {@link nextStream}. After the last one, {@link take} goes on with the replies
   * behind it.
   */
  takePiece(): string {
    const slot = this.#slots[this.#head];
    if (slot?.stream == null) return '';
    const next = slot.stream.pieces.next();
    if (next.done !== true) return next.value;
    this.#releaseStream(slot.stream);
    slot.stream = null;
    this.#heldBytes -= slot.held;
    return '';
  }

  /** Releases all streamed replies, including those that are supplied later. */
  close(): void {
    this.#isClosed = true;
    for (const stream of this.#streams.keys()) this.#releaseStream(stream);
  }

  #releaseStream(stream: StreamedReply): void {
    this.#streams.get(stream)?.();
    this.#streams.delete(stream);
    stream.release();
  }

  /**
   * Removes and concatenates the replies that are ready, until the text has `enough` bytes. It is empty if
   * none is ready.
   * @param maxReplyBytes stops before a longer reply.
   */
  take(enough: number, maxReplyBytes = Number.POSITIVE_INFINITY): string {
    let text = '';
    while (text.length < enough) {
      const slot = this.#slots[this.#head];
      if (slot === undefined || slot.text === null || slot.stream !== null) break;
      if (slot.text.length > maxReplyBytes) break;
      text += slot.text;
      this.#bytes -= slot.bytes;
      if (slot.pushed) this.#pushedBytes -= slot.held;
      this.#head++;
    }
    if (this.#head === this.#slots.length) {
      this.#slots = [];
      this.#head = 0;
    } else if (this.#head > 1_024) {
      this.#slots = this.#slots.slice(this.#head);
      this.#head = 0;
    }
    return text;
  }

  /** The connection that owns this queue. Only {@link ReplySlot} uses this getter. */
  get owner(): ReplyQueueOwner {
    return this.#owner;
  }

  /** Called by a {@link ReplySlot} when its size has changed by `more` bytes. */
  onResized(more: number): void {
    this.#bytes += more;
  }

  /** Called by a {@link ReplySlot} when its request blocks. */
  hold(slot: ReplySlot, stop: (reason: StopReason) => void): void {
    this.#blockedRequest = { slot, stop };
  }

  /** Called by a {@link ReplySlot} when its reply is ready. */
  onReplyReady(slot: ReplySlot): void {
    if (this.#blockedRequest?.slot === slot) this.#blockedRequest = null;
    this.#unansweredCount--;
    if (slot.stream === null) this.#heldBytes -= slot.held;
    else this.#streams.set(slot.stream, this.#owner.watchSnapshot(slot.stream));
    if (this.#isClosed) this.close();
    if (slot.stream !== null || this.#slots[this.#head] === slot) this.#owner.replied();
  }
}

class ReplySlot implements ClientCall {
  command: RespCommand | null = null;
  accepted = false;
  /**
   * The start time of the request on the monotonic clock. It is null once the request blocks, because time
   * spent blocked does not make a command slow.
   */
  #startedAt: number | null;
  /** The error from `CLIENT UNBLOCK`, which is sent in place of the timeout reply. */
  timeoutError: string | null = null;
  /** True for a message that answers no request. */
  pushed = false;
  /** True if the reply is dropped, because of `CLIENT REPLY`. */
  muted = false;
  words: readonly string[];
  /** The reply, once it was given. */
  text: string | null = null;
  /** The pieces of a streamed reply. If this is set, `text` is empty. */
  stream: StreamedReply | null = null;
  bytes: number;
  /** The memory of the request's words. */
  readonly held: number;
  readonly #queue: ReplyQueue;

  constructor(queue: ReplyQueue, words: readonly string[], bytes: number, held: number) {
    this.#queue = queue;
    this.#startedAt = queue.owner.state.activeAt;
    this.words = words;
    this.bytes = bytes;
    this.held = held;
  }

  get connection(): ConnectionState {
    return this.#queue.owner.state;
  }

  get backlogged(): boolean {
    return this.#queue.bytes - this.bytes >= MAX_BACKLOG_BYTES;
  }

  weigh(bytes: number): void {
    if (this.text === null) this.#resize(bytes);
  }

  hold(stop: (reason: StopReason) => void): void {
    if (this.text !== null) return;
    this.#startedAt = null;
    this.#queue.hold(this, stop);
  }

  unmute(): void {
    this.muted = false;
  }

  reply(reply: Reply): void {
    const timedOut = this.timeoutError !== null && reply === nullArray(this.connection.protocol);
    const text = (timedOut ? this.timeoutError : null) ?? (typeof reply === 'string' ? reply : '');
    const stream = typeof reply === 'string' ? null : reply;
    if (this.text !== null) {
      stream?.release();
      return;
    }
    // Check the command before the reply, because inspecting a long reply flattens its string.
    if (this.#closesIfRefused() && isFailure(text)) this.hangUp();
    this.#recordStats(text);
    if (this.muted) stream?.release();
    this.text = this.muted ? '' : text;
    this.stream = this.muted ? null : stream;
    this.#resize(this.stream === null ? this.text.length : Math.max(this.held, STREAM_CHARGE_BYTES));
    this.words = [];
    this.#queue.onReplyReady(this);
  }

  /**
   * Returns true if a refusal must close the connection. An unauthenticated client is exempt: all its
   * commands fail, and it may still log in.
   */
  #closesIfRefused(): boolean {
    return this.connection.authenticated && endsWhenRefused(this.words, this.connection.transaction.open);
  }

  /** Adds the answered request to the statistics and the slow log. */
  #recordStats(text: string): void {
    const { command, connection } = this;
    const { stats, slowLog } = connection.server;
    const failed = text.length <= MAX_INSPECTED_BYTES && isFailure(text);
    if (failed) stats.recordError(text);
    if (command === null) return;
    if (!this.accepted) {
      stats.rejected(command.name);
      return;
    }
    const now = performance.now();
    const ms = now - (this.#startedAt ?? now);
    stats.recordCall(command.name, ms, failed, now);
    slowLog.record(command.name, this.words, ms, connection);
  }

  #resize(bytes: number): void {
    this.#queue.onResized(bytes - this.bytes);
    this.bytes = bytes;
  }

  hangUp(): void {
    this.#queue.owner.hangUp();
  }
}
