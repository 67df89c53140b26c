import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import { realTime } from '../host/real-time.ts';
import type { Dial, SocketEvents } from '../platform.ts';

/**
 * A socket is destroyed if its node has not completed the close after this time. Otherwise a silent node
 * would keep the process alive.
 */
const CLOSE_TIMEOUT_MS = 1_000;
/** Releases of undici keep their global dispatcher under one or both of these keys. */
const DISPATCHER_KEYS = [1, 2].map((version) => Symbol.for(`undici.globalDispatcher.${version}`));

/** The advice for a failed connection, by the pattern of the error's code. The first match applies. */
const ADVICE_BY_CODE: readonly (readonly [RegExp, string])[] = [
  [
    /^ECONNREFUSED$/,
    'nothing listens on this port; check that the node runs, and that this is its HTTP port',
  ],
  [/^ERR_ACCESS_DENIED$/, "Node's permission model denies the connection; start Node.js with --allow-net"],
  [/^(ENOTFOUND|EAI_)/, 'the host name was not found; check the address and DNS'],
  [/ALTNAME/, "the node's certificate is for another name; connect with a name that it lists"],
  [
    /CERT_(HAS_EXPIRED|NOT_YET_VALID)/,
    "the node's certificate is not valid now; renew it, or check the clock",
  ],
  [
    /^(?!ERR_SSL_).*(CERT|UNABLE_TO_VERIFY)/,
    "the node's certificate is not trusted; pass its authority as the option ca, or in NODE_EXTRA_CA_CERTS",
  ],
  [/^(EPROTO$|ERR_SSL_)/, 'the TLS handshake failed; use ws:// if the node does not use TLS'],
  [/^HPE_/, "the answer is not HTTP; check that this is the node's HTTP port"],
  [/^ECONNRESET$/, 'the server closed the connection; it may be full, or may need wss://'],
];

/**
 * Returns a dialer that uses `ws`. Unlike the global `WebSocket`, it accepts certificate authorities, reports
 * why a connection failed, reports the parts of a frame, and can destroy a silent socket. Returns null if the
 * global `WebSocket` must be used.
 */
export async function nodeDialer(ca: readonly (string | Uint8Array)[] | undefined): Promise<Dial | null> {
  if (process.versions.bun !== undefined || process.versions.deno !== undefined) return null;
  if (ca === undefined && isWebSocketCustomized()) return null;
  const { WebSocket } = await import('ws');
  // The node limits the size of its frames, and a proxy may split them into any number of fragments.
  const options = {
    perMessageDeflate: false,
    maxPayload: 0,
    maxFragments: 0,
    ca: ca?.map((each) => Buffer.from(each)),
  };
  return (url, events) => {
    const socket = new WebSocket(url, options);
    socket.on('unexpected-response', (_, { statusCode = 0, statusMessage, headers }) => {
      const why = headers['smalti-cause'] ?? adviceForHttpStatus(statusCode);
      events.closed(new Error(`the server answered ${statusCode} ${statusMessage}: ${why}`));
      socket.terminate();
    });
    socket.on('upgrade', (response) =>
      socket.once('open', () => reportPartialFrames(socket, response.socket, events)),
    );
    socket.on('open', () => events.opened());
    socket.on('message', (frame: Buffer) =>
      events.received(new Uint8Array(frame.buffer, frame.byteOffset, frame.length)),
    );
    socket.on('error', (error) => events.closed(withAdvice(error)));
    socket.on('close', () => events.closed());
    return {
      send: (frame) => socket.send(frame),
      close() {
        socket.close();
        if (socket.readyState === socket.CLOSED) return;
        const timer = realTime.setTimeout(() => socket.terminate(), CLOSE_TIMEOUT_MS);
        socket.once('close', () => realTime.clearTimeout(timer));
      },
    };
  };
}

/**
 * Reports the chunks that complete nothing. The pings of a proxy must not pass for signs of life from its
 * node.
 */
function reportPartialFrames(socket: WebSocket, raw: Socket, events: SocketEvents): void {
  let hasCompleted = false;
  const completed = (): void => {
    hasCompleted = true;
  };
  socket.on('message', completed).on('ping', completed).on('pong', completed);
  // This listener runs after that of `ws`, which has emitted the events of the chunk by then.
  raw.on('data', () => {
    if (!hasCompleted) events.receiving?.();
    hasCompleted = false;
  });
}

/**
 * Returns true if the program has replaced the global `WebSocket`, or has given it a proxy or TLS options
 * through undici's dispatcher.
 */
function isWebSocketCustomized(): boolean {
  const { WebSocket } = globalThis;
  if (WebSocket === undefined) return false;
  if (Object.getPrototypeOf(WebSocket) !== EventTarget) return true;
  return DISPATCHER_KEYS.some((key) => isDispatcherCustomized(Reflect.get(globalThis, key)));
}

function isDispatcherCustomized(dispatcher: object | undefined): boolean {
  // On Node.js 26, the first key holds a wrapper of the second one's dispatcher.
  if (dispatcher === undefined || dispatcher.constructor.name === 'Dispatcher1Wrapper') return false;
  const options = Object.getOwnPropertySymbols(dispatcher).find((key) => key.description === 'options');
  return dispatcher.constructor.name !== 'Agent' || Reflect.get(dispatcher, options ?? '')?.connect != null;
}

function withAdvice(cause: Error & { readonly code?: string }): Error {
  const { code = '', message } = cause;
  const advice = ADVICE_BY_CODE.find(([pattern]) => pattern.test(code))?.[1];
  // The error for a host with several addresses has no message.
  const detail = message.trim() || code;
  return new Error(advice === undefined ? detail : `${detail}: ${advice}`, { cause });
}

function adviceForHttpStatus(status: number): string {
  if (status === 503) return 'the node is starting, stopping or full, or a proxy has no node to forward to';
  if (status >= 500) return 'a proxy could not reach a node';
  if (status >= 300 && status < 400) return 'a client follows no redirect; use the final address';
  if (status === 400)
    return 'use wss:// if the node uses TLS, and check that each proxy forwards WebSocket upgrades';
  if (status === 429) return 'a proxy limits the rate of connections';
  return 'check the path of the address, to which the client appends /client, that this is the HTTP port of a node, and that each proxy allows the request and forwards WebSocket upgrades';
}
