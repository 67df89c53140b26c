import { SmaltiError } from '@smalti/core';
import { kvResults } from '@smalti/keyspace/internal/wire';
import { expect, it, vi } from 'vitest';
import type { LinkOptions } from '../src/link.ts';
import { encodeNodeFrame, type Request, toWireFailure } from '../src/protocol/frames.ts';
import { decodePlain } from '../src/protocol/plain-value.ts';
import { advance, grantSession, ScriptedNodes } from './scripted-nodes.ts';

const answer = { results: [kvResults.encode({ kind: 'integer', value: 1 })] };

/** Returns a client that holds a lock. The nodes answer no write on the connections in `congested`. */
async function holdLock(options: Partial<LinkOptions> = {}, prepare = (_: ScriptedNodes): void => {}) {
  const nodes = new ScriptedNodes({ urls: ['ws://a', 'ws://b'], ...options });
  const congested = new Set<number>();
  /** The connection on which each renewal was sent. */
  const routes: number[] = [];
  nodes.respond = (request, _, connection) => {
    if (request.write == null) return grantSession(request);
    if (request.write.sequence === 0) routes.push(connection);
    return congested.has(connection) ? undefined : { answer };
  };
  prepare(nodes);
  await nodes.open();
  const [held] = await Promise.all([nodes.client.lock('import').acquire(), advance(50)]);
  return { nodes, congested, routes, held };
}

it('opens no second connection while the main one answers', async () => {
  const { nodes, routes, held } = await holdLock();
  await advance(12_000);
  expect([routes, nodes.sockets.length, held.lostSignal.aborted]).toEqual([[1, 1, 1], 1, false]);
});

it('repeats the renewals on a second connection to the same node, and leaves the congested one alone', async () => {
  const { nodes, congested, routes, held } = await holdLock({ password: 'secret' });
  const urls: string[] = [];
  nodes.judge = (_, url) => void urls.push(url);
  congested.add(1);
  await advance(12_000);
  expect([routes, [...nodes.openSockets], held.lostSignal.aborted]).toEqual([
    [1, 2, 1, 2, 1, 2],
    [1, 2],
    false,
  ]);
  expect(urls).toEqual([nodes.connection.link.url]);
  expect(nodes.hellos[1]).toMatchObject({ password: 'secret', cluster: 'c' });
  expect(nodes.requests.filter(({ openSession }) => openSession != null)).toHaveLength(1);
});

it('tries the second connection again after it has failed a renewal', async () => {
  const { nodes, congested, held } = await holdLock();
  const { respond } = nodes;
  const failures = [{ failure: toWireFailure(new SmaltiError('OVERLOADED', 'busy')) }];
  nodes.respond = (request, url, connection) =>
    (connection === 2 && failures.pop()) || respond(request, url, connection);
  congested.add(1);
  await advance(12_000);
  expect([failures, held.lostSignal.aborted]).toEqual([[], false]);
});

it('opens no second connection during an election', async () => {
  const { nodes, congested, routes } = await holdLock();
  nodes.hasLeader = () => false;
  nodes.connection.link.send({ ping: true });
  congested.add(1);
  await advance(4_500);
  expect([routes, [...nodes.openSockets]]).toEqual([[1], [1]]);
});

it('renews a lock whose grant is still on its way', async () => {
  const { nodes, congested, routes, held } = await holdLock();
  await Promise.all([held.release(), advance(50)]);
  congested.add(1);
  const acquired = nodes.client.lock('import').acquire({ timeoutMs: 60_000 });
  await advance(8_000);
  expect(routes).toEqual([1, 2, 1, 2]);
  congested.clear();
  nodes.sockets[0]?.closed();
  await Promise.all([expect(acquired).resolves.toMatchObject({ token: 1 }), advance(500)]);
});

it('keeps renewing until a release behind the congestion is answered', async () => {
  const { nodes, congested, routes, held } = await holdLock();
  congested.add(1);
  const released = vi.fn();
  void held.release().then(released);
  await advance(8_000);
  expect([routes, released.mock.calls.length, nodes.warnings]).toEqual([[1, 2, 1, 2], 0, []]);
});

it.each(['refuses', 'fails the renewals of', 'falls silent on'])(
  'keeps the lock through the main connection if the node %s the second one',
  async (fault) => {
    const { nodes, congested, held } = await holdLock();
    congested.add(1);
    await advance(4_000);
    congested.clear();
    const { respond } = nodes;
    const failure = toWireFailure(new SmaltiError('DENIED', 'the ticket is outdated'));
    nodes.respond = (request, url, connection) =>
      connection === 1
        ? respond(request, url, connection)
        : fault.startsWith('fails')
          ? { failure }
          : undefined;
    nodes.judge = () => 'DENIED';
    if (fault === 'refuses') nodes.disconnect();
    if (fault === 'falls silent on') nodes.silentSockets.add(2);
    await advance(90_000);
    expect([held.lostSignal.aborted, nodes.state, nodes.warnings]).toEqual([false, 'connected', []]);
  },
);

it('presents the tickets of the main connection, and does not call the ticket function itself', async () => {
  let count = 0;
  const { nodes, congested, held } = await holdLock({ ticket: () => `ticket-${++count}` }, (nodes) => {
    nodes.ticketLifeMs = 30_000;
  });
  congested.add(1);
  await advance(25_000);
  expect(nodes.hellos.map(({ ticket }) => ticket)).toEqual(['ticket-1', 'ticket-1']);
  expect([nodes.renewals, count, held.lostSignal.aborted]).toEqual([['ticket-2', 'ticket-2'], 2, false]);
});

it('returns to the main connection when the congestion has ended, and closes the second one', async () => {
  const { nodes, congested, held } = await holdLock();
  congested.add(1);
  await advance(4_000);
  congested.clear();
  await advance(31_000);
  expect([[...nodes.openSockets], held.lostSignal.aborted]).toEqual([[1], false]);
});

it('closes the second connection with the client', async () => {
  const { nodes, congested } = await holdLock();
  congested.add(1);
  await advance(4_000);
  await Promise.all([nodes.connection.close(), advance(100)]);
  expect([nodes.openSockets.size, vi.getTimerCount()]).toEqual([0, 0]);
});

it('renews no lease of a previous subject', async () => {
  const { nodes, congested, routes, held } = await holdLock({ ticket: () => 'ticket' }, (nodes) => {
    nodes.principal = 'ada';
  });
  congested.add(1).add(2);
  await advance(4_000);
  nodes.principal = 'bob';
  nodes.sockets[0]?.closed();
  await advance(10_000);
  expect([routes, [...nodes.openSockets], held.lostSignal.aborted]).toEqual([[1, 2], [3], true]);
});

it('reports that it still waits for the jobs that it has asked for', async () => {
  const { nodes, congested } = await holdLock();
  congested.add(1);
  nodes.client
    .cell('other')
    .set(1)
    .catch(() => {});
  nodes.client
    .queue('mails')
    .take({ timeoutMs: 5_000 })
    .catch(() => {});
  await advance(1_100);
  const take = nodes.requests.findLast(({ write }) => write != null);
  const reports = nodes.requests.filter(({ credit }) => credit != null);
  expect(reports.map(({ id }) => id)).toEqual(Array(4).fill(take?.id));
});

it('gives back the jobs whose answer arrives after the call has timed out', async () => {
  const { nodes, congested } = await holdLock();
  congested.add(1);
  const [taken] = await Promise.all([
    nodes.client
      .queue('mails')
      .take({ timeoutMs: 5_000 })
      .catch(({ code }) => code),
    advance(10_500),
  ]);
  const { id } = nodes.requests.findLast(({ write }) => write?.sequence) as Request;
  const jobs = [{ id: 'the job', token: 7, attempt: 1, value: '' }];
  const late = { results: [kvResults.encode({ kind: 'jobs', jobs })] };
  nodes.sockets[0]?.received(encodeNodeFrame({ replies: [{ id, answer: late }], online: true }).slice());
  await advance(10);
  const { write } = nodes.requests.findLast((request) => request.write?.sequence) as Request;
  expect([taken, write && decodePlain(write.command)]).toMatchObject([
    'UNKNOWN_OUTCOME',
    { op: 'settle', name: 'mails', id: 'the job', token: 7, how: 'back' },
  ]);
});
