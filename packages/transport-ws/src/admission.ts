import type { Socket } from 'node:net';
import type { Clock, Refusal, Timer } from '@smalti/core';
import type { WsLimits } from './options.ts';

/** A connection that has not authenticated yet. */
interface Unauthenticated {
  readonly host: string;
  readonly timer: Timer;
  bytes: number;
}

/** Called when an unauthenticated connection is rejected. */
export type OnRejected = (code: Refusal['code'], detail: string, address: string) => void;

/** Returns a socket's remote address, such as `127.0.0.1:50123`. */
export function formatRemote(socket: Socket): string {
  return `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
}

/**
 * Limits the bytes that an unauthenticated peer may send on an outgoing connection. Returns a function that
 * lifts the limit.
 */
export function limitBytes(socket: Socket, maxBytes: number, onExceeded: () => void): () => void {
  let bytes = 0;
  let isLifted = false;
  const onData = (chunk: Buffer): void => {
    bytes += chunk.length;
    if (isLifted || bytes <= maxBytes) return;
    lift();
    onExceeded();
  };
  const lift = (): void => {
    isLifted = true;
    socket.off('data', onData);
  };
  // This listener runs after the WebSocket's own listener. If a chunk holds the peer's authentication proof
  // and more data, the limit is therefore lifted before that data is counted.
  socket.on('data', onData);
  return lift;
}

/**
 * Returns a unique key for a connection. It includes both ends, because a peer may use one source port for
 * two of our addresses.
 */
function connectionKey(socket: Socket): string {
  return `${formatRemote(socket)} ${socket.localAddress}:${socket.localPort}`;
}

/**
 * Limits unauthenticated connections: their total number, their number per remote host, the bytes each may
 * send, and their lifetime. A TLS socket and its underlying TCP socket count as one connection, identified by
 * the addresses of both ends.
 */
export class Admission {
  readonly #clock: Clock;
  readonly #limits: WsLimits;
  readonly #onRejected: OnRejected;
  readonly #unauthenticated = new Map<string, Unauthenticated>();
  readonly #countByHost = new Map<string, number>();

  constructor(clock: Clock, limits: WsLimits, onRejected: OnRejected) {
    this.#clock = clock;
    this.#limits = limits;
    this.#onRejected = onRejected;
  }

  /** The current number of unauthenticated connections. */
  get size(): number {
    return this.#unauthenticated.size;
  }

  /**
   * Admits an incoming connection. If that would exceed a limit, destroys the connection and returns false.
   */
  admit(socket: Socket): boolean {
    const host = socket.remoteAddress;
    if (host === undefined) {
      // The connection has already been reset.
      socket.destroy();
      return false;
    }
    const name = connectionKey(socket);
    const fromHost = this.#countByHost.get(host) ?? 0;
    const { maxStrangers, maxStrangersPerAddress, handshakeMs, closeMs } = this.#limits;
    if (fromHost >= maxStrangersPerAddress || this.#unauthenticated.size >= maxStrangers) {
      socket.destroy();
      const limit =
        fromHost >= maxStrangersPerAddress ? `${fromHost} from ${host}` : `${this.#unauthenticated.size}`;
      this.#onRejected(
        'TOO_MANY',
        `there are ${limit} unauthenticated connections: something other than a member is connecting to this port`,
        formatRemote(socket),
      );
      return false;
    }
    // A `WsLink` reports its own handshake timeout. This timer covers connections that never become links.
    const timer = this.#clock.setTimer(handshakeMs + closeMs, () => socket.destroy());
    this.#countByHost.set(host, fromHost + 1);
    this.#unauthenticated.set(name, { host, timer, bytes: 0 });
    socket.once('close', () => this.#release(name));
    return true;
  }

  /** Counts the bytes that an upgraded connection receives, starting with the `head` bytes already read. */
  watch(socket: Socket, head: number): void {
    const name = connectionKey(socket);
    const address = formatRemote(socket);
    const count = (bytes: number): void => {
      const stranger = this.#unauthenticated.get(name);
      if (!stranger) {
        socket.off('data', onData);
        return;
      }
      stranger.bytes += bytes;
      if (stranger.bytes <= this.#limits.strangerBytes) return;
      socket.destroy();
      const detail = `received more than ${this.#limits.strangerBytes} bytes before authentication`;
      this.#onRejected('BAD_HANDSHAKE', `${detail}: only Smalti nodes can connect here`, address);
    };
    const onData = (chunk: Buffer): void => count(chunk.length);
    // This listener runs after the WebSocket's own listener. If a chunk holds the peer's authentication proof
    // and more data, the limit is therefore lifted before that data is counted.
    socket.on('data', onData);
    count(head);
  }

  /** Lifts the limits from a connection that has authenticated. */
  trust(socket: Socket): void {
    this.#release(connectionKey(socket));
  }

  #release(name: string): void {
    const stranger = this.#unauthenticated.get(name);
    if (!stranger) return;
    stranger.timer.cancel();
    this.#unauthenticated.delete(name);
    const left = (this.#countByHost.get(stranger.host) ?? 1) - 1;
    if (left > 0) this.#countByHost.set(stranger.host, left);
    else this.#countByHost.delete(stranger.host);
  }
}
