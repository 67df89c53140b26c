import { once } from 'node:events';
import { connect, type Server, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { compareBytes } from '@smalti/core';
import { ComplianceError, check } from '../suite/expect.ts';
import { CaseSkipped, skip } from '../suite/skip.ts';
import type { TransportCase } from './case-list.ts';
import type { TransportFixture } from './fixture.ts';
import { dialableHost } from './listeners.ts';
import type { Member } from './member.ts';
import { SplittingProxy } from './splitting-proxy.ts';

const LEAK_GRACE_MS = 200;
/** A server accepts a local connection, and reads its first byte, within this time. */
const READ_GRACE_MS = 100;
const CLOSE_DEADLINE_MS = 10_000;
/** A transport that neither listens nor fails within this time is taken to wait for its address. */
const LISTEN_DEADLINE_MS = 2000;

/** Cases for the ways in which real connections differ from function calls. */
export const socketCases: readonly TransportCase[] = [
  {
    id: 'split-reads',
    title: 'reassembles a header or a payload that is split over several reads',
    async run(fixture) {
      const [a, b] = [await fixture.member('a'), await fixture.member('b')];
      const proxy = new SplittingProxy();
      const address = await proxy.start(fixture.addressOf('b'), fixture.listenersOf('b').open);
      try {
        await catchUncaught(async () => {
          a.dial(address);
          await fixture.until(
            'a bond',
            () => (a.peers.length === 1 && b.peers.length === 1) || a.refusals.length > 0,
          );
          check(a.refusals.length === 0, `the handshake failed: ${a.refusals[0]?.detail}`);
          // Larger pieces also hold the end of one frame together with the start of the next.
          for (const maxPieceBytes of [1, 7, 61]) {
            proxy.maxPieceBytes = maxPieceBytes;
            await exchange(fixture, a, b);
            await exchange(fixture, b, a);
          }
        });
      } catch (error) {
        const bug = 'the transport mishandles a header or payload that is split over several reads';
        throw new ComplianceError(`${bug}: ${error}`, { cause: error });
      } finally {
        proxy.close();
      }
    },
  },
  {
    id: 'advertise',
    title: 'reports the address in advertise as its own, and does not listen on it',
    async run(fixture) {
      // Another node's address has the right form for any transport, and is taken, like that of a proxy.
      const { address: advertise } = await fixture.start('proxy');
      const { address } = await fixture.startAdvertising('a', advertise);
      check(
        address === advertise,
        `the transport ignores advertise: its address is ${address}, but should be ${advertise}`,
      );
    },
  },
  {
    id: 'closes-listener',
    title: 'does not leak its listener when it is closed',
    async run(fixture) {
      await fixture.pair();
      const listeners = fixture.listenersOf('b');
      if (listeners.servers.length === 0) skip('the transport opens no server of node:net in this thread');
      // The harness closes the transports, and also the servers that it has opened itself.
      await fixture.dispose();
      if (listeners.open.length > 0) await fixture.sleep(LEAK_GRACE_MS);
      const leaked = listeners.open.map((server) => JSON.stringify(server.address()));
      check(
        leaked.length === 0,
        `the transport leaks its listener: ${leaked.join(', ')} still listens after close()`,
      );
    },
  },
  {
    id: 'close-does-not-wait',
    title: 'closes without waiting for an idle connection that is no peer',
    async run(fixture) {
      // No timeout may end the idle connections in place of `close`.
      await fixture.pair({ handshakeMs: 6 * CLOSE_DEADLINE_MS, deadMs: 6 * CLOSE_DEADLINE_MS });
      const strangers: Socket[] = [];
      const disconnect = (): void => {
        for (const socket of strangers) socket.destroy();
      };
      // A harness may go on to wait for a server of its own, which is no fault of the transport.
      fixture.onClosed('b', disconnect);
      try {
        for (const server of fixture.listenersOf('b').open) {
          // An HTTP server treats a connection differently once a request has begun.
          for (const text of ['', 'G']) strangers.push(await connectIdle(server, text));
        }
        if (strangers.length > 0) await fixture.sleep(READ_GRACE_MS);
        await fixture.dispose(CLOSE_DEADLINE_MS);
      } finally {
        disconnect();
      }
    },
  },
  {
    id: 'address-in-use',
    title: 'does not take over the address of a running node',
    async run(fixture) {
      const b = await fixture.member('b');
      const listeners = fixture.listenersOf('b');
      if (listeners.servers.length === 0) skip('the transport opens no server of node:net in this thread');
      const address = fixture.addressOf('b');
      const bug = `the transport takes over ${address} from a running node: remove a socket file only if it refuses connections`;
      check((await tryToListen(fixture, address)) !== address, bug);
      const a = await fixture.member('a');
      a.dial(address);
      await fixture.until('a bond', () => b.peers.length === 1 || a.refusals.length > 0);
      check(b.peers.length === 1, `${bug}. A dial failed with: ${a.refusals[0]?.detail}`);
    },
  },
];

/** Opens a connection that sends `text` and then nothing, and that never closes its own side. */
async function connectIdle(server: Server, text: string): Promise<Socket> {
  const place = server.address() ?? skip('a server of the transport has no address');
  const target =
    typeof place === 'string' ? { path: place } : { host: dialableHost(place.address), port: place.port };
  const socket = connect({ ...target, allowHalfOpen: true });
  await once(socket, 'connect');
  socket.on('error', () => {}).write(text);
  return socket;
}

/**
 * Starts another node at an address that is in use. Returns the address that it reports, or null if it fails.
 */
async function tryToListen(fixture: TransportFixture, address: string): Promise<string | null> {
  let reported: string | null = null;
  let isOver = false;
  const starting = async (): Promise<void> => {
    const transport = await fixture.startAt('second', address);
    reported = transport.address;
    // The address has become free, because the case has ended.
    if (isOver) await transport.close();
  };
  const waited = delay(LISTEN_DEADLINE_MS, undefined, { ref: false });
  try {
    await catchUncaught(() => Promise.race([starting(), waited]));
  } catch (error) {
    // Any other error is a refusal, even an uncaught one, which would end the second process.
    if (error instanceof CaseSkipped) throw error;
  } finally {
    isOver = true;
  }
  return reported;
}

/** Sends messages of many lengths on each lane, and checks that they arrive unchanged. */
async function exchange(fixture: TransportFixture, from: Member, to: Member): Promise<void> {
  const lengths = [...Array.from({ length: 24 }, (_, i) => i + 1), 300];
  const messages = lengths.map((length) => Uint8Array.from({ length }, (_, i) => length + i));
  for (const lane of ['control', 'bulk'] as const) {
    for (const bytes of messages) check(from.send(to.name, lane, bytes), 'the lane should have space');
    await fixture.until(
      'all arrived',
      () => to.received.length >= messages.length || to.closedBonds.length > 0,
    );
    check(to.closedBonds.length === 0, `the bond ended: ${to.closedBonds[0]?.reason.detail}`);
    for (const [i, got] of to.received.splice(0).entries()) {
      const sent = messages[i];
      check(
        sent !== undefined && got.lane === lane && compareBytes(got.bytes, sent) === 0,
        `message ${i} is damaged`,
      );
    }
  }
}

/**
 * Rejects if an exception goes uncaught during `work`. A parser that reads beyond its buffer throws in a
 * socket's listener.
 */
async function catchUncaught(work: () => Promise<void>): Promise<void> {
  if (process.hasUncaughtExceptionCaptureCallback()) return await work();
  const uncaught = new Promise<never>((_, reject) => process.setUncaughtExceptionCaptureCallback(reject));
  try {
    await Promise.race([uncaught, work()]);
  } finally {
    process.setUncaughtExceptionCaptureCallback(null);
  }
}
