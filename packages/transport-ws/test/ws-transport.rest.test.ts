import { type AddressInfo, createServer, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { FIRST, SECOND } from '@smalti/config/certificates';
import { describe, expect, onTestFinished, test } from 'vitest';
import { breakable } from './breakable.ts';
import { bond, Node, until, wakeWaiters } from './node.ts';
import { Stranger } from './stranger.ts';

/** Opens a proxy that can silently stop forwarding in both directions, like a pulled cable. */
async function openCuttableProxy(target: () => number): Promise<{ address: string; cut(): void }> {
  const pairs: [Socket, Socket][] = [];
  const { connect } = await import('node:net');
  const server = createServer((near) => {
    const far = connect(target(), '127.0.0.1');
    for (const socket of [near, far]) socket.on('error', () => socket.destroy());
    near.pipe(far).pipe(near);
    pairs.push([near, far]);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    for (const socket of pairs.flat()) socket.destroy();
    server.close();
  });
  return {
    address: `127.0.0.1:${(server.address() as { port: number }).port}`,
    cut() {
      for (const [near, far] of pairs.splice(0)) {
        near.unpipe(far);
        far.unpipe(near);
        near.resume();
        far.resume();
      }
    },
  };
}

describe('a WebSocket transport', () => {
  test('explains a port in use and an invalid address', async () => {
    const a = await Node.start('a');
    await expect(Node.start('b', { listen: a.address })).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: expect.stringContaining(a.address),
    });
    await expect(Node.start('b', { listen: 'nonsense' })).rejects.toMatchObject({ code: 'BAD_OPTION' });
    await expect(Node.start('b', { listen: '203.0.113.9:0' })).rejects.toMatchObject({
      code: 'BAD_OPTION',
      retryable: true,
    });
  });

  test('discovers its reachable address if it listens on all addresses', async () => {
    const a = await Node.start('a', { listen: '0.0.0.0:0', advertise: '0.0.0.0:9001' });
    expect(a.address).toBe('');
    const b = await Node.start('b');
    a.group.dial(b.address);
    await until('a bond', () => a.peers.length === 1);
    expect(a.address).toBe('127.0.0.1:9001');
  });

  test('has no bonds while it is cut off', async () => {
    const [a, b] = [await Node.start('a'), await Node.start('b')];
    a.group.dial(b.address);
    await until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
    a.transport.cutOff(true);
    await until('both know', () => a.peers.length === 0 && b.peers.length === 0);
    b.group.dial(a.address);
    await until('b has tried', () => b.refusals.length > 0);
    expect(a.peers).toEqual([]);
    a.transport.cutOff(false);
    await until('they meet again', () => a.peers.length === 1 && b.peers.length === 1);
  });

  test('reports what is wrong with an address that cannot be dialled', async () => {
    const a = await Node.start('a', { listen: null });
    expect(a.address).toBe('');
    const free = await Node.start('free');
    await free.transport.close();
    for (const address of ['nonsense', '127.0.0.1:0', free.address, 'no-such-host.invalid:1'])
      a.group.dial(address);
    await until('all failed', () => new Set(a.refusals.map(({ address }) => address)).size === 4);
    for (const { code, detail } of a.refusals) {
      expect(code).toBe('LINK_LOST');
      expect(detail).toMatch(/: /);
    }
  });

  test('bonds over TLS, bulk lane too, and refuses plain connections', async () => {
    const tls = { ...FIRST, ca: FIRST.cert };
    const a = await Node.start('a', { tls });
    const b = await Node.start('b', { tls });
    await bond(a, b);
    a.group.bonds[0]?.send('bulk', new Uint8Array(100_000).fill(5));
    await until('it arrived', () => b.messages.length === 1);
    expect(b.messages[0]).toMatchObject({ lane: 'bulk', bytes: { length: 100_000 } });
    const plain = new Stranger(a);
    await plain.closed();
    expect(plain.closeCode).toBe(1006);
    const trustsNoIssuer = await Node.start('c', { tls: FIRST });
    trustsNoIssuer.group.dial(a.address);
    await until('it refused', () => trustsNoIssuer.codes().includes('BAD_HANDSHAKE'));
    expect(trustsNoIssuer.refusals[0]?.detail).toMatch(/TLS/);
    expect(a.peers).toEqual(['b']);
  });

  test('uses a renewed certificate, and keeps its existing bonds', async () => {
    const tls = { ...FIRST, ca: FIRST.cert + SECOND.cert };
    const [a, b] = [await Node.start('a', { tls }), await Node.start('b', { tls })];
    await bond(a, b);
    const shown = async (): Promise<string> => {
      const socket = connectTls({ port: a.port, host: '127.0.0.1', rejectUnauthorized: false });
      await new Promise((resolve) => socket.once('secureConnect', resolve));
      const { subject } = socket.getPeerCertificate();
      socket.destroy();
      return String(subject.CN);
    };
    expect(await shown()).toBe('smalti test');
    const odd = [
      [{ cert: SECOND.cert, key: FIRST.key }, /key values mismatch/],
      [{ cert: SECOND.cert.slice(0, 300), key: SECOND.key }, /certificate or its key is invalid/],
      [{ cert: SECOND.cert, key: '' }, /certificate or its key is invalid/],
    ] as const;
    for (const [pair, rule] of odd) {
      expect(() => a.transport.renewCertificate(pair)).toThrow(rule);
    }
    expect(await shown()).toBe('smalti test');
    a.transport.renewCertificate(SECOND);
    expect(await shown()).toBe('smalti test 2');
    expect([a.ended, b.ended]).toEqual([[], []]);
    const c = await Node.start('c', { tls });
    await bond(c, a);
    const plain = await Node.start('plain');
    expect(() => plain.transport.renewCertificate(SECOND)).toThrow(/without tls/);
  });

  test('needs no trusted certificate if the group key is enough', async () => {
    const a = await Node.start('a', { tls: FIRST });
    const b = await Node.start('b', { tls: { ...SECOND, verify: false } });
    await bond(b, a);
  });

  test('reaches peers with and without a certificate', async () => {
    const a = await Node.start('a', { tls: FIRST });
    const b = await Node.start('b');
    const follower = await Node.start('c');
    follower.group.dial(a.address);
    follower.group.dial(b.address);
    await until('both bonds', () => follower.peers.length === 2 && a.peers.length === 1);
    follower.group.bonds.find(({ peer }) => peer.id === 'a')?.send('bulk', new Uint8Array(100_000));
    await until('bulk came', () => a.messages.length === 1);
    expect(follower.refusals).toEqual([]);
  });

  test.each([
    ['HTTP/1.1 404 Not Found\r\n\r\n', {}, 'HTTP status 404'],
    ['-ERR unknown command\r\n', {}, 'Redis protocol'],
    ['-ERR unknown command\r\n', { tls: FIRST }, 'does not speak it'],
  ])('points to the peer port if a port responds with %j', async (reply, options, cause) => {
    const server = createServer((socket) =>
      socket.on('error', () => {}).once('data', () => socket.end(reply)),
    );
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const node = await Node.start('a', options);
    node.group.dial(`127.0.0.1:${(server.address() as AddressInfo).port}`);
    await until('a refusal', () => node.refusals.length > 0);
    expect(node.refusals[0]?.detail).toMatch(new RegExp(`${cause}.*peer port`));
  });

  test('reconnects to a node that gains or loses its certificate at a restart', async () => {
    const proxy = await breakable(() => port);
    onTestFinished(() => proxy.close());
    const follower = await Node.start('c');
    let a = await Node.start('a');
    let { port } = a;
    follower.group.dial(proxy.address);
    for (const [boot, options] of [{ tls: FIRST }, {}, { tls: SECOND }].entries()) {
      await until('a bond', () => follower.peers.length === 1 && a.peers.length === 1);
      const next = await Node.start('a', { ...options, boot: boot + 2 });
      port = next.port;
      await a.transport.close();
      a = next;
    }
    await until('a last bond', () => follower.peers.length === 1 && a.peers.length === 1);
  });

  test('detects a silently dead link, and reconnects', async () => {
    const limits = { pingMs: 100, deadMs: 300 };
    const b = await Node.start('b', { limits });
    const proxy = await openCuttableProxy(() => b.port);
    const a = await Node.start('a', { limits });
    a.group.dial(proxy.address);
    await until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
    proxy.cut();
    await until('both know', () => a.ended.length === 1 && b.ended.length === 1);
    expect(a.ended[0]).toMatchObject({
      code: 'LINK_LOST',
      detail: expect.stringMatching(/nothing received for \d+ ms/),
    });
    await until('another bond', () => a.peers.length === 1 && b.peers.length === 1);
  });

  test('keeps an idle link alive', async () => {
    const limits = { pingMs: 40, deadMs: 120 };
    const [a, b] = [await Node.start('a', { limits }), await Node.start('b', { limits })];
    await bond(a, b);
    const quiet = performance.now();
    setTimeout(wakeWaiters, 600);
    await until('some time has passed', () => performance.now() - quiet > 550);
    expect([a.ended, b.ended]).toEqual([[], []]);
  });

  test('accepts a restarted process as soon as the old one is known to be gone', async () => {
    const limits = { probeMs: 200 };
    const a = await Node.start('a', { limits });
    const proxy = await openCuttableProxy(() => a.port);
    const old = await Node.start('b');
    old.group.dial(proxy.address);
    await until('a bond', () => a.peers.length === 1);
    // The old process disappears without closing its connection, as in a power loss.
    proxy.cut();
    const fresh = await Node.start('b', { boot: 2 });
    fresh.group.dial(a.address);
    await until('the new process is bonded', () => fresh.peers.length === 1);
    expect(fresh.codes()).toContain('ALREADY_BONDED');
    expect(a.group.bonds.map(({ peer }) => peer.boot)).toEqual(['0000000000000002']);
  });

  test.each([['plain'], ['tls'], ['default']])(
    'carries frames of any length on both lanes, in order: %s',
    async (security) => {
      // Use lengths around the batching threshold, and around the points where the length encoding changes.
      const lengths = [
        0, 1, 125, 126, 16_000, 16_382, 16_383, 16_384, 16_385, 65_532, 65_533, 65_534, 65_535,
      ];
      lengths.push(65_536, 65_537, 200_000, 3, 70_000, 0);
      const options =
        security === 'tls' ? { tls: { ...FIRST, ca: FIRST.cert } } : { plaintext: security === 'plain' };
      const [a, b] = [await Node.start('a', options), await Node.start('b', options)];
      await bond(a, b);
      const bytes = lengths.map((length, i) => new Uint8Array(length).map((_, at) => (at + i) % 251));
      for (const { group } of [a, b]) {
        for (const lane of ['control', 'bulk'] as const) {
          for (const frame of bytes) {
            await until('there is room', () => group.bonds[0]?.send(lane, frame) === true);
          }
        }
      }
      for (const node of [a, b]) {
        await until('all came', () => node.messages.length === 2 * bytes.length);
        for (const lane of ['control', 'bulk']) {
          const came = node.messages.filter((each) => each.lane === lane);
          expect(
            came.map((each) => Buffer.compare(each.bytes, bytes[came.indexOf(each)] as Uint8Array)),
          ).toEqual(bytes.map(() => 0));
        }
        expect(node.ended).toEqual([]);
      }
    },
  );

  test('closes the link to a member that exceeds the size limit, and reports why', async () => {
    const a = await Node.start('a');
    const b = await Node.start('b', { limits: { maxMessageBytes: 64 * 1024 } });
    await bond(a, b);
    a.group.bonds[0]?.send('control', new Uint8Array(200_000));
    await until('b knows', () => b.ended.length === 1);
    expect(b.ended[0]).toMatchObject({
      code: 'FRAME_TOO_LARGE',
      detail: expect.stringMatching(/maxMessageBytes/),
    });
    await until('a knows', () => a.ended.length === 1);
  });

  test('ends the bond when its connections are lost, and bulk messages work again on the next bond', async () => {
    const b = await Node.start('b');
    const proxy = await breakable(() => b.port);
    onTestFinished(() => proxy.close());
    const a = await Node.start('a');
    a.group.dial(proxy.address);
    await until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
    a.group.bonds[0]?.send('bulk', new Uint8Array(10));
    await until('bulk works', () => b.messages.length === 1);
    proxy.breakAll();
    await until('both know', () => a.ended.length === 1 && b.ended.length === 1);
    await until('another bond', () => a.peers.length === 1 && b.peers.length === 1);
    a.group.bonds[0]?.send('bulk', new Uint8Array(10));
    await until('bulk works again', () => b.messages.length === 2);
  });

  test('lets the side that was dialled send bulk first', async () => {
    const [a, b] = [await Node.start('a'), await Node.start('b')];
    await bond(a, b);
    const send = (): boolean => b.group.bonds[0]?.send('bulk', new Uint8Array(1000)) === true;
    await until('b may send', send);
    await until('it arrived', () => a.messages.length === 1);
    expect(a.messages[0]?.lane).toBe('bulk');
  });

  test('flushes sent messages before it closes', async () => {
    const [a, b] = [await Node.start('a'), await Node.start('b')];
    await bond(a, b);
    for (let i = 0; i < 100; i++) a.group.bonds[0]?.send('control', new Uint8Array(10_000));
    await a.transport.close();
    await until('b knows', () => b.ended.length === 1);
    expect(b.messages).toHaveLength(100);
    expect(b.ended[0]?.code).toBe('DEPARTED');
  });
});
