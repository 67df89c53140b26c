import type { Socket } from 'node:net';
import type { Clock, Refusal, Timer } from '@smalti/core';
import type { WsLimits } from './options.ts';

/** A connection that has not authenticated yet. */
interface Stranger {
  readonly host: string;
  readonly timer: Timer;
  bytes: number;
}

/** Called when an unauthenticated connection is rejected. */
export type OnRejected = (code: Refusal['code'], detail: string, address: string) => void;

/** Returns a socket's remote address, such as `127.0.0.1:50123`. */
export function remoteOf(socket: Socket): string {
  return `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
}

/** Returns a unique key for a connection. It includes both ends, because a peer may use one source port for two of our addresses. */
function nameOf(socket: Socket): string {
  return `${remoteOf(socket)} ${socket.localAddress}:${socket.localPort}`;
}

/**
 * Limits unauthenticated connections: their total number, their number per remote host, the bytes each may send, and their
 * lifetime. A TLS socket and its underlying TCP socket count as one connection, identified by the addresses of both ends.
 */
export class Admission {
  readonly #clock: Clock;
  readonly #limits: WsLimits;
  readonly #turnedAway: OnRejected;
  readonly #strangers = new Map<string, Stranger>();
  readonly #byHost = new Map<string, number>();

  constructor(clock: Clock, limits: WsLimits, turnedAway: OnRejected) {
    this.#clock = clock;
    this.#limits = limits;
    this.#turnedAway = turnedAway;
  }

  /** The current number of unauthenticated connections. */
  get size(): number {
    return this.#strangers.size;
  }

  /** Admits an incoming connection. If that would exceed a limit, destroys the connection and returns false. */
  admit(socket: Socket): boolean {
    const host = socket.remoteAddress;
    if (host === undefined) {
      // The connection has already been reset.
      socket.destroy();
      return false;
    }
    const name = nameOf(socket);
    const fromHost = this.#byHost.get(host) ?? 0;
    const { maxStrangers, maxStrangersPerAddress, handshakeMs, closeMs } = this.#limits;
    if (fromHost >= maxStrangersPerAddress || this.#strangers.size >= maxStrangers) {
      socket.destroy();
      const most =
        fromHost >= maxStrangersPerAddress ? `${fromHost} from ${host}` : `${this.#strangers.size}`;
      this.#turnedAway(
        'TOO_MANY',
        `there are ${most} unauthenticated connections: something other than a member is connecting to this port`,
        remoteOf(socket),
      );
      return false;
    }
    // A `WsLink` reports its own handshake timeout. This timer covers connections that never become links.
    const timer = this.#clock.setTimer(handshakeMs + closeMs, () => socket.destroy());
    this.#byHost.set(host, fromHost + 1);
    this.#strangers.set(name, { host, timer, bytes: 0 });
    socket.once('close', () => this.#release(name));
    return true;
  }

  /** Counts the bytes that an upgraded connection receives, starting with the `head` bytes already read. */
  watch(socket: Socket, head: number): void {
    const name = nameOf(socket);
    const address = remoteOf(socket);
    const count = (bytes: number): void => {
      const stranger = this.#strangers.get(name);
      if (!stranger) {
        socket.off('data', onData);
        return;
      }
      stranger.bytes += bytes;
      if (stranger.bytes <= this.#limits.strangerBytes) return;
      socket.destroy();
      const detail = `received more than ${this.#limits.strangerBytes} bytes before authentication`;
      this.#turnedAway('BAD_HANDSHAKE', `${detail}: only Smalti nodes can connect here`, address);
    };
    const onData = (chunk: Buffer): void => count(chunk.length);
    // This listener runs after the WebSocket's own listener. If a chunk holds the peer's authentication proof and more data, the limit
    // is therefore lifted before that data is counted.
    socket.on('data', onData);
    count(head);
  }

  /** Lifts the limits from a connection that has authenticated. */
  trust(socket: Socket): void {
    this.#release(nameOf(socket));
  }

  #release(name: string): void {
    const stranger = this.#strangers.get(name);
    if (!stranger) return;
    stranger.timer.cancel();
    this.#strangers.delete(name);
    const left = (this.#byHost.get(stranger.host) ?? 1) - 1;
    if (left > 0) this.#byHost.set(stranger.host, left);
    else this.#byHost.delete(stranger.host);
  }
}
