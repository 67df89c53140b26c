import { EventEmitter, once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { FIRST } from '@smalti/config/certificates';
import { nodeClock } from '@smalti/platform-node';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Admission } from '../src/admission.ts';
import { incomingBinding } from '../src/connection.ts';
import { DEFAULT_WS_LIMITS } from '../src/options.ts';
import { breakable } from './breakable.ts';
import { bond, Node, until, wakeWaiters } from './node.ts';
import { RawStranger, Stranger } from './stranger.ts';

/** Opens a proxy to a node. `decide` chooses the fate of each connection by its number. */
async function proxy(
  target: () => number,
  decide: (number: number) => 'pass' | 'reset' | 'hold',
): Promise<{ address: string; pairs: [Socket, Socket][]; count: () => number }> {
  let count = 0;
  const pairs: [Socket, Socket][] = [];
  const held: Socket[] = [];
  const server = createServer((near) => {
    near.on('error', () => near.destroy());
    const what = decide(++count);
    wakeWaiters();
    if (what === 'reset') return void near.resetAndDestroy();
    if (what === 'hold') return void held.push(near);
    const far = connect(target(), '127.0.0.1');
    far.on('error', () => far.destroy());
    near.pipe(far).pipe(near);
    near.once('close', () => far.destroy());
    far.once('close', () => near.destroy());
    pairs.push([near, far]);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    for (const socket of [...pairs.flat(), ...held]) socket.destroy();
    server.close();
  });
  const { port } = server.address() as { port: number };
  return { address: `127.0.0.1:${port}`, pairs, count: () => count };
}

test.each(['control', 'bulk'] as const)('a slow %s message is reported while it arrives', async (lane) => {
  const [a, b] = [await Node.start('a', { listen: null }), await Node.start('b')];
  const { address, pairs } = await proxy(
    () => b.port,
    () => 'pass',
  );
  a.group.dial(address);
  await until('a bond', () => a.peers.length > 0 && b.peers.length > 0);
  a.group.bonds[0]?.send(lane, new Uint8Array(1));
  await until('the lane is open', () => b.messages.length === 1);

  const [near, far] = pairs.at(-1) as [Socket, Socket];
  near.unpipe(far);
  const trickle = setInterval(() => far.write(near.read(4000) ?? ''), 5);
  onTestFinished(() => clearInterval(trickle));
  a.group.bonds[0]?.send(lane, new Uint8Array(2_000_000));
  await until('two reports', () => b.arrivals.length === 2);
  expect(b.arrivals).toEqual([lane, lane]);
  expect(b.messages).toHaveLength(1);
});

describe('dialling', () => {
  test.each(['256.1.1.1:9001', '1.2.3.4.5:9001', '[:::::]:9001'])(
    'survives %s, which only looks like an address',
    async (address) => {
      const a = await Node.start('a', { listen: null });
      a.group.dial(address);
      await until('it failed', () => a.refusals.length > 0);
      expect(a.refusals[0]).toMatchObject({
        code: 'LINK_LOST',
        detail: expect.stringMatching(/cannot connect to .*: an address must be/),
      });
    },
  );
});

describe('a lane', () => {
  test('carries many small messages where the largest message is small', async () => {
    const limits = { maxMessageBytes: 64 * 1024 };
    const [a, b] = [await Node.start('a', { limits }), await Node.start('b', { limits })];
    await bond(a, b);
    for (let i = 0; i < 300; i++) {
      for (const lane of ['control', 'bulk'] as const) {
        expect(a.group.bonds[0]?.send(lane, new Uint8Array(i % 3 === 0 ? 15_999 : i))).toBe(true);
      }
    }
    await until('all arrived', () => b.messages.length === 600 || b.ended.length > 0);
    expect(b.ended).toEqual([]);
  });

  test('that refused a large message becomes writable again, although it was never half full', async () => {
    const limits = { bulkQueueBytes: 1024 * 1024 };
    const [a, b] = [await Node.start('a', { limits }), await Node.start('b', { limits })];
    await bond(a, b);
    const send = (bytes: number): boolean => a.group.bonds[0]?.send('bulk', new Uint8Array(bytes)) === true;
    expect([send(100_000), send(1_000_000)]).toEqual([true, false]);
    await until('there is room', () => a.writables.includes('bulk'));
    expect(send(1_000_000)).toBe(true);
    await until('both arrived', () => b.messages.length === 2);
  });
});

describe('a bulk connection', () => {
  test.each([
    ['is reset', 'reset'],
    ['gets no answer', 'hold'],
  ] as const)('that %s is reopened, and the bond survives', async (_, how) => {
    const limits = { handshakeMs: 200 };
    const b = await Node.start('b', { limits });
    const relay = await proxy(
      () => b.port,
      (number) => (number === 2 || number === 3 ? how : 'pass'),
    );
    const a = await Node.start('a', { limits });
    a.group.dial(relay.address);
    await until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
    a.group.bonds[0]?.send('bulk', new Uint8Array(10));
    a.group.bonds[0]?.send('control', new Uint8Array(11));
    await until('all arrived', () => b.messages.length === 2);
    expect(b.messages.map(({ lane }) => lane)).toEqual(['control', 'bulk']);
    expect([a.ended, b.ended, relay.count()]).toEqual([[], [], 4]);
  });

  test('does not hide that the control connection is dead', async () => {
    const limits = { pingMs: 100, deadMs: 300 };
    // Only `a` has a timeout. If `b` gave up first, `a` would see a closed bulk connection instead.
    const b = await Node.start('b', { limits: { pingMs: 0 } });
    const relay = await proxy(
      () => b.port,
      () => 'pass',
    );
    const a = await Node.start('a', { limits });
    a.group.dial(relay.address);
    await until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
    const ends = [...a.group.bonds, ...b.group.bonds];
    ends[0]?.send('bulk', new Uint8Array(10));
    await until('bulk works', () => b.messages.length === 1);
    for (const socket of relay.pairs[0] ?? []) socket.unpipe().resume();
    // Keep bulk traffic flowing in both directions for as long as the peer connection stays open.
    const goOn = (): boolean => {
      for (const end of ends) if (end.queued('bulk') === 0) end.send('bulk', new Uint8Array(10));
      return a.ended.length > 0;
    };
    await until('it is known to be dead', goOn);
    expect(a.ended[0]).toMatchObject({
      code: 'LINK_LOST',
      detail: expect.stringMatching(/nothing received for \d+ ms/),
    });
  });
});

describe.each([
  ['without a certificate', {}],
  ['with the option for plain text', { plaintext: true }],
  ['with a certificate', { tls: { ...FIRST, ca: FIRST.cert } }],
])('between nodes %s', (_, options) => {
  test('a reset of a new connection is blamed on neither the port nor TLS', async () => {
    const [a, b] = [await Node.start('a', options), await Node.start('b', options)];
    const relay = await proxy(
      () => b.port,
      (number) => (number === 1 ? 'reset' : 'pass'),
    );
    a.group.dial(relay.address);
    await until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
    expect([a.codes(), b.codes()]).toEqual(['tls' in options ? ['LINK_LOST'] : [], []]);
  });

  test.each(['resetAndDestroy', 'end'] as const)(
    'a connection that calls %s early is no refusal',
    async (end) => {
      const a = await Node.start('a', options);
      const socket = connect(a.port, '127.0.0.1').resume();
      // These are the first bytes of a handshake of either kind.
      await new Promise((resolve) => socket.write('plaintext' in options ? 'GET /sm' : '\x16\x03', resolve));
      await bond(await Node.start('b', options), a);
      await once(socket[end](), 'close');
      await bond(await Node.start('c', options), a);
      expect(a.refusals).toEqual([]);
    },
  );
});

describe('an unauthenticated client', () => {
  test('cannot crash a node by resetting a TLS connection at any step', async () => {
    const tls = { ...FIRST, ca: FIRST.cert };
    const a = await Node.start('a', { tls });
    const relay = await breakable(() => a.port);
    onTestFinished(() => relay.close());
    for (const path of ['/chat', '/smalti/1/control', '/smalti/1/bulk']) {
      const port = Number(relay.address.split(':')[1]);
      let answered = false;
      const socket = connectTls({ port, host: '127.0.0.1', ca: FIRST.cert }, () => {
        socket.write(
          `GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
            'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n',
        );
      });
      let closed = false;
      socket.on('error', () => {});
      socket.once('data', () => {
        answered = true;
        socket.write('x'.repeat(1000));
        relay.breakAll();
      });
      socket.once('close', () => {
        closed = true;
        wakeWaiters();
      });
      await until('it is gone', () => closed);
      expect(answered).toBe(true);
    }
    await bond(await Node.start('b', { tls }), a);
  });

  test('cannot delay the shutdown of a node', async () => {
    const a = await Node.start('a', { limits: { closeMs: 300 } });
    const deaf = await new Stranger(a).open();
    deaf.ws.pause();
    const closing = a.transport.close();
    const late = new RawStranger(a);
    let refused = '';
    late.socket.once('error', (error: NodeJS.ErrnoException) => {
      refused = error.code ?? '';
    });
    await until('it is turned away', () => late.closed);
    expect(refused).toBe('ECONNREFUSED');
    await closing;
  });

  test('is counted once for each connection, though it uses one port towards two addresses', () => {
    const reported: string[] = [];
    const limits = { ...DEFAULT_WS_LIMITS, maxStrangersPerAddress: 2 };
    const admission = new Admission(nodeClock, limits, (code) => reported.push(code));
    const come = (localAddress: string): Socket => {
      const ends = { remoteAddress: '10.0.0.9', remotePort: 5000, localAddress, localPort: 9001 };
      return Object.assign(new EventEmitter(), ends, { destroy: () => {} }) as unknown as Socket;
    };
    for (let i = 0; i < 5; i++) {
      const both = [come('10.0.0.1'), come('10.0.0.2')];
      expect(both.map((socket) => admission.admit(socket))).toEqual([true, true]);
      for (const socket of both) socket.emit('close');
    }
    expect(admission.size).toBe(0);
    const reset = Object.assign(new EventEmitter(), { destroy: () => {} }) as unknown as Socket;
    expect(admission.admit(reset)).toBe(false);
    expect([admission.size, reported]).toEqual([0, []]);
  });
});

describe('a link over TLS', () => {
  test('gets a binding that matches nothing, and not an empty one, if its socket is already destroyed', async () => {
    const server = createTlsServer(FIRST);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const { port } = server.address() as { port: number };
    const client = connectTls({ port, host: '127.0.0.1', ca: FIRST.cert });
    client.on('error', () => {});
    onTestFinished(() => void client.destroy());
    const socket = await new Promise<TLSSocket>((resolve) => server.once('secureConnection', resolve));
    const before = incomingBinding(socket, {}, FIRST.cert);
    expect(incomingBinding(socket, {}, FIRST.cert)).toEqual(before);
    socket.destroy();
    const [first, second] = [
      incomingBinding(socket, {}, FIRST.cert),
      incomingBinding(socket, {}, FIRST.cert),
    ];
    expect(first).toHaveLength(32);
    expect(first).not.toEqual(second);
  });
});
