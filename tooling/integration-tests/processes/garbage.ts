import { connect, type Socket } from 'node:net';

/** A server's reaction to a payload. */
export interface Reaction {
  /** The first bytes of the server's response. */
  readonly answer: string;
  readonly closed: boolean;
}

const MAX_SHOWN_LENGTH = 200;

/** Returns deterministic pseudorandom bytes. */
export function seededBytes(length: number, seed = 7): Buffer {
  let state = seed;
  return Buffer.from(
    Array.from({ length }, () => {
      state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
      return state >>> 16;
    }),
  );
}

const CLIENT_HELLO = Buffer.concat([
  Buffer.from('16030100c8010000c40303', 'hex'),
  seededBytes(32),
  Buffer.from('20', 'hex'),
  seededBytes(32, 8),
  Buffer.from('000813021303130100ff', 'hex'),
  seededBytes(119, 9),
]);

const HTTP_REQUEST = 'GET /status HTTP/1.1\r\nHost: localhost\r\n\r\n';
const RESP_REQUEST = '*2\r\n$3\r\nGET\r\n$1\r\na\r\n';

/** Payloads that are invalid for all of our servers. */
export const COMMON_GARBAGE: Readonly<Record<string, Buffer | string>> = {
  'random bytes': seededBytes(100_000),
  zeros: Buffer.alloc(100_000),
  'an endless line': 'x'.repeat(200_000),
  'a TLS hello': CLIENT_HELLO,
  'lines of noise': Array.from(
    { length: 500 },
    (_, i) => `${seededBytes(20, i + 1).toString('latin1')}\r\n`,
  ).join(''),
};

export const RESP_GARBAGE: Readonly<Record<string, Buffer | string>> = {
  HTTP: `POST / HTTP/1.1\r\nHost: localhost\r\n\r\n`,
  'a huge number of arguments': '*2147483647\r\n',
  'an invalid number of arguments': '*x\r\n',
  'a huge argument': '*1\r\n$9999999999\r\n',
  'an argument of negative length': '*1\r\n$-5\r\n',
  'an argument larger than declared': '*1\r\n$4\r\nPINGPONG\r\n',
  'a request of another type': '*1\r\n:5\r\n',
  'an unterminated quote': 'SET a "b\r\n',
};

export const HTTP_GARBAGE: Readonly<Record<string, Buffer | string>> = {
  RESP: RESP_REQUEST,
  'headers without end': `GET / HTTP/1.1\r\n${'x-pad: 1234567890\r\n'.repeat(20_000)}`,
  'an endless path': `GET /kv/${'k'.repeat(200_000)} HTTP/1.1\r\n\r\n`,
  'a huge body': `PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999\r\n\r\nabc`,
  'two lengths': `PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\nContent-Length: 5\r\n\r\nabc`,
  'a length and chunks': `PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n`,
  'a chunk of no size':
    'PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\nabc',
  'a key with a damaged escape': 'GET /kv/%zz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n',
};

const upgradeRequest = (path: string): string =>
  `GET ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
  'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n';

/** Builds a client WebSocket frame: the header, a zero mask and the body. */
function wsFrame(first: number, length: string, body: Buffer): Buffer {
  return Buffer.concat([Buffer.from([first]), Buffer.from(length, 'hex'), Buffer.alloc(4), body]);
}

const afterUpgrade = (...frames: Buffer[]): Buffer =>
  Buffer.concat([Buffer.from(upgradeRequest('/smalti/1/control')), ...frames]);

export const PEER_GARBAGE: Readonly<Record<string, Buffer | string>> = {
  RESP: RESP_REQUEST,
  HTTP: HTTP_REQUEST,
  'an upgrade elsewhere': upgradeRequest('/elsewhere'),
  'an upgrade to a later version': upgradeRequest('/smalti/9/control'),
  'a frame of noise': afterUpgrade(wsFrame(0x82, 'fe03e8', seededBytes(1_000))),
  'a frame of a terabyte': afterUpgrade(wsFrame(0x82, 'ff0000010000000000', seededBytes(50_000))),
  'a frame of 2^63 bytes': afterUpgrade(wsFrame(0x82, 'ff8000000000000000', seededBytes(10))),
  'a frame that is too long for an unauthenticated client': afterUpgrade(
    wsFrame(0x82, 'ff0000000000019000', seededBytes(102_400)),
  ),
  'an empty frame': afterUpgrade(wsFrame(0x82, '80', Buffer.alloc(0))),
  'a text': afterUpgrade(wsFrame(0x81, '85', Buffer.from('hello'))),
  'a frame with reserved bits': afterUpgrade(wsFrame(0xf2, '85', Buffer.from('hello'))),
  'a frame without a mask': afterUpgrade(Buffer.from('8205', 'hex'), Buffer.from('hello')),
  'a ping': afterUpgrade(wsFrame(0x89, '80', Buffer.alloc(0))),
  'a thousand fragments': afterUpgrade(
    wsFrame(0x02, '81', seededBytes(1)),
    ...Array.from({ length: 1_000 }, () => wsFrame(0x00, '81', seededBytes(1))),
  ),
  'half a frame': afterUpgrade(Buffer.from('82fe', 'hex')),
};

/** Sends the payload on a new connection, and waits until the connection closes or the deadline passes. */
export function send(address: string, payload: Buffer | string, deadlineMs: number): Promise<Reaction> {
  return new Promise((resolve) => {
    const socket = openSocket(address);
    let answer = '';
    const end = (closed: boolean): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve({ answer: answer.slice(0, MAX_SHOWN_LENGTH), closed });
    };
    const timer = setTimeout(() => end(false), deadlineMs);
    socket.on('data', (chunk) => {
      answer += chunk.toString('latin1').slice(0, MAX_SHOWN_LENGTH);
    });
    socket.on('close', () => end(true));
    socket.write(payload);
  });
}

/**
 * Sends one byte at a time and never finishes. Resolves with the milliseconds until the server closed the
 * connection.
 */
export function sendSlowly(address: string, text: string, deadlineMs: number): Promise<number | null> {
  return new Promise((resolve) => {
    const socket = openSocket(address);
    const began = performance.now();
    let at = 0;
    const drip = setInterval(() => socket.write(text[at++ % text.length] ?? 'x'), 200);
    const end = (after: number | null): void => {
      clearInterval(drip);
      clearTimeout(timer);
      socket.destroy();
      resolve(after);
    };
    const timer = setTimeout(() => end(null), deadlineMs);
    socket.on('close', () => end(performance.now() - began));
    socket.resume();
  });
}

/** Opens a connection on which an error only closes the socket. */
export function openSocket(address: string): Socket {
  const [host, port] = address.split(':');
  const socket = connect({ host, port: Number(port) });
  socket.on('error', () => {});
  return socket;
}
