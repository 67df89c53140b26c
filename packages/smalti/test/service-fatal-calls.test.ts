import { silentLogger } from '@smalti/core';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { defineService, mapOf } from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';

function leaveRejections(): string {
  void ['a', 'b'].map(async (key) => {
    await key;
    throw new TypeError('a late mistake');
  });
  return 'done';
}

describe('a handler that would end the process', () => {
  const machine = defineService({
    name: 'example.com/fatal',
    state: {},
    commands: { quit: () => process.exit(1), leaveRejections },
    queries: { quit: () => process.exit(1), leaveRejections },
  });

  it.each(['commands', 'queries'] as const)('fails only its call at process.exit in %s', async (kind) => {
    const { exit } = process;
    await expect(testService(machine, { logger: silentLogger })[kind].quit()).rejects.toThrow(
      'quit threw Error: a handler must not call process.exit',
    );
    expect(process.exit).toBe(exit);
  });

  it.each(['commands', 'queries'] as const)('has its rejected promises logged in %s', async (kind) => {
    const error = vi.fn();
    const text = 'leaveRejections started threw TypeError: a late mistake';
    await expect(
      testService(machine, { logger: { ...console, error } })[kind].leaveRejections(),
    ).rejects.toThrow(text);
    expect(error).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(text), expect.anything());
  });
});

it('a rejection that a handler has caught is not logged', async () => {
  const error = vi.fn();
  const commands = { caught: () => void Promise.reject(new Error('expected')).catch(() => {}) };
  const machine = defineService({ name: 'example.com/fatal', state: {}, commands });
  await testService(machine, { logger: { ...console, error } }).commands.caught();
  await new Promise(setImmediate);
  expect(error).not.toHaveBeenCalled();
});

it('the status warns after a termination', async () => {
  let runCount = 0;
  const ping = (): void => {
    if (++runCount === 1) for (;;);
  };
  const machine = defineService({ name: 'example.com/fatal', state: {}, commands: { ping } });
  await using cluster = await testCluster({ machine, nodes: 1, logger: silentLogger });
  const { commands, group } = cluster.node('n1');
  expect(group.status()).not.toHaveProperty('processWarning');
  await commands.ping();
  expect(group.status()).toMatchObject({
    trouble: null,
    processWarning: expect.stringMatching(/the command ping .* damaged other libraries/),
  });
});

describe('a command of a client', () => {
  const options = { timeoutMs: 60_000 };

  /** The first `fatalRuns` runs of `add` crash their leader. */
  async function start(fatalRuns: number) {
    const running = new Set(['n1', 'n2', 'n3', 'n4', 'n5']);
    const warn = vi.fn();
    let runs = 0;
    const machine = defineService({
      name: 'example.com/fatal',
      state: { counts: mapOf<number>() },
      commands: {
        ping: () => 'pong',
        add({ counts }) {
          if (++runs <= fatalRuns) crashLeader();
          return counts.update('n', (n = 0) => n + 1);
        },
      },
    });
    const logger = { debug() {}, info() {}, warn, error() {} };
    const cluster = await testCluster({ machine, nodes: running.size, logger });
    onTestFinished(() => cluster.close());
    function crashLeader(): void {
      const id = [...running].find((each) => cluster.node(each).group.status().role === 'leader') as string;
      running.delete(id);
      cluster.crash(id);
    }
    return { cluster, running, warn };
  }

  it('ends only two leaders, is logged by name, and leaves the client usable', async () => {
    const { cluster, running, warn } = await start(Number.POSITIVE_INFINITY);
    const client = await cluster.connect();
    await expect(client.commands.add(undefined, options)).rejects.toMatchObject({
      code: 'OVERTAKEN',
      outcome: 'not-applied',
      message: expect.stringContaining('two lost leaders'),
    });
    expect(await client.commands.ping()).toBe('pong');
    expect(running.size).toBe(3);
    expect(warn.mock.calls.join()).toContain('the command add is not run again');
  });

  it('ends only two leaders if the client reconnects after the first election', async () => {
    const { cluster, running } = await start(Number.POSITIVE_INFINITY);
    await cluster.run(cluster.node('n1').group.members.transfer('n1'));
    cluster.crash('n2');
    const client = await cluster.connect({ nodes: ['n1', 'n2'] });
    await client.commands.ping();
    const outcome = client.commands.add(undefined, options).catch((error) => error);
    await cluster.advance(5_000);
    await cluster.restart('n2');
    expect(await cluster.run(outcome)).toMatchObject({ code: 'OVERTAKEN', outcome: 'not-applied' });
    expect(running.size).toBe(3);
  });

  it('can be repeated after it was blamed for the elections that its cut-off node has missed', async () => {
    const { cluster } = await start(0);
    await cluster.run(cluster.node('n3').group.members.transfer('n3'));
    cluster.crash('n2');
    const client = await cluster.connect({ nodes: ['n1', 'n2'] });
    await client.commands.ping();
    cluster.partition(['n1']);
    for (const id of ['n4', 'n5']) await cluster.run(cluster.node(id).group.members.transfer(id));
    const outcome = client.commands.add(undefined, options).catch((error) => error);
    await cluster.restart('n2');
    expect(await cluster.run(outcome)).toMatchObject({ code: 'OVERTAKEN', outcome: 'not-applied' });
    expect(await client.commands.add(undefined, options)).toBe(1);
  });

  it('survives one lost leader, also after leader changes while the client was idle', async () => {
    const { cluster, running } = await start(1);
    // The client can reach only n1 at first.
    cluster.crash('n2');
    const client = await cluster.connect({ nodes: ['n1', 'n2'] });
    await client.commands.ping();
    await cluster.restart('n2');
    for (const id of ['n3', 'n4', 'n1']) await cluster.run(cluster.node(id).group.members.transfer(id));
    expect(await client.commands.add(undefined, options)).toBe(1);
    expect(running.has('n1')).toBe(false);
  });
});
