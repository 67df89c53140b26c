import dns from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttpServer, type Server as HttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { FIRST, SECOND } from '@smalti/config/certificates';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type WebSocket, WebSocketServer } from 'ws';
import { realTime } from '../src/host/real-time.ts';
import { connectSmalti } from '../src/index.ts';
import { nodeDialer } from '../src/node/node-dialer.ts';

async function listen(server: Server): Promise<string> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function withWebSockets(server: HttpServer, serve?: (socket: WebSocket, raw: Socket) => void): HttpServer {
  new WebSocketServer({ server }).on('connection', (socket, request) => serve?.(socket, request.socket));
  return server;
}

async function dial(url: string, ca?: (string | Uint8Array)[]) {
  let resolve = (_: string): void => {};
  const outcome = new Promise<string>((settle) => {
    resolve = settle;
  });
  const [receiving, received, closed] = [vi.fn(), vi.fn(), vi.fn()];
  const socket = (await nodeDialer(ca))?.(url, {
    opened: () => resolve('opened'),
    closed: closed.mockImplementation((error?: Error) => resolve(error?.message ?? 'closed')),
    receiving,
    received,
  });
  return { socket, outcome: await outcome, receiving, received, closed };
}

/** Makes every host name resolve to the loopback address, or fail with `code`. */
function resolveNames(code?: string): void {
  const lookup = (_name: string, _options: unknown, done: (...result: unknown[]) => void): void =>
    void setImmediate(done, code && Object.assign(new Error(code), { code }), [
      { address: '127.0.0.1', family: 4 },
    ]);
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never);
  onTestFinished(() => spy.mockRestore());
}

describe('the error of a failed connection', () => {
  const secure = () => listen(withWebSockets(createHttpsServer(FIRST)));
  const answering = (status: number) =>
    listen(createHttpServer((_, response) => response.writeHead(status).end('<html>')));

  it.each<[string, () => Promise<string>]>([
    ['is not trusted', async () => `wss://${await secure()}`],
    ['may need wss://', async () => `ws://${await secure()}`],
    ['use ws://', async () => `wss://${await answering(200)}`],
    ['404 Not Found: check the path', async () => `ws://${await answering(404)}`],
    ['forwards WebSocket upgrades', async () => `ws://${await answering(200)}`],
    ['use wss://', async () => `ws://${await answering(400)}`],
    ['follows no redirect', async () => `ws://${await answering(301)}`],
    ['a proxy could not reach a node', async () => `ws://${await answering(502)}`],
    ['is not HTTP', async () => `ws://${await listen(createServer((socket) => socket.write('-ERR\r\n')))}`],
  ])('includes "%s"', async (text, urlOf) => {
    expect((await dial(await urlOf())).outcome).toContain(text);
  });

  it('names a closed port', async () => {
    const server = createServer();
    const address = await listen(server);
    await once(server.close(), 'close');
    expect((await dial(`ws://${address}`)).outcome).toContain('nothing listens on this port');
  });

  it('names an unknown host', async () => {
    resolveNames('ENOTFOUND');
    expect((await dial('ws://node.invalid')).outcome).toContain('the host name was not found');
  });

  it('names a certificate of another host', async () => {
    const url = `wss://${(await secure()).replace('127.0.0.1', 'node.invalid')}`;
    resolveNames();
    expect((await dial(url, [FIRST.cert])).outcome).toContain('is for another name');
  });
});

describe('the option ca', () => {
  it('decides which certificates are trusted', async () => {
    const url = `wss://${await listen(withWebSockets(createHttpsServer(FIRST)))}`;
    expect((await dial(url, [SECOND.cert, new TextEncoder().encode(FIRST.cert)])).outcome).toBe('opened');
    expect((await dial(url, [SECOND.cert])).outcome).toContain('is not trusted');
  });

  it.each([
    ['a path', 'wss', '/etc/ca.pem'],
    ['a private key', 'wss', FIRST.key],
    ['an empty list', 'wss', []],
    ['a connection without TLS', 'ws', FIRST.cert],
  ])('is refused for %s', async (_, scheme, ca) => {
    const url = `${scheme}://${await listen(createServer())}`;
    await expect(connectSmalti(url, { ca })).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.not.stringContaining('BEGIN'),
    });
  });
});

describe('an open socket', () => {
  async function open() {
    const serve = vi.fn<(far: WebSocket, raw: Socket) => void>();
    const near = await dial(`ws://${await listen(withWebSockets(createHttpServer(), serve))}`);
    const [far, raw] = serve.mock.lastCall as [WebSocket, Socket];
    return { ...near, far, raw };
  }

  it('reports the parts of a frame, but not pings', async () => {
    const { far, raw, receiving, received } = await open();
    far.ping();
    await once(far, 'pong');
    expect(receiving).not.toHaveBeenCalled();
    raw.write(Uint8Array.of(0x82, 2, 7));
    await vi.waitFor(() => expect(receiving).toHaveBeenCalledOnce());
    raw.write(Uint8Array.of(8));
    await vi.waitFor(() => expect(received).toHaveBeenCalledWith(Uint8Array.of(7, 8)));
    expect(receiving).toHaveBeenCalledOnce();
  });

  it('is destroyed if its node does not complete the close', async () => {
    const { socket, far, closed } = await open();
    far.pause();
    const setTimer = vi.spyOn(realTime, 'setTimeout');
    onTestFinished(() => setTimer.mockRestore());
    socket?.close();
    expect(setTimer).toHaveBeenCalledExactlyOnceWith(expect.any(Function), 1_000);
    setTimer.mock.calls[0]?.[0]();
    await vi.waitFor(() => expect(closed).toHaveBeenCalled());
  });
});

it('a program that has replaced the global WebSocket keeps using it', async () => {
  vi.stubGlobal('WebSocket', class extends globalThis.WebSocket {});
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(await nodeDialer(undefined)).toBeNull();
  expect(await nodeDialer([FIRST.cert])).not.toBeNull();
});

it('the wrapper that Node.js 26 puts around its default dispatcher is no customization', async () => {
  class Dispatcher1Wrapper {}
  class Agent {}
  class ProxyAgent {}
  // The first use of the global sets the default dispatchers.
  expect(globalThis.WebSocket).toBeDefined();
  const install = (version: number, dispatcher: object): void => {
    const key = Symbol.for(`undici.globalDispatcher.${version}`);
    const original: unknown = Reflect.get(globalThis, key);
    Reflect.set(globalThis, key, dispatcher);
    onTestFinished(() => void Reflect.set(globalThis, key, original));
  };
  install(1, new Dispatcher1Wrapper());
  install(2, new Agent());
  expect(await nodeDialer(undefined)).not.toBeNull();
  install(2, new ProxyAgent());
  expect(await nodeDialer(undefined)).toBeNull();
});

it('receives a frame that a proxy has split into many fragments', async () => {
  const count = 20_000;
  // Each fragment is a WebSocket frame with one byte: the first is binary, and the last is final.
  const fragments = Array.from({ length: count }, (_, i) => [
    i === 0 ? 0x02 : i === count - 1 ? 0x80 : 0,
    1,
    7,
  ]);
  const server = withWebSockets(createHttpServer(), (_, raw) => raw.write(Buffer.from(fragments.flat())));
  const { received } = await dial(`ws://${await listen(server)}`);
  await vi.waitFor(() => expect(received.mock.calls[0]?.[0]).toHaveLength(count), 5_000);
});
