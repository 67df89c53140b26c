import { silentLogger } from '@smalti/core';
import type { KvOverview } from '@smalti/node/internal';
import { nodeClock, nodeRandom } from '@smalti/platform-node';
import { replaceTimers } from '@smalti/platform-node/internal';
import type { GroupEvent } from '@smalti/raft';
import { Redis } from 'ioredis';
import { afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { DISK_STALL, FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

beforeAll(() => replaceTimers(globalThis));

/** The Redis addresses that the other nodes report. This node is n1, at 127.0.0.1:7001. */
let addresses: Record<string, string | null>;
/** The peers that report that they have no leader. */
let offline: string[];
/** The pending timer of the node's clock. */
let fireTimer: () => void;
let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: RespServer;
let port: number;
let client: Redis;

/** Makes only these members reachable. */
function connected(...ids: string[]): void {
  group.extraStatus.members = [1, 2, 3].map((n) => ({
    id: `n${n}`,
    incarnation: `run${n}`,
    role: 'voter',
    address: `node${n}.test:9000`,
    heard: ids.includes(`n${n}`),
  }));
  group.pendingEvents.push({} as GroupEvent);
}

beforeEach(async () => {
  addresses = { n1: null, n2: 'node2.test:7002', n3: '0.0.0.0:7003' };
  group = new FakeGroup();
  group.leader = 'n2';
  connected('n1', 'n2', 'n3');
  service = fakeService(group);
  const members = () =>
    Object.entries(addresses).map(([id, resp]) => ({
      id,
      report: resp && { resp, online: !offline.includes(id) },
    }));
  service.overview = { look: async () => JSON.stringify({ members: members() }) } as KvOverview;
  offline = [];
  const setTimer = (_: number, fire: () => void) => {
    fireTimer = fire;
    return { cancel() {} };
  };
  service.ports = { clock: { ...nodeClock, now: () => 0, setTimer }, random: nodeRandom };
  server = new RespServer(service, silentLogger);
  port = await server.listen('127.0.0.1:0');
  client = new Redis({ host: '127.0.0.1', port, protocol: 2, retryStrategy: () => null });
});

afterEach(async () => {
  client.disconnect();
  await server.close(10);
});

const master = (): Promise<unknown> => client.call('SENTINEL', 'get-master-addr-by-name', 'any');

async function names(...words: string[]): Promise<unknown[]> {
  return ((await client.call('SENTINEL', ...words)) as string[][]).map(([, name]) => name);
}

it('the master is the leader, and a node on a wildcard address has the host of its peer address', async () => {
  expect(await master()).toEqual(['node2.test', '7002']);
  expect(await names('masters')).toEqual(['mymaster']);
  expect(await names('replicas', 'any')).toEqual(['127.0.0.1:7001', 'node3.test:7003']);
  expect(await names('sentinels', 'any')).toEqual(['node2.test:7002', 'node3.test:7003']);
});

it('a node names itself if the leader is unreachable', async () => {
  connected('n1', 'n3');
  expect(await master()).toEqual(['127.0.0.1', '7001']);
  expect(await names('replicas', 'any')).toEqual(['node3.test:7003']);
});

it('a node names itself if the leader has no Redis port', async () => {
  addresses.n2 = null;
  expect(await master()).toEqual(['127.0.0.1', '7001']);
});

it('a leader whose report is late keeps its address', async () => {
  await master();
  addresses.n2 = null;
  expect(await master()).toEqual(['node2.test', '7002']);
});

it('WAIT reports the replicas that a majority includes', async () => {
  expect(await client.wait(2, 0)).toBe(1);
});

it('WAITAOF reports the disks that a majority includes', async () => {
  expect(await client.call('WAITAOF', 1, 2, 0)).toEqual([1, 1]);
  Object.assign(group.extraStatus.members[1] as object, { ephemeral: true });
  expect(await client.call('WAITAOF', 1, 0, 0)).toEqual([1, 0]);
  Object.assign(group.extraStatus.members[0] as object, { ephemeral: true });
  expect(await client.call('WAITAOF', 0, 0, 0)).toEqual([0, 0]);
  await expect(client.call('WAITAOF', 1, 0, 0)).rejects.toThrow('this node is ephemeral');
  await expect(client.call('WAITAOF', 2, 0, 0)).rejects.toThrow('between 0 and 1');
});

it('a node without a quorum makes the client ask another', async () => {
  connected('n1');
  await expect(master()).rejects.toThrow(/^IDONTKNOW NOQUORUM/);
  await expect(names('slaves', 'any')).rejects.toThrow(/^IDONTKNOW/);
  await expect(names('ckquorum', 'any')).rejects.toThrow(/^NOQUORUM/);
  expect(await names('masters')).toEqual([]);
});

it('lists no node for a client that would check it for the role slave', async () => {
  expect(await names('slaves', 'any')).toEqual([]);
});

it.each([
  ['sentinel', 'HELLO 3;SENTINEL MASTERS;INFO replication'],
  ['sentinel', 'AUTH default any;PING;SENTINEL MASTERS;ROLE'],
  ['standalone', 'PING'],
  ['standalone', 'CLIENT ID;SENTINEL MASTERS'],
  ['standalone', 'CONFIG GET databases;SENTINEL MASTERS'],
  ['standalone', 'SENTINEL MASTERS;GET k'],
])('reports the mode %s to a connection that has sent %s', async (mode, commands) => {
  const other = new RawClient(port);
  other.send(`${commands};INFO server;QUIT;`.replaceAll(';', '\r\n'));
  expect(await other.rest()).toContain(`redis_mode:${mode}\r\n`);
});

it('keeps a client on the leader if it has asked for the master and subscribed on one connection', async () => {
  const listener = new RawClient(port);
  group.leader = '';
  const subscribed = `${request('127.0.0.1', '7001')}*3\r\n$9\r\nsubscribe\r\n$14\r\n+switch-master\r\n:1\r\n`;
  const ask = 'SENTINEL get-master-addr-by-name jobs\r\nSUBSCRIBE +switch-master\r\n';
  expect(await listener.ask(ask, subscribed)).toBe(subscribed);
  for (const [leader, move] of [
    ['n2', '127.0.0.1 7001 node2.test 7002'],
    ['n3', 'node2.test 7002 node3.test 7003'],
  ] as const) {
    group.leader = leader;
    connected('n1', 'n2', 'n3');
    connected('n1', 'n2', 'n3');
    const message = request('message', '+switch-master', `jobs ${move}`);
    expect(await listener.take(message.length)).toBe(message);
  }
  listener.socket.destroy();
});

it('a subscriber learns that the master is lost, though it has asked another node for it', async () => {
  const subscriber = new RawClient(port);
  await subscriber.ask(
    'SUBSCRIBE +switch-master\r\n',
    '*3\r\n$9\r\nsubscribe\r\n$14\r\n+switch-master\r\n:1\r\n',
  );
  // A change of leader alone is not announced.
  group.leader = 'n1';
  connected('n1', 'n2', 'n3');
  await client.ping();
  group.leader = 'n3';
  connected('n1', 'n3');
  const message = request('message', '+switch-master', 'mymaster node2.test 7002 node3.test 7003');
  expect(await subscriber.take(message.length)).toBe(message);
  subscriber.socket.destroy();
});

it('lists the configured names, and publishes events for them and for those that clients have asked for', async () => {
  service.sentinelNames = ['cache', 'jobs'];
  expect(await names('masters')).toEqual(['cache', 'jobs']);
  await master();
  await client.call('SENTINEL', 'master', 'other');
  const subscriber = new RawClient(port);
  await subscriber.ask('SUBSCRIBE +sdown\r\n', '*3\r\n$9\r\nsubscribe\r\n$6\r\n+sdown\r\n:1\r\n');
  connected('n1', 'n3');
  const messages = ['cache', 'jobs', 'any', 'other']
    .map((name) => request('message', '+sdown', `master ${name} node2.test 7002`))
    .join('');
  expect(await subscriber.take(messages.length)).toBe(messages);
  subscriber.socket.destroy();
});

function stall(...ids: string[]): void {
  for (const member of group.extraStatus.members as { id: string; stalled?: boolean }[])
    member.stalled = ids.includes(member.id);
  group.extraStatus.stall = ids.includes('n1') ? DISK_STALL : null;
  group.pendingEvents.push({} as GroupEvent);
}

/** Leaves this node without a leader, and connected only to these peers. */
function loseLeader(...peers: string[]): void {
  group.leader = '';
  service.online = false;
  connected('n1', ...peers);
}

function startElection(): void {
  loseLeader('n3');
  offline = ['n3'];
}

describe('with a node that cannot serve', () => {
  it.each([
    ['this node is stalled', () => stall('n1'), '7002', ['node3.test:7003']],
    ['the leader is stalled', () => stall('n2'), '7001', ['node3.test:7003']],
    ['this node is cut from the leader', () => loseLeader('n3'), '7003', []],
    ['a peer is cut from the leader', () => offline.push('n3'), '7002', ['127.0.0.1:7001']],
    ['there is an election', startElection, '7001', []],
    ['all nodes are stalled', () => stall('n1', 'n2', 'n3'), '7001', []],
  ])('names the right master and replicas if %s', async (_, inject, masterPort, replicas) => {
    inject();
    expect(await master()).toContain(masterPort);
    expect(await names('replicas', 'any')).toEqual(replicas);
  });

  it('makes the client ask another node if it knows none that can', async () => {
    loseLeader('n3');
    stall('n3');
    await expect(master()).rejects.toThrow(/^IDONTKNOW/);
  });

  it('announces a new master when the old one stalls, and notifies each node that it names', async () => {
    const subscriber = new RawClient(port);
    await subscriber.ask(
      'SUBSCRIBE +switch-master\r\n',
      '*3\r\n$9\r\nsubscribe\r\n$14\r\n+switch-master\r\n:1\r\n',
    );
    stall('n1', 'n2');
    const message = request('message', '+switch-master', 'mymaster node2.test 7002 node3.test 7003');
    expect(await subscriber.take(message.length)).toBe(message);
    expect(group.questioned).toEqual(expect.arrayContaining(['n2 named master', 'n3 named master']));
    subscriber.socket.destroy();
  });
});

describe('a connection for data', () => {
  const nameThisNode = () => Object.assign(service.overview as KvOverview, { wasNamedMaster: true });

  /** Returns true if a new connection is still served after ten seconds on the node's clock. */
  async function survives(): Promise<boolean> {
    const data = client.duplicate();
    onTestFinished(() => data.disconnect());
    await data.echo('before');
    for (let second = 0; second < 10; second++) {
      fireTimer();
      await new Promise(setImmediate);
    }
    return data.echo('after').then(
      () => true,
      () => false,
    );
  }

  it.each([
    ['is stalled', () => stall('n1')],
    ['is cut from the leader', () => loseLeader('n3')],
    ['is cut from a majority', () => loseLeader()],
  ])('is closed once in each outage if a named node %s', async (_, inject) => {
    nameThisNode();
    for (let outage = 0; outage < 2; outage++) {
      service.online = true;
      stall();
      expect(await survives()).toBe(true);
      inject();
      expect(await survives()).toBe(false);
      expect(await survives()).toBe(true);
    }
  });

  it.each(['has ended', 'is abandoned'])('is closed only when its transaction %s', async (end) => {
    nameThisNode();
    const data = client.duplicate();
    const closed = new Promise((resolve) => data.once('end', resolve));
    await data.watch('balance');
    stall('n1');
    expect(await survives()).toBe(false);
    expect(await data.echo('watching')).toBe('watching');
    if (end === 'has ended') expect(await data.multi().set('balance', 1).exec()).toEqual([[null, 'OK']]);
    else for (let second = 0; second < 30; second++) fireTimer();
    await closed;
  });

  const killPeers = (): void => {
    loseLeader();
    group.extraStatus.refusals = [
      { address: 'node2.test:9000', code: 'LINK_LOST', detail: 'connection refused' },
    ];
  };

  it.each([
    ['all nodes are stalled', () => stall('n1', 'n2', 'n3')],
    ['there is an election', startElection],
    ['too few of the lost peers can be running', killPeers],
  ])('stays open if %s', async (_, inject) => {
    nameThisNode();
    inject();
    expect(await survives()).toBe(true);
  });

  it('stays open on a node that no Sentinel has named', async () => {
    stall('n1');
    expect(await survives()).toBe(true);
  });
});

it('lets a transaction that has begun with WATCH end before a stopping node sends its client away', async () => {
  await client.watch('balance');
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const drained = server.drain(60_000);
  vi.useRealTimers();
  await client.get('balance');
  expect(await client.multi().set('balance', 1).exec()).toEqual([[null, 'OK']]);
  await drained;
});
