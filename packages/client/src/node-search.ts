import { backoffMs } from '@smalti/core';
import type { ClientPlatform, ClientSocket, SocketEvents } from './platform.ts';
import { canServe, decodeNodeFrame, type NodeFrame } from './protocol/frames.ts';

const MIN_PROBE_PAUSE_MS = 250;

/** A second connection, on which a node that can serve has welcomed the client. */
export interface Candidate {
  readonly urlAt: number;
  readonly socket: ClientSocket;
  /** The frame with the welcome message. */
  readonly frame: NodeFrame;
  readonly roundTripMs: number;
}

export interface ProbeOptions {
  /** The position of the current node's address. */
  readonly urlAt: number;
  readonly hello: Uint8Array;
  /** The time limit for the whole handshake. */
  readonly timeoutMs: number;
  /** A long search slows down to one probe in this time, on average. */
  readonly intervalMs: number;
  /**
   * Takes the connection over and returns the receiver of its further events, or returns null to decline it.
   */
  readonly adopt: (candidate: Candidate) => SocketEvents | null;
  /** Called if a node has denied the client's password or ticket. */
  readonly denied: () => void;
}

/**
 * Looks for a node that can serve, while the client keeps its connection to one that cannot. A probe sends
 * only a hello message, so at most one connection ever carries calls. Probes overlap, so that a silent
 * address delays no other.
 */
export class NodeSearch {
  readonly #platform: ClientPlatform;
  readonly #urls: readonly string[];
  /** The functions that close the probes in flight. */
  readonly #probeClosers = new Set<() => void>();
  #attempts = 0;
  #probedAt = 0;

  constructor(platform: ClientPlatform, urls: readonly string[]) {
    this.#platform = platform;
    this.#urls = urls;
  }

  /** True once this search has probed every other address. */
  get hasProbedAll(): boolean {
    return this.#attempts >= this.#urls.length;
  }

  /**
   * Probes the next address, except in the pause after each round. A single address is probed too, because it
   * may be a balancer.
   */
  advance(options: ProbeOptions): void {
    const now = this.#platform.clock.now();
    const others = Math.max(1, this.#urls.length - 1);
    const [rounds, offset] = [Math.floor(this.#attempts / others), this.#attempts % others];
    const isBetweenRounds = rounds > 0 && offset === 0;
    const pauseMs = isBetweenRounds
      ? backoffMs(MIN_PROBE_PAUSE_MS, rounds - 1, options.intervalMs * others)
      : 0;
    if (now < this.#probedAt + pauseMs) return;
    this.#attempts++;
    this.#probedAt = now;
    this.#probe((options.urlAt + 1 + offset) % this.#urls.length, options);
  }

  /** Closes the probes in flight. The next search starts without a pause. */
  stop(): void {
    this.#attempts = 0;
    for (const close of this.#probeClosers) close();
  }

  #probe(urlAt: number, { hello, timeoutMs, adopt, denied }: ProbeOptions): void {
    const { clock } = this.#platform;
    const dialledAt = clock.now();
    let openedAt = dialledAt;
    let socket: ClientSocket | undefined;
    let owner: SocketEvents | null = null;
    /** Returns false if the probe had ended already. */
    const end = (): boolean => {
      timer.cancel();
      return this.#probeClosers.delete(close);
    };
    const close = (): void => {
      if (end()) socket?.close();
    };
    const answered = (bytes: Uint8Array): void => {
      if (!end() || socket === undefined) return;
      const frame = tryDecode(bytes);
      const closing = frame?.replies.at(-1)?.closing;
      const roundTripMs = Math.min(openedAt - dialledAt, clock.now() - openedAt);
      if (frame !== null && canServe(frame) && frame.replies[0]?.welcome != null && closing == null)
        owner = adopt({ urlAt, socket, frame, roundTripMs });
      if (owner === null) socket.close();
      if (closing?.code === 'DENIED') denied();
    };
    const timer = clock.setTimer(timeoutMs, close);
    this.#probeClosers.add(close);
    try {
      socket = this.#platform.dial(this.#urls[urlAt] as string, {
        opened: () => {
          openedAt = clock.now();
          if (this.#probeClosers.has(close)) socket?.send(hello);
        },
        receiving: () => owner?.receiving?.(),
        received: (bytes) => (owner === null ? answered(bytes) : owner.received(bytes)),
        closed: (error) => (owner === null ? close() : owner.closed(error)),
      });
    } catch {
      close();
    }
  }
}

function tryDecode(bytes: Uint8Array): NodeFrame | null {
  try {
    return decodeNodeFrame(bytes);
  } catch {
    return null;
  }
}
