import type { Socket } from 'node:net';
import { RespClient } from '@smalti/config/resp-client';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { Cluster, SLOW_ELECTIONS } from '../../processes/cluster.ts';
import type { NodeStatus } from '../../processes/cluster-node.ts';
import {
  COMMON_GARBAGE,
  HTTP_GARBAGE,
  openSocket,
  PEER_GARBAGE,
  RESP_GARBAGE,
  send,
  sendSlowly,
} from '../../processes/garbage.ts';

/**
 * Within this many milliseconds, a node answers a malformed request or disconnects an unknown client on the
 * group port. A slow request gets twice as long. The value is twice the time that nodes take on an idle
 * machine.
 */
const WAIT_TIMEOUT_MS = 12_000;

let cluster: Cluster;
let before: readonly NodeStatus[];
const sockets: Socket[] = [];

beforeAll(async () => {
  cluster = await Cluster.start({ timing: SLOW_ELECTIONS });
  before = await cluster.converge();
}, 30_000);

afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy();
});

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

/** No process has ended, the leader is the same in the same term, and every node takes writes and reads. */
async function expectUnharmed(): Promise<void> {
  for (const [i, node] of cluster.nodes.entries()) {
    const { pid, term, leader, online } = await node.status();
    const { pid: was, term: inTerm, leader: led } = before[i] as NodeStatus;
    expect({ pid, term, leader, online }).toEqual({ pid: was, term: inTerm, leader: led, online: true });
    const client = await RespClient.connect(node.resp);
    expect(await client.call('SET', 'after', `garbage ${i}`)).toBe('OK');
    expect(await client.call('GET', 'after')).toBe(`garbage ${i}`);
    client.close();
    const faults = node.output.split('\n').filter((line) => /"level":[56]0|INTERNAL|^\s+at /.test(line));
    expect(faults).toEqual([]);
  }
}

describe('garbage', () => {
  it.each([
    ['Redis', 'resp', { ...COMMON_GARBAGE, ...RESP_GARBAGE }, /^-(?:ERR|TRYAGAIN)/],
    ['HTTP', 'http', { ...COMMON_GARBAGE, ...HTTP_GARBAGE }, /^HTTP\/1.1 4\d\d /],
    // A malformed TLS hello gets an alert, whose record has the type 21.
    [
      'group',
      'listen',
      { ...COMMON_GARBAGE, ...PEER_GARBAGE },
      new RegExp(`^(?:HTTP/1.1 (?:101|4\\d\\d) |${String.fromCharCode(21)})`),
    ],
  ] as const)(
    'on the %s port: gets an error, or is disconnected',
    { timeout: 40_000 },
    async (_, port, payloads, error) => {
      const [node] = cluster.nodes;
      const address = node?.[port] ?? '';
      const treated = await Promise.all(
        Object.entries(payloads).map(async ([name, payload]) => {
          const { answer, closed } = await send(address, payload, WAIT_TIMEOUT_MS);
          return { name, answer, closed };
        }),
      );
      for (const each of treated) {
        expect(each.closed || error.test(each.answer), JSON.stringify(each)).toBe(true);
        if (each.answer !== '') expect(each.answer, each.name).toMatch(error);
        // Only a Redis connection may stay open after a malformed request.
        if (port !== 'resp') expect(each.closed, JSON.stringify(each)).toBe(true);
      }
      await expectUnharmed();
    },
  );

  it('that arrives slowly or never: is disconnected on ports that allow no waiting', {
    timeout: 40_000,
  }, async () => {
    const [node] = cluster.nodes;
    if (node === undefined) throw new Error('there are three');
    for (let i = 0; i < 100; i++) sockets.push(openSocket(node.resp), openSocket(node.http));
    for (let i = 0; i < 40; i++) sockets.push(openSocket(node.listen));
    for (const socket of sockets) socket.write('*2\r\n$3\r\nGE');
    const group = [
      sendSlowly(node.listen, 'GET / HTTP/1.1\r\nx-a: b\r\n', 2 * WAIT_TIMEOUT_MS),
      sendSlowly(node.listen, '', 2 * WAIT_TIMEOUT_MS),
    ];
    const http = [
      sendSlowly(node.http, 'GET / HTTP/1.1\r\nx-a: b\r\n'.padEnd(5_000, 'y'), 2 * WAIT_TIMEOUT_MS),
    ];
    await expectUnharmed();
    for (const after of await Promise.all(group)) expect(after).toBeLessThan(WAIT_TIMEOUT_MS);
    for (const after of await Promise.all(http)) expect(after).toBeLessThan(2 * WAIT_TIMEOUT_MS);
    await expectUnharmed();
  });

  it('queued ahead of a member: does not keep that member out', { timeout: 60_000 }, async () => {
    const leader = await cluster.leader();
    const [follower] = cluster.others(leader);
    for (const { listen } of cluster.nodes) {
      for (let i = 0; i < 60; i++) sockets.push(openSocket(listen));
    }
    await follower?.kill();
    follower?.launch();
    await follower?.ready();
    await cluster.converge();
  });
});
