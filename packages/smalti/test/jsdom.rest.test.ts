// @vitest-environment jsdom
/** Under jsdom, the global `Uint8Array` is the window's, whereas the APIs of Node.js return their own. */
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { silentLogger as logger } from '@smalti/core';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  bytesCodec,
  type Collections,
  cborCodec,
  connectService,
  connectSmalti,
  defineService,
  issueTicket,
  mapOf,
  openSmalti,
} from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';
import { logReplay, snapshotSync } from '../src/toolkit.ts';

const password = 'the-password-of-these-tests';
const secret = '6f1c0b7e94d2a85337e0c4b9a1f86d52';
const served = { inMemory: true, http: '127.0.0.1:0', logger } as const;
/** The lengths lie on both sides of the sizes from which libraries use `Buffer` and `TextEncoder`. */
const TEXTS = ['ü', 'ü'.repeat(100), 'ü'.repeat(10_000)];
const BYTES = [Buffer.from('a Buffer'), new TextEncoder().encode('from Node.js'), Uint8Array.of(1, 2)];

const files = defineService({
  name: 'example.com/files',
  state: { files: mapOf<Uint8Array>() },
  commands: {
    put({ files }, bytes: Uint8Array, { schedule }) {
      files.set('file', bytes);
      schedule('again', 600_000, 'put', bytes);
      return bytes;
    },
  },
  queries: { get: ({ files }) => files.get('file') },
});

async function expectValuesBack(smalti: Collections): Promise<void> {
  const cell = smalti.cell('cbor', { codec: cborCodec() });
  for (const text of TEXTS) {
    const value = { text, at: new Date(1_000), tags: new Set([1n]) };
    await cell.set(value);
    expect(await cell.get()).toEqual(value);
  }
  const map = smalti.map('bytes', { codec: bytesCodec });
  for (const bytes of BYTES) {
    await Promise.all([cell.set(bytes), map.set(bytes, bytes)]);
    for (const read of [await cell.get(), await map.get(bytes)])
      expect(Array.from(read as Uint8Array)).toEqual([...bytes]);
  }
}

it('the environment has two realms', () => {
  expect(BYTES.map((bytes) => bytes instanceof Uint8Array)).toEqual([false, false, true]);
});

describe('CBOR values and bytes', () => {
  it('pass the codec itself', () => {
    const codec = cborCodec();
    expect(codec.decode(Buffer.from(codec.encode(TEXTS)))).toEqual(TEXTS);
  });

  it('come back from a member, through a client, and over HTTP', async () => {
    await using member = await openSmalti(served);
    await using client = await connectSmalti(member.servers.http as string, { logger });
    for (const side of [member, client]) await expectValuesBack(side);
    const url = `http://${member.servers.http}/kv/text`;
    await fetch(url, { method: 'PUT', body: 'ü' });
    expect(await (await fetch(url)).text()).toBe('ü');
  });

  it('come back from a test cluster, also after a restart', async () => {
    await using cluster = await testCluster();
    cluster.crash('n3');
    await expectValuesBack(await cluster.connect());
    await cluster.restart('n3');
    await expectValuesBack(cluster.node('n3'));
  });

  it.each([
    ['logReplay', logReplay],
    ['snapshotSync', snapshotSync],
  ] as const)('reach a member that joins with %s, and its disk', async (_, strategy) => {
    const home = mkdtempSync(join(tmpdir(), 'smalti-jsdom-'));
    onTestFinished(() => rmSync(home, { recursive: true }));
    const [a, b] = (await freeAddresses(2)) as [string, string];
    const options = () => ({ key: secret, plugins: { sync: [strategy()] }, logger });
    await using first = await openSmalti({ ...options(), data: join(home, 'a'), listen: a });
    await expectValuesBack(first);
    for (const _start of ['joins', 'restarts']) {
      await using second = await openSmalti({ ...options(), data: join(home, 'b'), listen: b, join: [a] });
      await expectValuesBack(second);
    }
  });
});

describe("a service's bytes", () => {
  it('come back from a test service', async () => {
    const service = testService(files);
    for (const bytes of BYTES) expect([...(await service.commands.put(bytes))]).toEqual([...bytes]);
  });

  it('come back through a client, and as base64 over HTTP', async () => {
    await using member = await openSmalti({ ...served, machine: files });
    await using client = await connectService<typeof files>(member.servers.http as string, { logger });
    for (const bytes of BYTES) {
      expect([...(await client.commands.put(bytes))]).toEqual([...bytes]);
      const response = await fetch(`http://${member.servers.http}/queries/get`, { method: 'POST' });
      expect(await response.text()).toContain(Buffer.from(bytes).toString('base64'));
    }
  });
});

const pair = generateKeyPairSync('ed25519', {
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});

it.each([
  ['a secret', secret, secret],
  ['a secret in a Buffer', Buffer.from(secret), secret],
  ['a private key', pair.privateKey, pair.publicKey],
])('a ticket that is signed with %s admits its holder', async (_, key, ticketKey) => {
  await using member = await openSmalti({ ...served, password, ticketKey });
  await member.cell('price').set(5);
  const ticket = await issueTicket({ key, subject: 'ada', grants: { read: ['price'] } });
  await using client = await connectSmalti(member.servers.http as string, { ticket, logger });
  expect(await client.cell('price').get()).toBe(5);
});
