import type { InputSchema } from '@smalti/machine';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { defineMachine, type MachineDefinition, mapOf, openSmalti } from '../src/index.ts';
import { CLUSTER_INTERNALS } from '../src/testing/cluster-internals.ts';
import { explore, type TestCluster, testCluster } from '../src/testing.ts';

const base = { name: 'example.com/mistakes', state: { counts: mapOf<number>() } };

async function start<Commands, Queries>(machine: MachineDefinition<Commands, Queries>, options = {}) {
  const logger = { warn: vi.fn(), error: vi.fn() };
  const cluster = await testCluster({ ...options, machine, logger });
  onTestFinished(() => cluster.close());
  return { cluster, logger };
}

async function restartWith(cluster: TestCluster<unknown>, id: string, machine: () => unknown) {
  const node = CLUSTER_INTERNALS.get(cluster)?.nodes.find((each) => each.id === id) ?? expect.fail();
  node.config = {
    ...node.config,
    options: { ...node.config.options, machine: machine as MachineDefinition },
  };
  cluster.crash(id);
  await cluster.restart(id);
  await cluster.advance(3_000);
}

it.each([false, true])('a node names the stored maps that are not declared (paging: %s)', async (paging) => {
  const withMaps = (...names: string[]) =>
    defineMachine({
      ...base,
      state: Object.fromEntries(names.map((name) => [name, mapOf<number>()])),
      commands: { add: (state, name: string, { at }) => state[name]?.set(`${at.index}`, 1) },
    });
  const { cluster, logger } = await start(withMaps('a', 'ab', 'größe', 'empty'), { nodes: 1, paging });
  for (const name of ['a', 'ab', 'größe', 'größe']) await cluster.node('n1').commands.add(name);
  await cluster.run(cluster.node('n1').group.checkpoints.take());
  await restartWith(cluster, 'n1', withMaps('ab', 'added'));
  expect(logger.warn.mock.calls.map(([text]) => text).filter((text) => text.includes('map'))).toEqual([
    expect.stringContaining('map a has 1 key,'),
    expect.stringContaining('map größe has 2 keys,'),
  ]);
});

describe('replicas that all differ', () => {
  let drawn = 0;
  const machine = defineMachine({
    ...base,
    commands: {
      store: ({ counts }) => counts.set('drawn', ++drawn),
      draw: () => ++drawn,
      clear: ({ counts }) => counts.clear(),
    },
  });

  it('raise an alarm that outlasts a restart, until a checkpoint is agreed', async () => {
    const { cluster } = await start(machine);
    const checkpoint = () => cluster.run(cluster.node('n1').group.checkpoints.take());
    const troubles = () => cluster.nodes.map(({ group }) => group.status().trouble);
    // Other rows after the replay would stop the restarted node, but other results do not.
    await cluster.node('n1').commands.draw();
    await expect(checkpoint()).rejects.toThrow('disputed');
    await restartWith(cluster, 'n2', machine);
    expect(troubles()).toEqual(Array(3).fill(expect.stringContaining('no majority agrees')));
    expect(cluster.node('n1').group.status().checkpoints?.divergenceAlarm).toBe(troubles()[0]);
    await cluster.node('n1').commands.clear();
    await checkpoint();
    await cluster.advance(1_000);
    expect(troubles()).toEqual([null, null, null]);
  });

  const exploring = (command: 'store' | 'draw' | 'clear', crashes: number) =>
    explore({ seeds: 1, machine }, async ({ cluster, injectFaults }) => {
      await injectFaults(1);
      await cluster.node('n3').commands[command]();
      for (const id of cluster.ids.slice(0, crashes)) cluster.crash(id);
    });

  it.each([
    ['store', 0],
    ['draw', 0],
    ['store', 1],
  ] as const)('fail explore after %s, with %i nodes down', async (command, crashes) => {
    await expect(exploring(command, crashes)).rejects.toThrow('seed 1 failed: the replicas differ');
  });

  it.each([1, 2, 3])('are not reported for a sound machine with %i nodes down', async (crashes) => {
    await expect(exploring('clear', crashes)).resolves.toBeUndefined();
  });
});

it('explore fails if only one replica differs', async () => {
  let applied = 0;
  const machine = defineMachine({
    ...base,
    commands: { store: ({ counts }) => counts.set('odd', ++applied % 2) },
  });
  const explored = explore({ seeds: 1, machine }, async ({ cluster, injectFaults }) => {
    await injectFaults(1);
    await cluster.node('n1').commands.store();
  });
  await expect(explored).rejects.toThrow('the replicas differ');
});

it('a command that the leader lacks fails alone, for a member and for its client', async () => {
  const withCommands = <More>(more: More) =>
    defineMachine({
      ...base,
      commands: {
        add: ({ counts }) => counts.update('all', (count = 0) => count + 1),
        ...(more as { reset(): void }),
      },
    });
  const newer = withCommands({ reset() {} });
  const { cluster } = await start(newer);
  for (const id of ['n1', 'n2']) await restartWith(cluster, id, withCommands({}));
  cluster.crash('n3');
  await cluster.leader();
  await restartWith(cluster, 'n3', newer);
  const client = await cluster.connect({ id: 'page' });
  for (const id of ['n1', 'n2']) cluster.cut('page', id);
  let count = 0;
  for (const {
    commands: { add, reset },
  } of [cluster.node('n3'), client]) {
    const reason = {
      code: 'ENCODING',
      outcome: 'not-applied',
      message: expect.stringMatching(/the leader refused.*reset/),
    };
    expect(await Promise.allSettled([add(), reset(), add(), reset(), add()])).toMatchObject([
      { value: ++count },
      { reason },
      { value: ++count },
      { reason },
      { value: ++count },
    ]);
  }
});

it('a write that is resent to a node with a stricter schema keeps its result if it was applied', async () => {
  const refused: number[] = [];
  let onApply = () => {};
  const withMaximum = (max: number) => {
    function validate(value: number) {
      if (value <= max) return { value };
      refused.push(value);
      return { issues: [{ message: 'too much' }] };
    }
    return defineMachine({
      ...base,
      commands: {
        add: {
          schema: { '~standard': { version: 1, validate } } as InputSchema<number>,
          run({ counts }, amount: number) {
            onApply();
            return counts.update('all', (count = 0) => count + amount);
          },
        },
      },
    });
  };
  const { cluster } = await start(withMaximum(1_000));
  await restartWith(cluster, 'n2', withMaximum(10));
  const { commands } = await cluster.connect({ id: 'page', nodes: ['n1', 'n2'] });
  cluster.cut('page', 'n2');
  await commands.add(1);
  cluster.heal();
  // The reply to the first write is lost, and the later writes never reach n1.
  const isCut = new Promise<void>((resolve) => {
    onApply = () => resolve(cluster.cut('page', 'n1'));
  });
  const applied = commands.add(100);
  await isCut;
  expect(await Promise.allSettled([applied, commands.add(200), commands.add(2)])).toMatchObject([
    { value: 101 },
    { reason: { code: 'BAD_OPTION', outcome: 'not-applied' } },
    { value: 103 },
  ]);
  expect(refused).toEqual([100, 200]);
});

it('a command of a version that the node lacks is refused before the log, because no schema has checked it', async () => {
  const { cluster } = await start(defineMachine({ ...base, commands: {} }), { nodes: 1 });
  const newer = defineMachine({ ...base, version: 2, commands: { reset: { run: { 2: () => {} } } } });
  const client = await cluster.connect();
  await expect(client.execute(newer.command('reset', undefined))).rejects.toMatchObject({
    outcome: 'not-applied',
    message: expect.stringContaining('version 2'),
  });
});

describe('a handler that fails', () => {
  const machine = defineMachine({
    ...base,
    commands: {
      parse: () => JSON.parse('{'),
      text() {
        // biome-ignore lint/style/useThrowOnlyError: a handler may throw anything
        throw 'a text';
      },
      promise: (): unknown => Promise.resolve(),
    },
  });

  it.each([
    ['parse', expect.any(SyntaxError)],
    ['text', 'a text'],
    ['promise', expect.any(Error)],
  ] as const)('is logged with its command %s and its error, also in a replay', async (command, error) => {
    const { cluster, logger } = await start(machine, { nodes: 1 });
    await expect(cluster.node('n1').commands[command]()).rejects.toMatchObject({ code: 'MACHINE_FAILED' });
    await restartWith(cluster, 'n1', machine);
    const line = [
      expect.stringContaining(`(command ${command})`),
      expect.objectContaining({ command, error }),
    ];
    expect(logger.error.mock.calls).toEqual([line, line]);
  });

  it('has its entry in the answer of /status', async () => {
    await using node = await openSmalti({
      inMemory: true,
      machine,
      http: '127.0.0.1:0',
      logger: { error() {} },
    });
    await expect(node.commands.parse()).rejects.toThrow();
    const index = node.group.status().machineFailure?.at.index;
    for (const path of ['/status', `/status?digest=${index}`])
      expect(await (await fetch(`http://${node.servers.http}${path}`)).text()).toContain(
        `failed at entry ${index}`,
      );
  });
});
