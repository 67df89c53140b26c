import { createPrivateKey, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { FIRST } from '@smalti/config/certificates';
import { type HandshakeMessage, type HandshakeResult, Opener } from '@smalti/core/transport';
import { nodeHasher, nodePlatform } from '@smalti/platform-node';
import { describe, expect, test } from 'vitest';
import { type WebSocket, WebSocketServer } from 'ws';
import { outgoingBinding } from '../src/connection.ts';
import { selfSignedCertificate } from '../src/self-signed-certificate.ts';
import { encodeTicket, ticketId, ticketProof } from '../src/ticket.ts';
import { bond, credentials, Node, until } from './node.ts';
import { Relay, type Treatment } from './relay.ts';
import { Stranger } from './stranger.ts';

type Options = Parameters<typeof Node.start>[1];

const SECRET = 'a stored value';
const CERTIFICATE = { tls: { ...FIRST, verify: false } };

/** Starts two nodes, and lets `a` dial `b` through a relay. */
async function dialThrough(treatment: Treatment, ofA: Options = {}, ofB: Options = {}) {
  const [a, b] = [await Node.start('a', ofA), await Node.start('b', ofB)];
  const relay = await Relay.open(b, treatment);
  a.group.dial(relay.address);
  return { a, b, relay };
}

function untilBonded(a: Node, b: Node): Promise<void> {
  return until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
}

/** Sends the secret on both lanes, in both directions. */
async function exchange(a: Node, b: Node): Promise<void> {
  await untilBonded(a, b);
  for (const { group } of [a, b]) {
    for (const lane of ['control', 'bulk'] as const)
      await until('it is sent', () => group.bonds[0]?.send(lane, Buffer.from(SECRET)) === true);
  }
  await until('all arrived', () => a.messages.length === 2 && b.messages.length === 2);
}

/** Returns a treatment that accepts a WebSocket in the node's place. */
function impersonate(onTicket: (ws: WebSocket, ticket: Buffer) => void): Treatment {
  return {
    serve(socket, record) {
      const server = createServer();
      new WebSocketServer({ server }).on('connection', (ws, { url = '' }) => {
        record(Buffer.from(url));
        ws.on('error', () => {}).on('message', record);
        ws.once('message', (ticket: Buffer) => onTicket(ws, ticket));
      });
      server.emit('connection', socket);
    },
  };
}

describe('a link', () => {
  test.each<[string, Options, Options]>([
    ['by default', {}, {}],
    ['if the dialler has a certificate', CERTIFICATE, {}],
    ['if the acceptor has a certificate', {}, CERTIFICATE],
    ['if only the acceptor allows plain text', {}, { plaintext: true }],
    [
      'if the dialler prefers plain text, but the acceptor has a certificate',
      { plaintext: true },
      CERTIFICATE,
    ],
  ])('is encrypted on both lanes %s', async (_, ofA, ofB) => {
    const { a, b, relay } = await dialThrough('pass', ofA, ofB);
    await exchange(a, b);
    expect(relay.seen.includes(SECRET)).toBe(false);
    expect(relay.connections.slice(-2)).toEqual(['tls', 'tls']);
    expect(a.refusals).toEqual([]);
  });

  test.each<[string, Options, Options, string[]]>([
    ['the dialler allows it', { plaintext: true }, {}, ['plain', 'plain']],
    ['the acceptor allows it', {}, { plaintext: true }, ['tls', 'plain', 'plain']],
  ])('passes a proxy for plain text if %s', async (_, ofA, ofB, connections) => {
    const { a, b, relay } = await dialThrough('block TLS', ofA, ofB);
    await exchange(a, b);
    expect(relay.seen.split(SECRET)).toHaveLength(5);
    expect(relay.connections).toEqual(connections);
    expect([a.refusals, b.refusals]).toEqual([[], []]);
  });

  test('is encrypted once its peer no longer asks for plain text', async () => {
    const { a, b, relay } = await dialThrough('block TLS', {}, { plaintext: true });
    await untilBonded(a, b);
    const upgraded = await Node.start('b', { boot: 2 });
    Object.assign(relay, { target: upgraded.port, treatment: 'pass' });
    await b.transport.close();
    await until('a new bond', () => upgraded.peers.length === 1);
    await exchange(a, upgraded);
    expect(relay.seen.includes(SECRET)).toBe(false);
    expect(a.codes()).not.toContain('VERSION_MISMATCH');
  });

  test('that is encrypted accepts no bulk lane in plain text, even with a valid ticket', async () => {
    const b = await Node.start('b');
    const member = new Stranger(b, 'control', 'wss');
    const [[{ socket }]] = await Promise.all([once(member.ws, 'upgrade'), member.open()]);
    const opener = new Opener({
      ...nodePlatform(),
      credentials: credentials('a', ''),
      binding: outgoingBinding(socket, {}),
      approach: () => new Uint8Array(16),
    });
    member.sendHandshake(1, opener.start());
    member.sendHandshake(1, opener.receive(await member.awaitHandshake(1)).reply as HandshakeMessage);
    const { secret } = opener.receive(await member.awaitHandshake(2)).proven as HandshakeResult;

    const bulk = await new Stranger(b, 'bulk', 'ws').open();
    const proof = ticketProof(nodeHasher, secret, new Uint8Array(0));
    bulk.ws.send(encodeTicket({ id: ticketId(nodeHasher, secret), proof }));
    await bulk.closed();
    expect([b.codes(), b.peers]).toEqual([['BAD_PROOF'], ['a']]);
  });

  test('counts once as unauthenticated, and no longer when it is authenticated', async () => {
    const b = await Node.start('b', { limits: { maxStrangersPerAddress: 1 } });
    for (const name of ['a', 'c', 'd']) await bond(await Node.start(name), b);
    expect([b.peers, b.refusals]).toEqual([['a', 'c', 'd'], []]);
  });
});

describe('a relay', () => {
  test.each(['block TLS', 'reset TLS'] as const)('cannot force plain text: %s', async (treatment) => {
    const { a, b } = await dialThrough(treatment);
    await until('both refuse', () => a.refusals.length > 0 && b.refusals.length > 0);
    for (const node of [a, b]) {
      expect(node.refusals[0]).toMatchObject({
        code: 'VERSION_MISMATCH',
        detail: expect.stringMatching(/is not encrypted.*--plaintext-peers on all nodes/),
      });
      expect(node.peers).toEqual([]);
    }
  });

  test('cannot make a node with a certificate fall back, even for a peer that allows it', async () => {
    const { a, relay } = await dialThrough('block TLS', CERTIFICATE, { plaintext: true });
    await until('two dials failed', () => a.refusals.length === 2);
    expect(relay.connections).not.toContain('plain');
  });

  test.each(['decrypt', 'strip'] as const)('cannot terminate the control lane: %s', async (treatment) => {
    const { a, b } = await dialThrough(treatment, {}, { plaintext: treatment === 'decrypt' });
    await until('both refuse', () => a.refusals.length > 0 && b.refusals.length > 0);
    expect([a.codes()[0], b.codes()[0], a.peers, b.peers]).toEqual(['BAD_PROOF', 'BAD_PROOF', [], []]);
    if (treatment === 'decrypt') expect(a.refusals[0]?.detail).toMatch(/--plaintext-peers/);
  });

  test('cannot choose the binding to the certificate, although it has the private key', async () => {
    const { a, b, relay } = await dialThrough('decrypt', {}, CERTIFICATE);
    relay.certificate = FIRST;
    relay.edit = (text) => text.replace('Upgrade: websocket\r\n', '$&smalti-no-exporter: 1\r\n');
    await until('it is refused', () => a.refusals.length > 0);
    expect([a.codes()[0], b.peers]).toEqual(['BAD_PROOF', []]);
  });

  test('that answers TLS itself is named as a possible cause', async () => {
    const notFound: Treatment = { serve: (socket) => socket.end('HTTP/1.1 404 Not Found\r\n\r\n') };
    const { a, b } = await dialThrough(notFound);
    await b.transport.close();
    await until('it failed', () => a.refusals.length > 0);
    expect(a.refusals[0]?.detail).toMatch(/HTTP status 404.*--plaintext-peers/);
  });

  test.each<[string, Treatment, string]>([
    ['decrypts it', 'decrypt', 'LINK_LOST'],
    ['forwards it as plain text', 'strip', 'LINK_LOST'],
    ['stays silent', impersonate(() => {}), 'HANDSHAKE_TIMEOUT'],
    ['sends a frame', impersonate((ws) => ws.send(Buffer.of(0, 1, 1, 42))), 'BAD_PROOF'],
    [
      'reflects the proof',
      impersonate((ws, ticket) => ws.send(Buffer.concat([Buffer.of(5), ticket.subarray(-32)]))),
      'BAD_PROOF',
    ],
    ['sends too much', impersonate((ws) => ws.send(Buffer.alloc(100_000), { fin: false })), 'BAD_PROOF'],
  ])('gets nothing of the bulk lane if it terminates TLS and %s', async (_, treatment, code) => {
    const limits = code === 'HANDSHAKE_TIMEOUT' ? { handshakeMs: 500 } : {};
    const { a, b, relay } = await dialThrough('pass', { limits });
    await untilBonded(a, b);
    relay.treatment = treatment;
    a.group.bonds[0]?.send('bulk', Buffer.from(SECRET));
    await until('the link has ended', () => a.ended.length > 0);
    expect(a.ended[0]).toMatchObject({ code, detail: expect.stringContaining('the bulk connection') });
    expect(relay.seen.includes('/smalti/1/bulk')).toBe(true);
    expect(relay.seen.includes(SECRET)).toBe(false);
    expect([a.messages, b.messages]).toEqual([[], []]);
  });

  test('cannot force plain text on the bulk lane alone', async () => {
    const { a, b, relay } = await dialThrough('pass');
    await untilBonded(a, b);
    relay.treatment = 'block TLS';
    a.group.bonds[0]?.send('bulk', Buffer.from(SECRET));
    await until('three attempts', () => relay.connections.length >= 4);
    relay.treatment = 'pass';
    await until('it arrived', () => b.messages.length === 1);
    expect(relay.connections).not.toContain('plain');
  });
});

test.each([
  [{ plaintext: true, tls: FIRST }, /plaintext: true cannot be combined with tls/],
  [{ plaintext: 'false' }, /plaintext must be true or false, but got "false"/],
  [{ followTls: false }, /followTls: false is refused.*plaintext: true/],
])('contradictory options are refused: %#', async (options, message) => {
  await expect(Node.start('a', options as Options)).rejects.toMatchObject({
    code: 'BAD_OPTION',
    message: expect.stringMatching(message),
  });
});

test('a certificate made in memory is well-formed, never expires, and has a new key', () => {
  const made = Array.from({ length: 50 }, selfSignedCertificate);
  for (const { cert, key } of made) {
    const certificate = new X509Certificate(cert);
    expect(certificate.verify(certificate.publicKey)).toBe(true);
    expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect([certificate.subject, certificate.validTo]).toEqual(['CN=smalti', 'Dec 31 23:59:59 9999 GMT']);
  }
  expect(new Set(made.map(({ key }) => key)).size).toBe(50);
});
