import type { Call } from './commands/command.ts';
import { endsWhenRefused } from './commands/ends-when-refused.ts';
import type { ConnectionState } from './connection-state.ts';
import { isFailure, type Reply, type StreamedReply } from './reply.ts';
import { WORD_OVERHEAD } from './resp-parser.ts';

/** From this many waiting bytes on, reads stream their replies, so that a pipeline cannot make one turn of the event loop encode much more. */
const MAX_BACKLOG_BYTES = 512 * 1024;
/** What a streamed reply counts as while it waits, which bounds the number of snapshots that a connection holds. */
const STREAM_BYTES = 64 * 1024;

/** What a queue tells its connection. */
export interface ReplyQueueOwner {
  readonly state: ConnectionState;
  /** The reply that is next to leave was given. */
  replied(): void;
  /** No request after this one is read. */
  hangUp(): void;
}

/** Replies of one connection, in the order of the requests, as they are given in any order. */
export class ReplyQueue {
  readonly #owner: ReplyQueueOwner;
  #places: Place[] = [];
  #head = 0;
  /** Bytes of arguments whose reply is missing, or what they weigh, and of replies that have not left. */
  #bytes = 0;
  #held = 0;
  #unanswered = 0;
  /** The streamed replies that have not ended. */
  readonly #streams = new Set<StreamedReply>();
  #closed = false;
  /** The request after which nothing is begun before it is answered, and what stops it. */
  #waiting: { readonly place: Place; readonly stop: (gone: boolean) => void } | null = null;

  constructor(owner: ReplyQueueOwner) {
    this.#owner = owner;
  }

  get length(): number {
    return this.#places.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Requests whose reply is missing. */
  get unanswered(): number {
    return this.#unanswered;
  }

  /** Memory of arguments whose reply is missing. Replies that wait mostly share their values with the state. */
  get held(): number {
    return this.#held + (this.nextStream?.memory ?? 0);
  }

  /** The reply that is next to leave, if it is streamed. */
  get nextStream(): StreamedReply | null {
    return this.#places[this.#head]?.stream ?? null;
  }

  /** True while a streamed reply is sent or waits. */
  get hasStreams(): boolean {
    return this.#streams.size > 0;
  }

  /** True while a request waits for something to happen. */
  get waits(): boolean {
    return this.#waiting !== null;
  }

  /** What waits is to be answered now. @param gone if nobody will read that. */
  stop(gone: boolean): void {
    this.#waiting?.stop(gone);
  }

  /** A place at the end, for the reply to these words. */
  add(words: readonly string[]): Call {
    let bytes = 0;
    for (const each of words) bytes += each.length;
    const held = bytes + WORD_OVERHEAD * words.length;
    const place = new Place(this, words, bytes, held);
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
    this.#streams.delete(place.stream);
    place.stream.release();
    place.stream = null;
    return '';
  }

  /** Releases all streamed replies, including those that are given later. */
  close(): void {
    this.#closed = true;
    for (const stream of this.#streams) stream.release();
    this.#streams.clear();
  }

  /** Replies that can leave, together; at least one if there is one, else empty. Stops after `enough` bytes. */
  take(enough: number): string {
    let text = '';
    while (text.length < enough) {
      const place = this.#places[this.#head];
      if (place === undefined || place.text === null || place.stream !== null) break;
      text += place.text;
      this.#bytes -= place.bytes;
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

  /** For {@link Place}. */
  get owner(): ReplyQueueOwner {
    return this.#owner;
  }

  /** For {@link Place}: it counts so many bytes more. */
  grown(more: number): void {
    this.#bytes += more;
  }

  /** For {@link Place}: it waits for something to happen. */
  hold(place: Place, stop: (gone: boolean) => void): void {
    this.#waiting = { place, stop };
  }

  /** For {@link Place}: it was filled. */
  filled(place: Place): void {
    if (this.#waiting?.place === place) this.#waiting = null;
    this.#held -= place.held;
    this.#unanswered--;
    if (place.stream !== null) this.#streams.add(place.stream);
    if (this.#closed) this.close();
    if (place.stream !== null || this.#places[this.#head] === place) this.#owner.replied();
  }
}

class Place implements Call {
  words: readonly string[];
  /** The reply, once it was given. */
  text: string | null = null;
  /** The pieces that come before `text`, which is empty then. */
  stream: StreamedReply | null = null;
  bytes: number;
  /** Memory of the words. */
  readonly held: number;
  readonly #queue: ReplyQueue;

  constructor(queue: ReplyQueue, words: readonly string[], bytes: number, held: number) {
    this.#queue = queue;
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

  hold(stop: (gone: boolean) => void): void {
    if (this.text === null) this.#queue.hold(this, stop);
  }

  reply(reply: Reply): void {
    const text = typeof reply === 'string' ? reply : '';
    const stream = typeof reply === 'string' ? null : reply;
    if (this.text !== null) {
      stream?.release();
      return;
    }
    // In this order: to look into a long reply is to put it together.
    if (this.#decides() && isFailure(text)) this.hangUp();
    this.text = text;
    this.stream = stream;
    this.#count(stream === null ? text.length : Math.max(this.bytes, STREAM_BYTES));
    this.words = [];
    this.#queue.filled(this);
  }

  /** To a client without a password everything is refused: nothing can be taken for something else, and it may yet log in. */
  #decides(): boolean {
    return this.connection.authenticated && endsWhenRefused(this.words, this.connection.transaction.open);
  }

  #count(bytes: number): void {
    this.#queue.grown(bytes - this.bytes);
    this.bytes = bytes;
  }

  hangUp(): void {
    this.#queue.owner.hangUp();
  }
}
