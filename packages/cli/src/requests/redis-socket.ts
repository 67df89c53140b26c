import { connect, isIP, type Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { type ClientTls, splitAddress } from '@smalti/node/internal';
import type { Failure } from './http-request.ts';

/** The options for connecting and authenticating. */
export interface RedisAccess {
  readonly password: string | null;
  readonly tls: ClientTls | null;
  readonly timeoutMs: number;
}

/** Encodes a command in RESP. The words are latin1 strings. */
export function encodeCommand(...words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

/**
 * Opens a socket.
 * @throws Error whose message starts with `UNREACHABLE`.
 */
export function openSocket(address: string, tls: ClientTls | null, timeoutMs: number): Promise<Socket> {
  const place = splitAddress(address);
  return new Promise((resolve, fail) => {
    const trust = tls === null || tls.ca === null ? {} : { ca: tls.ca };
    // Node.js sends no server name (SNI) by itself. RFC 6066 allows neither an IP address nor a trailing dot
    // in it.
    const name = isIP(place.host) === 0 ? { servername: place.host.replace(/\.$/, '') } : {};
    const socket = tls === null ? connect(place) : connectSecurely({ ...place, ...trust, ...name });
    const timer = setTimeout(() => socket.destroy(new Error('timed out')), timeoutMs);
    const reject = (error: Error): void => fail(new Error(`UNREACHABLE ${address}: ${error.message}`));
    socket.once('error', reject);
    socket.once('close', () => clearTimeout(timer));
    socket.once(tls === null ? 'connect' : 'secureConnect', () => {
      clearTimeout(timer);
      socket.off('error', reject);
      resolve(socket);
    });
  });
}

/** Parses a Redis error reply, or an error in the same format. */
export function redisFailure({ message }: Error): Failure {
  const [, code = 'NO_ANSWER', text = message] = /^([A-Z_]+) (.*)$/s.exec(message) ?? [];
  return { code, message: text, outcome: null, reason: null };
}
