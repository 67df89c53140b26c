import { describe, expect, it, vi } from 'vitest';
import { advance, ScriptedNodes } from './scripted-nodes.ts';

/** Returns nodes whose client is connected, and watches a cell. */
async function watching(prepare: (nodes: ScriptedNodes) => void = () => {}): Promise<ScriptedNodes> {
  const nodes = new ScriptedNodes();
  prepare(nodes);
  await nodes.open();
  nodes.client.cell('a').watch();
  return nodes;
}

it('a client dials its only address again until it reaches a node with a leader', async () => {
  const nodes = await watching();
  nodes.hasLeader = (connection) => connection >= 3;
  await advance(20_000);
  expect([nodes.state, nodes.sockets.length]).toEqual(['connected', 3]);
});

it('a call that times out on a node without a leader says so', async () => {
  const nodes = new ScriptedNodes();
  nodes.hasLeader = () => false;
  await nodes.open();
  nodes.isSilent = true;
  const failure = nodes.client.cell('a').get({ timeoutMs: 100 }).catch(String);
  await advance(200);
  expect(await failure).toContain('which has no leader');
});

it('a client leaves a silent node although each of its calls times out before a ping is due', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  nodes.isSilent = true;
  for (let i = 0; i < 6; i++) {
    nodes.client
      .cell('a')
      .get({ timeoutMs: 100 })
      .catch(() => {});
    await advance(500);
  }
  expect(nodes.sockets.length).toBe(2);
});

it('one slow step of the handshake does not lengthen the timeouts', async () => {
  const nodes = await watching((each) => {
    each.judge = () => void Object.assign(each, { roundTripMs: 1_900 });
  });
  nodes.isSilent = true;
  await advance(6_000);
  expect(nodes.state).toBe('reconnecting');
});

describe('with timers that run once a minute', () => {
  it('a client pings whenever it wakes, and keeps its connection', async () => {
    const nodes = await watching();
    nodes.timerStepMs = 60_000;
    await advance(200_000);
    expect([nodes.pingedAt, nodes.sockets.length]).toEqual([[60_000, 120_000, 180_000], 1]);
  });

  it('a client leaves a silent node at the second wake after its ping, when it has had time to read an answer', async () => {
    const nodes = new ScriptedNodes();
    await nodes.open();
    Object.assign(nodes, { timerStepMs: 60_000, isSilent: true });
    await advance(170_000);
    expect(nodes.state).toBe('connected');
    await advance(20_000);
    expect(nodes.state).toBe('reconnecting');
  });
});

describe('on a slow line', () => {
  it.each([
    ['read', ({ client }: ScriptedNodes) => client.cell('a').get()],
    ['mirror', ({ client }: ScriptedNodes) => client.map('a').mirror()],
  ])('a %s and its connection last while a frame arrives, and end when the bytes stop', async (_, call) => {
    const nodes = await watching();
    const failed = vi.fn();
    nodes.isSilent = true;
    call(nodes).catch(failed);
    for (let i = 0; i < 120; i++) {
      nodes.sockets[0]?.receiving?.();
      await advance(500);
    }
    expect([nodes.sockets.length, failed.mock.calls]).toEqual([1, []]);
    await advance(11_000);
    expect(nodes.state).toBe('reconnecting');
    expect(failed).toHaveBeenCalledOnce();
  });

  it('a client keeps a connection whose round trip takes three seconds', async () => {
    const nodes = await watching((each) => {
      each.roundTripMs = 3_000;
    });
    const { length } = nodes.sockets;
    await advance(120_000);
    expect([nodes.state, nodes.sockets.length]).toEqual(['connected', length]);
  });

  it('a client that only watches returns to its short timeouts after an outage', async () => {
    const nodes = await watching();
    nodes.isSilent = true;
    await advance(60_000);
    nodes.isSilent = false;
    await advance(60_000);
    expect(nodes.state).toBe('connected');
    nodes.isSilent = true;
    await advance(6_000);
    expect(nodes.state).toBe('reconnecting');
  });
});

describe('the status of the connection', () => {
  it('reaches its listeners at each change, until they are removed', async () => {
    const nodes = await watching();
    const { client } = nodes;
    const [states, removed] = [[] as string[], vi.fn()];
    const first = client.connection;
    const { onConnectionChange } = client;
    onConnectionChange(({ state }) => states.push(state));
    client.onConnectionChange(removed)();
    await advance(10_000);
    expect(client.connection).toBe(first);
    nodes.hasLeader = (connection) => connection > 1;
    await advance(10_000);
    await client.close();
    await advance(0);
    expect(states).toEqual(['no-leader', 'connected', 'closed']);
    expect([removed.mock.calls, nodes.warnings, vi.getTimerCount()]).toEqual([[], [], 0]);
  });

  it('follows the node closely while it has a listener, also on an idle client', async () => {
    const nodes = new ScriptedNodes();
    await nodes.open();
    nodes.client.onConnectionChange(() => {});
    nodes.hasLeader = () => false;
    await advance(4_000);
    expect(nodes.state).toBe('no-leader');
  });

  it('is reported although a listener throws', async () => {
    const nodes = await watching();
    const listener = vi.fn();
    nodes.client.onConnectionChange(() => {
      throw new Error('broken');
    });
    nodes.client.onConnectionChange(listener);
    nodes.disconnect();
    await advance(1);
    expect(listener).toHaveBeenCalledWith({
      state: 'reconnecting',
      reason: 'ws://a: the connection was lost',
    });
    expect(nodes.warnings).toEqual([expect.stringContaining('broken')]);
  });

  it('is logged in each long outage, also if the nodes only lack a leader', async () => {
    const nodes = await watching();
    for (const hasLeader of [false, true, false]) {
      nodes.hasLeader = () => hasLeader;
      await advance(60_000);
    }
    expect(nodes.warnings).toEqual(Array(2).fill(expect.stringContaining('the node has no leader')));
  });
});
