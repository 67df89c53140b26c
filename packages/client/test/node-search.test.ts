import { SmaltiError } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import type { LinkOptions } from '../src/link.ts';
import { encodeNodeFrame, toWireFailure } from '../src/protocol/frames.ts';
import { advance, grantSession, ScriptedNodes } from './scripted-nodes.ts';

const [FIRST, NEXT, LAST] = ['ws://first', 'ws://next', 'ws://last'];

/** Returns nodes whose client is connected to `FIRST`, and watches a cell. */
async function watching(options: Partial<LinkOptions> = {}): Promise<ScriptedNodes> {
  const nodes = new ScriptedNodes({ urls: [LAST, FIRST, NEXT], ...options });
  await nodes.open();
  nodes.client.cell('a').watch();
  expect(nodes.connection.link.url).toBe(FIRST);
  return nodes;
}

function call({ connection }: ScriptedNodes, kind: 'write' | 'renewal', timeoutMs: number): Promise<string> {
  return connection.call({ kind, payload: new Uint8Array(1), operation: null }, { timeoutMs }).then(
    () => 'answered',
    (error: SmaltiError) => error.code,
  );
}

const watchRequests = ({ requests }: ScriptedNodes) => requests.filter(({ follow }) => follow != null);

describe('a client whose node cannot serve', () => {
  it('moves its watch straight to the node that can, and notices when that connection ends', async () => {
    const nodes = await watching();
    nodes.isStalled = (url) => url !== LAST;
    await advance(11_000);
    expect(nodes.connection.link.url).toBe(LAST);
    expect(watchRequests(nodes)).toHaveLength(2);
    expect(nodes.openSockets.size).toBe(1);
    nodes.disconnect();
    expect(nodes.state).toBe('reconnecting');
  });

  it.each<[string, Partial<ScriptedNodes>]>([
    ['cannot serve either', { hasLeader: () => false }],
    ['are unreachable', { isReachable: () => false }],
    ['refuse it', { judge: () => 'DENIED' }],
    ['are behind it', { judge: () => 'OFFLINE' }],
  ])('keeps its connection, and probes rarely, if the others %s', async (_, others) => {
    const nodes = await watching();
    Object.assign(nodes, { hasLeader: (connection: number) => connection > 1 }, others);
    await advance(300_500);
    expect(nodes.state).toBe('no-leader');
    expect([...nodes.openSockets]).toEqual([1]);
    expect(nodes.sockets.length).toBeLessThan(70);
  });

  it('greets the next node again if its own has advanced during the probe', async () => {
    const nodes = await watching();
    nodes.isStalled = (url) => url === FIRST;
    nodes.applied = (connection) => (connection === 2 ? 4 : 5);
    await advance(11_000);
    expect(nodes.connection.link.url).toBe(NEXT);
    expect([...nodes.openSockets]).toEqual([3]);
  });

  it('stops probing when the node recovers', async () => {
    const nodes = await watching({ urls: [FIRST] });
    nodes.hasLeader = () => false;
    await advance(60_000);
    nodes.hasLeader = () => true;
    await advance(2_000);
    const { length } = nodes.sockets;
    await advance(60_000);
    expect(nodes.sockets).toHaveLength(length);
    expect([...nodes.openSockets]).toEqual([1]);
  });

  it('closes its probes when it is closed', async () => {
    const nodes = await watching();
    nodes.hasLeader = () => false;
    nodes.blackHoles.add(NEXT).add(LAST);
    await advance(10_500);
    expect(nodes.openSockets.size).toBe(3);
    await nodes.client.close();
    expect(nodes.openSockets.size).toBe(0);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('keeps its renewed ticket across the move', async () => {
    const nodes = await watching({ ticket: 'old' });
    void nodes.connection.renew('new');
    nodes.hasLeader = (_, url) => url !== FIRST;
    await advance(11_000);
    nodes.disconnect();
    await advance(1_000);
    expect(nodes.hellos.map(({ ticket }) => ticket)).toEqual(['old', 'new', 'new']);
  });

  it('fetches a new ticket if the other nodes deny the old one', async () => {
    const nodes = await watching({ ticket: vi.fn().mockReturnValueOnce('old').mockReturnValue('new') });
    nodes.hasLeader = (_, url) => url !== FIRST;
    nodes.judge = ({ ticket }) => (ticket === 'old' ? 'DENIED' : undefined);
    await advance(11_000);
    expect(nodes.state).toBe('connected');
    expect(nodes.hellos.at(-1)?.ticket).toBe('new');
  });

  it('reconnects at once to the same node if a timeout ends the connection, and no node is better', async () => {
    const nodes = await watching();
    nodes.isStalled = () => true;
    await advance(60_000);
    const closing = toWireFailure(new SmaltiError('TIMEOUT', 'timed out'));
    nodes.respond = vi.fn().mockReturnValueOnce({ id: 0, closing });
    void call(nodes, 'write', 10_000);
    await advance(100);
    expect(nodes.openSockets).not.toContain(1);
    expect(nodes.state).toBe('no-leader');
    expect(nodes.connection.link.url).toBe(FIRST);
  });

  it('backs off if the node ends each connection at the first call', async () => {
    const nodes = await watching({ urls: [FIRST] });
    nodes.hasLeader = () => false;
    nodes.respond = () => ({ closing: toWireFailure(new SmaltiError('OFFLINE', 'quarantined')) });
    void call(nodes, 'write', 10_000);
    await advance(10_000);
    expect(nodes.sockets.length).toBeLessThan(20);
  });
});

describe('a renewal on a node that answers only pings', () => {
  const answerAt = (nodes: ScriptedNodes, healthy: string): void => {
    nodes.respond = (request, url) =>
      request.write != null && url === healthy ? { answer: {} } : grantSession(request);
  };

  it('moves after a third of its time, ahead of the writes, which keep their session and numbers', async () => {
    const nodes = await watching();
    answerAt(nodes, NEXT);
    const write = call(nodes, 'write', 10_000);
    await advance(100);
    const renewal = call(nodes, 'renewal', 6_000);
    await advance(1_990);
    expect(nodes.sockets).toHaveLength(1);
    nodes.requests.length = 0;
    await advance(300);
    expect([await write, await renewal]).toEqual(['answered', 'answered']);
    expect(nodes.requests.filter((each) => each.write ?? each.resumeSession)).toMatchObject([
      { write: { sequence: 0 } },
      { resumeSession: new Uint8Array(32) },
      { write: { sequence: 1, first: false } },
    ]);
  });

  it.each([
    [1_400, 2_800],
    [2_500, 4_000],
  ])('waits longer if the last write took %i ms', async (writeMs, waitMs) => {
    const nodes = await watching();
    void call(nodes, 'write', 10_000);
    await advance(writeMs);
    const id = nodes.requests.find(({ write }) => write != null)?.id ?? 0;
    nodes.sockets[0]?.received(encodeNodeFrame({ replies: [{ id, answer: {} }], online: true }).slice());
    void call(nodes, 'renewal', 6_000);
    await advance(waitMs - 10);
    expect(nodes.sockets).toHaveLength(1);
    await advance(300);
    expect(nodes.connection.link.url).toBe(NEXT);
  });

  it.each(['hangs too', 'is a black hole'])('is answered in time if the next node %s', async (fault) => {
    const nodes = await watching();
    answerAt(nodes, LAST);
    if (fault === 'is a black hole') nodes.blackHoles.add(NEXT);
    const renewal = call(nodes, 'renewal', 5_600);
    await advance(6_000);
    expect(await renewal).toBe('answered');
  });

  it('moves behind a single address only to a node that has got further', async () => {
    const nodes = await watching({ urls: [FIRST] });
    nodes.applied = (connection) => (connection === 3 ? 1 : 0);
    void call(nodes, 'renewal', 6_000);
    await advance(3_100);
    expect([...nodes.openSockets]).toEqual([3]);
    expect(watchRequests(nodes)).toHaveLength(2);
  });

  it('moves at most twice, and later renewals do not restart a large write again', async () => {
    const nodes = await watching();
    const large = { kind: 'write', payload: new Uint8Array(100_000), operation: null } as const;
    void nodes.connection.call(large, { timeoutMs: 60_000 });
    await advance(100);
    for (let renewal = 0; renewal < 3; renewal++) {
      void call(nodes, 'renewal', 6_000);
      await advance(6_000);
      expect(nodes.sockets).toHaveLength(3);
    }
  });

  it('stays while its answer may be behind a slow frame', async () => {
    const nodes = await watching();
    nodes.isSilent = true;
    void call(nodes, 'renewal', 6_000);
    for (let ms = 0; ms < 5_000; ms += 200) {
      nodes.sockets[0]?.receiving?.();
      await advance(200);
    }
    expect(nodes.sockets).toHaveLength(1);
  });
});
