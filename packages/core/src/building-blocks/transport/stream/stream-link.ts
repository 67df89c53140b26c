/*
 * This file implements a *link*, which is a connection between two nodes, over one byte stream. A link
 * carries frames on two *lanes*: `control` for consensus, and `bulk` for state sync and published messages.
 * Frames are split into segments (`segments.ts`), and each write puts the control segments first. At most
 * `bulkWindowBytes` of bulk payload may be unacknowledged, which bounds how long a transfer can delay a
 * heartbeat.
 */
import { ByteReader, DecodeError } from '../../../codec/byte-reader.ts';
import { ByteWriter } from '../../../codec/byte-writer.ts';
import type { Link, LinkEvents } from '../../../contracts/transport/link.ts';
import type { Lane, Refusal } from '../../../contracts/transport/transport.ts';
import { messageOf } from '../../../errors/smalti-error.ts';
import type { Clock, Scheduler, Timer } from '../../../ports/clock.ts';
import { decodeEnd, encodeEnd } from '../bonding/bond-end.ts';
import type { BondLimits } from '../bonding/limits.ts';
import { MAX_HEAD_BYTES } from '../bonding/record.ts';
import { LARGEST_HANDSHAKE_BYTES } from '../handshake/messages.ts';
import {
  concat,
  encodeHeader,
  isPart,
  laneOf,
  MAX_SEGMENT_BYTES,
  PREFACE,
  SegmentKind,
  SegmentQueue,
  SegmentReader,
} from './segments.ts';

/** The payload that one write takes from each lane, so that neither lane starves the other. */
const MAX_WRITE_BYTES = 1024 * 1024;
/**
 * All groups may start their handshakes before the first one ends, so an unauthenticated peer may send this
 * much for each possible bond.
 */
const UNAUTHENTICATED_BYTES_PER_BOND = 512;
const CLOSE_TIMEOUT_MS = 1000;

/**
 * An ordered, reliable stream of bytes in both directions. Every `Duplex` of Node.js is one, such as a TCP,
 * TLS or Unix socket.
 */
export interface ByteStream {
  /** Subscribes to the bytes that arrive. */
  on(event: 'data', listener: (chunk: Uint8Array) => void): unknown;
  /** Subscribes to the end of the stream. */
  on(event: 'end' | 'close' | 'error', listener: (error?: unknown) => void): unknown;
  /**
   * Sends bytes, and calls `done` when the stream can take more. A stream that is still connecting must
   * buffer the bytes until it has connected.
   */
  write(bytes: Uint8Array, done: (error?: unknown) => void): unknown;
  /** Ends the stream after the bytes that were written. */
  end(): unknown;
  /** Releases the stream immediately. */
  destroy(): unknown;
}

/** The dependencies of a {@link StreamLink}. */
export interface StreamLinkDeps<Stream> {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly limits: BondLimits;
  readonly bulkWindowBytes: number;
  readonly binding?: (stream: Stream) => Uint8Array;
}

/** Destroys a stream, and ignores its errors from now on. */
export function discard(stream: ByteStream): void {
  try {
    stream.on('error', () => {});
    stream.destroy();
  } catch {
    // The stream is given up, so there is nothing left to fail.
  }
}

/**
 * A link over one byte stream. It calls the stream only from the scheduler and from the stream's callbacks,
 * never from a method of `Link`.
 */
export class StreamLink<Stream extends ByteStream> implements Link {
  readonly address: string;
  /** Resolves after the event `closed`. */
  readonly ended: Promise<void>;
  readonly #deps: StreamLinkDeps<Stream>;
  readonly #outgoing = { control: new SegmentQueue('control'), bulk: new SegmentQueue('bulk') };
  readonly #queuedBytes = { control: 0, bulk: 0 };
  /** The parts of each lane's incomplete frame. */
  readonly #incoming: Record<Lane, Uint8Array[]> = { control: [], bulk: [] };
  readonly #reader = new SegmentReader({
    preface: (bytes) => this.#onPreface(bytes),
    header: (kind, length) => this.#onHeader(kind, length),
    progress: (kind, bytes) => this.#onProgress(kind, bytes),
    segment: (kind, payload) => this.#onSegment(kind, payload),
  });
  #resolveEnded = (): void => {};
  #events: LinkEvents | null = null;
  #stream: Stream | null = null;
  /** Cancels the dial of an outgoing link. Null for an incoming link. */
  #dialling: AbortController | null = null;
  /** The reason why the link is closing or closed, or null while it is open. */
  #reason: readonly [Refusal['code'], string] | null = null;
  #closeTimer: Timer | null = null;
  #isDestroyed = false;
  #isAuthenticated = false;
  #isPrefaceSent = false;
  /** True while a write is scheduled or in flight, and for good after the goodbye. */
  #isWriting = false;
  #receivedBytes = 0;
  /** The bulk payload that was sent and is not acknowledged yet. */
  #bulkInFlightBytes = 0;
  /** The bulk payload that has arrived and is not acknowledged yet. */
  #bulkToAckBytes = 0;

  constructor(deps: StreamLinkDeps<Stream>, address: string) {
    this.#deps = deps;
    this.address = address;
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve;
    });
  }

  /** True for an incoming link that holds a stream, and whose peer has not authenticated. */
  get isStranger(): boolean {
    return this.#dialling === null && !this.#isAuthenticated && !this.#isDestroyed;
  }

  /** Starts an incoming link. */
  accept(stream: Stream, events: LinkEvents): void {
    this.#events = events;
    this.#guard(() => this.#attach(stream));
  }

  /** Starts an outgoing link. */
  dial(open: (signal: AbortSignal) => Stream | Promise<Stream>, events: LinkEvents): void {
    this.#events = events;
    this.#dialling = new AbortController();
    const { signal } = this.#dialling;
    this.#guard(() => {
      const opening = open(signal);
      // A socket may emit an error before a promise could resolve, so it needs its listeners now.
      if ('write' in opening) this.#attach(opening);
      else opening.then((stream) => this.#attach(stream)).catch((error) => this.#onError(error));
    });
  }

  binding(): Uint8Array {
    return this.#deps.binding?.(this.#stream as Stream) ?? new Uint8Array(0);
  }

  send(lane: Lane, head: Uint8Array, body: Uint8Array): void {
    if (this.#reason !== null) return;
    this.#outgoing[lane].push(head, body);
    this.#queuedBytes[lane] += head.length + body.length;
    this.#scheduleWrite();
  }

  queued(lane: Lane): number {
    return this.#queuedBytes[lane];
  }

  /** The lanes share one stream, so every byte shows that the control lane is alive. */
  received(): number {
    return this.#receivedBytes;
  }

  proven(): void {
    this.#isAuthenticated = true;
  }

  forgotten(): void {}

  close(code: Refusal['code'], detail: string): void {
    if (this.#reason !== null) return;
    this.#reason = [code, detail];
    this.#reader.stop();
    const timeoutMs = this.#receivedBytes === 0 ? 0 : CLOSE_TIMEOUT_MS;
    this.#closeTimer = this.#deps.clock.setTimer(timeoutMs, () => this.destroy(code, detail));
    this.#scheduleWrite();
  }

  /** Ends the link without sending anything more. A link that is already closing keeps its reason. */
  destroy(code: Refusal['code'], detail: string): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    this.#reason ??= [code, detail];
    const reason = this.#reason;
    this.#reader.stop();
    this.#closeTimer?.cancel();
    if (this.#stream === null) this.#dialling?.abort();
    else discard(this.#stream);
    this.#deps.scheduler.endOfTurn(() => {
      this.#resolveEnded();
      this.#events?.closed(...reason);
    });
  }

  #attach(stream: Stream): void {
    if (this.#isDestroyed) {
      discard(stream);
      return;
    }
    this.#stream = stream;
    stream.on('error', (error) => this.#onError(error));
    for (const event of ['end', 'close'] as const)
      stream.on(event, () => this.#onError('the connection was closed by the peer or the network'));
    stream.on('data', (chunk) => this.#onData(chunk));
    this.#scheduleWrite();
  }

  #guard(callStream: () => void): void {
    try {
      callStream();
    } catch (error) {
      this.#onError(error);
    }
  }

  #onError(error: unknown): void {
    this.destroy('LINK_LOST', `${this.address}: ${messageOf(error)}`);
  }

  #scheduleWrite(): void {
    const stream = this.#stream;
    if (this.#isWriting || stream === null) return;
    this.#isWriting = true;
    this.#deps.scheduler.endOfTurn(() => this.#write(stream));
  }

  /**
   * Writes one batch. The next follows from its callback, so that long event loop turns do not limit the
   * throughput.
   */
  #write(stream: Stream): void {
    if (this.#isDestroyed) return;
    const pieces = this.#isPrefaceSent ? [] : [PREFACE];
    this.#isPrefaceSent = true;
    if (this.#bulkToAckBytes > 0) {
      const ack = new ByteWriter(8).varint(this.#bulkToAckBytes).finish();
      pieces.push(encodeHeader(SegmentKind.ack, ack.length), ack);
      this.#bulkToAckBytes = 0;
    }
    const control = this.#outgoing.control.take(MAX_WRITE_BYTES, pieces);
    // The bonds of a closing link have ended, so the peer would discard their bulk frames.
    const window = this.#reason === null ? this.#deps.bulkWindowBytes - this.#bulkInFlightBytes : 0;
    const bulk = this.#outgoing.bulk.take(Math.min(window, MAX_WRITE_BYTES), pieces);
    this.#bulkInFlightBytes += bulk;
    if (pieces.length > 0) {
      const done = (error: unknown): void =>
        error ? this.#onError(error) : this.#onWritten(stream, { control, bulk });
      this.#guard(() => stream.write(concat(pieces), done));
    } else if (this.#reason === null) this.#isWriting = false;
    else {
      const goodbye = encodeEnd(...this.#reason);
      this.#guard(() => {
        stream.write(concat([encodeHeader(SegmentKind.goodbye, goodbye.length), goodbye]), () => {});
        stream.end();
      });
    }
  }

  #onWritten(stream: Stream, bytes: Readonly<Record<Lane, number>>): void {
    const { controlQueueBytes, bulkQueueBytes } = this.#deps.limits;
    for (const lane of ['control', 'bulk'] as const) {
      this.#queuedBytes[lane] -= bytes[lane];
      const isLow = this.#queuedBytes[lane] <= (lane === 'bulk' ? bulkQueueBytes : controlQueueBytes) / 2;
      if (bytes[lane] > 0 && isLow && this.#reason === null) this.#events?.drained(lane);
    }
    this.#write(stream);
  }

  #onData(chunk: Uint8Array): void {
    if (!ArrayBuffer.isView(chunk)) {
      this.#onError(
        `the stream emitted a value of type ${typeof chunk}: it must emit bytes, so set no encoding`,
      );
      return;
    }
    this.#receivedBytes += chunk.length;
    try {
      this.#reader.read(chunk);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const code = this.#isAuthenticated ? 'BAD_MESSAGE' : 'BAD_HANDSHAKE';
      this.close(
        code,
        `malformed data on the stream: ${error.message}: check that both nodes use the same transport`,
      );
    }
    const maxBytes = MAX_SEGMENT_BYTES + this.#deps.limits.maxBondsPerLink * UNAUTHENTICATED_BYTES_PER_BOND;
    if (!this.#isAuthenticated && this.#receivedBytes > maxBytes)
      this.destroy(
        'BAD_HANDSHAKE',
        `received more than ${maxBytes} bytes before authentication: only Smalti nodes can connect here`,
      );
  }

  #onPreface(bytes: Uint8Array): void {
    if (bytes.subarray(0, -1).some((byte, i) => byte !== PREFACE[i]))
      throw new DecodeError('unknown protocol', 0);
    const [theirs, ours] = [bytes.at(-1), PREFACE.at(-1)];
    if (theirs !== ours)
      this.close(
        'VERSION_MISMATCH',
        `the nodes use stream formats ${ours} and ${theirs}: upgrade the older node`,
      );
    else if (this.#dialling !== null) this.#events?.opened();
  }

  #onHeader(kind: number, length: number): void {
    const lane = laneOf(kind);
    if (!this.#isAuthenticated && lane !== 'control' && kind !== SegmentKind.goodbye)
      throw new DecodeError('bulk traffic before authentication', 0);
    if (lane === null) return;
    const maxBytes = Math.max(
      LARGEST_HANDSHAKE_BYTES,
      this.#isAuthenticated ? this.#deps.limits.maxMessageBytes : 0,
    );
    if (this.#incoming[lane].length * MAX_SEGMENT_BYTES + length <= maxBytes + MAX_HEAD_BYTES) return;
    const advice = this.#isAuthenticated
      ? 'give all nodes the same maxMessageBytes'
      : 'only Smalti nodes can connect here';
    this.close('FRAME_TOO_LARGE', `a frame exceeds the limit of ${maxBytes} bytes: ${advice}`);
  }

  #onProgress(kind: number, bytes: number): void {
    const lane = laneOf(kind);
    if (lane === 'bulk') {
      this.#bulkToAckBytes += bytes;
      this.#scheduleWrite();
    }
    if (lane !== null) this.#events?.arriving?.(lane);
  }

  #onSegment(kind: number, payload: Uint8Array): void {
    const lane = laneOf(kind);
    if (lane !== null) {
      const parts = this.#incoming[lane];
      if (isPart(kind)) parts.push(payload);
      else this.#events?.frame(lane, parts.length === 0 ? payload : concat([...parts.splice(0), payload]));
    } else if (kind === SegmentKind.ack) {
      const bytes = new ByteReader(payload).varint();
      if (bytes > this.#bulkInFlightBytes)
        throw new DecodeError('an acknowledgement of bytes that were not sent', 0);
      this.#bulkInFlightBytes -= bytes;
      this.#scheduleWrite();
    } else {
      const { code, detail } = decodeEnd(payload);
      this.destroy(code, detail);
    }
  }
}
