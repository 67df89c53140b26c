import type { ClientCall, RespCommand, StopReason } from './context/command.ts';
import type { ConnectionState } from './context/connection-state.ts';
import { endsWhenRefused } from './execution/refusals.ts';
import { isFailure, nullArray, type Reply, type StreamedReply } from './protocol/reply.ts';
import { WORD_OVERHEAD } from './protocol/resp-parser.ts';

/**
 * Once this many bytes are waiting, reads stream their replies. A pipeline then cannot make the server encode much more than this in one
 * event loop turn.
 */
const MAX_BACKLOG_BYTES = 512 * 1024;
/** The nominal size charged for each streamed reply that waits. This charge bounds the number of snapshots that a connection holds. */
const STREAM_BYTES = 64 * 1024;
/** A longer reply is not counted as an error, because inspecting it would copy the values that it shares with the state. */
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
  /** Closes the connection if the reply's snapshot keeps too much old data, until the returned function is called. */
  watchSnapshot(reply: StreamedReply): () => void;
}

/** Queues a connection's replies, which become ready in any order, so that they are sent in request order. */
export class ReplyQueue {
  readonly #owner: ReplyQueueOwner;
  #places: Place[] = [];
  #head = 0;
  /** The bytes, or declared weights, of unanswered requests, plus the bytes of unsent replies. */
  #bytes = 0;
  #held = 0;
  #unanswered = 0;
  #pushedBytes = 0;
  /** The streamed replies that have not finished, each with the function that stops watching its snapshot. */
  readonly #streams = new Map<StreamedReply, () => void>();
  #closed = false;
  /** The blocking request that holds back later ones, and the function that stops it. */
  #waiting: { readonly place: Place; readonly stop: (reason: StopReason) => void } | null = null;

  constructor(owner: ReplyQueueOwner) {
    this.#owner = owner;
  }

  get length(): number {
    return this.#places.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of unanswered requests. */
  get unanswered(): number {
    return this.#unanswered;
  }

  /**
   * The memory of unanswered requests and of queued push messages. Queued replies are not counted, because they mostly share their
   * values with the state.
   */
  get held(): number {
    return this.#held + this.#pushedBytes + (this.nextStream?.memory ?? 0);
  }

  /** The memory of the push messages that wait to be sent. */
  get pushedBytes(): number {
    return this.#pushedBytes;
  }

  /** The next reply to send, if it is streamed. */
  get nextStream(): StreamedReply | null {
    return this.#places[this.#head]?.stream ?? null;
  }

  /** True while a streamed reply is sent or waits. */
  get hasStreams(): boolean {
    return this.#streams.size > 0;
  }

  /** True while a request is blocked. */
  get waits(): boolean {
    return this.#waiting !== null;
  }

  /** Makes the blocked request reply now. */
  stop(reason: StopReason): void {
    this.#waiting?.stop(reason);
  }

  /** Makes the blocked request reply now. It replies with `error`, or as if it had timed out if `error` is null. */
  unblock(error: string | null): void {
    if (this.#waiting !== null) this.#waiting.place.timeoutError = error;
    this.stop('unblocked');
  }

  /**
   * Appends a push message, which answers no request. It goes ahead of a blocked request, which is always the last one.
   * @param isLastDeferred is true if the last request has not started yet. The message then goes ahead of that request too.
   */
  push(message: string, isLastDeferred: boolean): void {
    const place = new Place(this, [], 0, MESSAGE_OVERHEAD_BYTES + message.length);
    place.pushed = true;
    place.text = message;
    this.#pushedBytes += place.held;
    if (this.waits || isLastDeferred) this.#places.splice(-1, 0, place);
    else this.#places.push(place);
    this.#owner.replied();
  }

  /** Appends a slot for the reply to a request. */
  add(words: readonly string[]): ClientCall {
    let bytes = 0;
    for (const each of words) bytes += each.length;
    const held = bytes + WORD_OVERHEAD * words.length;
    const place = new Place(this, words, bytes, held);
    const { state } = this.#owner;
    place.muted = state.replyMode !== 'on';
    if (state.replyMode === 'skip') state.replyMode = 'on';
    this.#bytes += bytes;
    this.#held += held;
    if (this.#places.length === 0) this.#places = [place];
    else this.#places.push(place);
    this.#unanswered++;
    return place;
  }

  /** Returns the next piece of {@link nextStream}. After the last one, {@link take} goes on with the replies behind it. */
  takePiece(): string {
    const place = this.#places[this.#head];
    if (place?.stream == null) return '';
    const next = place.stream.pieces.next();
    if (next.done !== true) return next.value;
    this.#release(place.stream);
    place.stream = null;
    return '';
  }

  /** Releases all streamed replies, including those that are supplied later. */
  close(): void {
    this.#closed = true;
    for (const stream of this.#streams.keys()) this.#release(stream);
  }

  #release(stream: StreamedReply): void {
    this.#streams.get(stream)?.();
    this.#streams.delete(stream);
    stream.release();
  }

  /** Removes and concatenates the replies that are ready, until the text has `enough` bytes. It is empty if none is ready. */
  take(enough: number): string {
    let text = '';
    while (text.length < enough) {
      const place = this.#places[this.#head];
      if (place === undefined || place.text === null || place.stream !== null) break;
      text += place.text;
      this.#bytes -= place.bytes;
      if (place.pushed) this.#pushedBytes -= place.held;
      this.#head++;
    }
    if (this.#head === this.#places.length) {
      this.#places = [];
      this.#head = 0;
    } else if (this.#head > 1_024) {
      this.#places = this.#places.slice(this.#head);
      this.#head = 0;
    }
    return text;
  }

  /** The connection that owns this queue. Only {@link Place} uses this getter. */
  get owner(): ReplyQueueOwner {
    return this.#owner;
  }

  /** Called by a {@link Place} (a reply slot) when its size has changed by `more` bytes. */
  grown(more: number): void {
    this.#bytes += more;
  }

  /** Called by a {@link Place} (a reply slot) when its request blocks. */
  hold(place: Place, stop: (reason: StopReason) => void): void {
    this.#waiting = { place, stop };
  }

  /** Called by a {@link Place} (a reply slot) when its reply is ready. */
  filled(place: Place): void {
    if (this.#waiting?.place === place) this.#waiting = null;
    this.#held -= place.held;
    this.#unanswered--;
    if (place.stream !== null) this.#streams.set(place.stream, this.#owner.watchSnapshot(place.stream));
    if (this.#closed) this.close();
    if (place.stream !== null || this.#places[this.#head] === place) this.#owner.replied();
  }
}

class Place implements ClientCall {
  command: RespCommand | null = null;
  accepted = false;
  /**
   * The start time of the request on the monotonic clock. It is null once the request blocks, because time spent blocked does not make a
   * command slow.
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
    if (this.text === null) this.#count(bytes);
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
    if (this.#decides() && isFailure(text)) this.hangUp();
    this.#record(text);
    if (this.muted) stream?.release();
    this.text = this.muted ? '' : text;
    this.stream = this.muted ? null : stream;
    this.#count(this.stream === null ? this.text.length : Math.max(this.bytes, STREAM_BYTES));
    this.words = [];
    this.#queue.filled(this);
  }

  /**
   * Returns true if a refusal must close the connection. An unauthenticated client is exempt: all its commands fail, and it may
   * still log in.
   */
  #decides(): boolean {
    return this.connection.authenticated && endsWhenRefused(this.words, this.connection.transaction.open);
  }

  /** Adds the answered request to the statistics and the slow log. */
  #record(text: string): void {
    const { command, connection } = this;
    const { stats, slowLog } = connection.server;
    const failed = text.length <= MAX_INSPECTED_BYTES && isFailure(text);
    if (failed) stats.errorReplied(text);
    if (command === null) return;
    if (!this.accepted) {
      stats.rejected(command.name);
      return;
    }
    const now = performance.now();
    const ms = now - (this.#startedAt ?? now);
    stats.called(command.name, ms, failed, now);
    slowLog.record(command.name, this.words, ms, connection);
  }

  #count(bytes: number): void {
    this.#queue.grown(bytes - this.bytes);
    this.bytes = bytes;
  }

  hangUp(): void {
    this.#queue.owner.hangUp();
  }
}
