import { on, once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import {
  decodeNodeFrame,
  encodeClientFrame,
  encodePlain,
  FRAME_BYTES,
  PROTOCOL_VERSION,
} from '@smalti/client/internal';
import { silentLogger } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { ClientEndpoint } from '../../src/client/client-endpoint.ts';
import { processClock } from '../../src/shares/process-clock.ts';
import { replyBudgetOf, STALL_CHECKS } from '../../src/shares/reply-budget.ts';
import { type RequestAccount, RequestBudget } from '../../src/shares/request-budget.ts';
import { Shares } from '../../src/shares/shares.ts';
import { member, PASSWORD, set, testEndpoint, useMember } from './test-endpoint.ts';

useMember();
afterEach(() => vi.restoreAllMocks());

const KIB = 1024;

async function serve(maxCommandBytes = 1024 * KIB, maxClientBytes?: number) {
  const budget = new RequestBudget(
    { maxClientBytes, maxValueBytes: maxCommandBytes },
    processClock,
    silentLogger,
  );
  const { access, group } = testEndpoint();
  const endpoint = new ClientEndpoint(
    member,
    group,
    access,
    new Shares(processClock),
    budget,
    maxCommandBytes,
    silentLogger,
  );
  const sockets: Socket[] = [];
  const server = createServer().on('upgrade', (request, socket, head) => {
    sockets.push(socket as Socket);
    endpoint.upgrade(request, socket as Socket, head);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    endpoint.close();
    server.close();
  });
  async function connect(credential?: object) {
    const socket = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
    await once(
      socket.on('error', () => {}),
      'open',
    );
    const served = sockets.at(-1) as Socket;
    if (credential !== undefined) {
      const hello = { minVersion: PROTOCOL_VERSION, maxVersion: PROTOCOL_VERSION, ...credential };
      socket.send(encodeClientFrame([{ id: 1, hello }]));
      await once(socket, 'message');
    }
    return {
      socket,
      served,
      /** Sends the beginning of a frame, which the node has to keep. */
      async hold(bytes: number) {
        const end = served.bytesRead + bytes;
        socket.send(new Uint8Array(bytes), { fin: false });
        while (served.bytesRead < end && !served.destroyed) await new Promise(setImmediate);
      },
    };
  }
  return { endpoint, budget, connect };
}

it('admits a client by closing a socket that has shown no credential for a second', async () => {
  const now = vi.spyOn(processClock, 'now').mockReturnValue(0);
  const { endpoint, connect } = await serve();
  const clients = [await connect({ password: PASSWORD }), await connect()];
  expect(endpoint.evictUnserved()).toBe(false);
  now.mockReturnValue(1_000);
  expect([endpoint.evictUnserved(), endpoint.evictUnserved()]).toEqual([true, false]);
  expect(clients.map(({ served }) => served.destroyed)).toEqual([false, true]);
});

it('charges an unfinished frame for the bytes that have arrived, until its socket closes', async () => {
  const { budget, connect } = await serve();
  const client = await connect({ password: PASSWORD });
  await client.hold(100 * KIB);
  expect(budget.usedBytes).toBeCloseTo(100 * KIB, -2);
  client.socket.terminate();
  await vi.waitUntil(() => budget.usedBytes === 0, { interval: 1 });
});

it('pauses a large frame until another has arrived, and keeps both clients', async () => {
  const { connect } = await serve(1024 * KIB, 400 * KIB);
  const [first, second] = [await connect({ password: PASSWORD }), await connect({ password: PASSWORD })];
  const frame = encodeClientFrame([
    { id: 2, read: { query: encodePlain({ op: 'get', key: 'k'.repeat(900 * KIB) }) } },
  ]);
  const answers = [first, second].map(async ({ socket }) => {
    for await (const [bytes] of on(socket, 'message')) if (decodeNodeFrame(bytes).replies.length > 0) return;
  });
  const end = first.served.bytesRead + 800 * KIB;
  first.socket.send(frame.subarray(0, 800 * KIB), { fin: false });
  while (first.served.bytesRead < end) await new Promise(setImmediate);
  second.socket.send(frame);
  while (!second.served.isPaused()) await new Promise(setImmediate);
  // The node shows that it is alive, although it reads no ping.
  await once(second.socket, 'message');
  first.socket.send(frame.subarray(800 * KIB));
  await Promise.all(answers);
  expect([first.served.destroyed, second.served.destroyed]).toEqual([false, false]);
});

it('does not count a client as stalled whose write waits behind replies that it is reading', async () => {
  const { budget, connect } = await serve();
  const open = vi.spyOn(budget, 'open');
  const { socket } = await connect({ password: PASSWORD });
  const account = open.mock.results[0]?.value as RequestAccount;
  await member.calls.execute(set('large', 'l'.repeat(1_000 * KIB)) as KvCommand);
  socket.send(encodeClientFrame([{ id: 2, openSession: true }]));
  await once(socket, 'message');
  socket.pause();
  const read = { query: encodePlain({ op: 'get', key: 'large' }) };
  socket.send(encodeClientFrame(Array.from({ length: 100 }, (_, i) => ({ id: 10 + i, read }))));
  await vi.waitUntil(() => replyBudgetOf(member, silentLogger).usedBytes > 1_000 * KIB, { interval: 1 });
  const command = encodePlain(set('next', 'n'.repeat(40 * KIB)));
  socket.send(encodeClientFrame([{ id: 3, write: { sequence: 1, first: true, command } }]));
  await vi.waitUntil(() => account.isBlocked, { interval: 1 });
  account.idleChecks = STALL_CHECKS - 1;
  socket.resume();
  let bytes = 0;
  for await (const [frame] of on(socket, 'message')) {
    bytes += frame.length;
    if (bytes > 20_000 * KIB) break;
  }
  expect([account.held > 40 * KIB, account.idleChecks]).toEqual([true, 0]);
});

it('takes the largest command in fragments of 128 bytes, and limits the number of fragments', async () => {
  const maxCommandBytes = 4_096 * KIB;
  const { connect } = await serve(maxCommandBytes);
  const { socket } = await connect({ password: PASSWORD });
  const sendFragments = (count: number) => {
    for (let i = 0; i < count; i++) socket.send(Uint8Array.of(0), { fin: false });
    socket.ping();
    return Promise.race(['pong', 'close'].map((event) => once(socket, event).then(() => event)));
  };
  expect(await sendFragments(maxCommandBytes / 128)).toBe('pong');
  expect(await sendFragments((2 * FRAME_BYTES) / 128 + 1)).toBe('close');
});
