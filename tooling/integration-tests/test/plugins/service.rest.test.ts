import { registerCases, type StateMachineFactory, stateMachineSuite } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger, toNetworkId, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import {
  defineMachine,
  defineService,
  type MachineCommand,
  type MachineMap,
  type MachineQuery,
  mapOf,
  type ReadonlyMachineMap,
} from '@smalti/machine';
import { nodePlatform } from '@smalti/platform-node';
import { createNode } from '@smalti/raft';
import { memoryStore } from '@smalti/storage-memory';
import { wsTransport } from '@smalti/transport-ws';
import { describe, expect, it, onTestFinished } from 'vitest';
import { faultyService } from '../../src/faulty-service.ts';

type Factory = StateMachineFactory<MachineCommand, MachineQuery, unknown>;

const KEYS = ['a', 'b', 'c', 'd'];
const seeds = THOROUGH ? 5 : 1;

it('a composed node runs a service', async () => {
  const platform = nodePlatform({ logger: silentLogger });
  const transport = await wsTransport({ ...platform, listen: '127.0.0.1:0' });
  const store = memoryStore({ ...platform, node: toPeerId('n1') });
  const node = createNode({ network: toNetworkId('example'), platform, store, transport });
  onTestFinished(() => node.close());
  const group = await node.join({
    keys: [new Uint8Array(32).fill(7)],
    machine: faultyService(),
    sync: [logReplay()],
    peers: { n1: transport.address },
    bootstrap: true,
  });
  const fill = faultyService.command('fill', { key: 'a', length: 36 });
  const { result } = await group.execute(fill);
  await expect(group.execute(faultyService.command('mistake', 'a'))).rejects.toMatchObject({
    cause: { reason: 'exception' },
  });
  await expect(group.feed(fill)).rejects.toMatchObject({ code: 'BAD_OPTION' });
  expect(await group.query(faultyService.query('id', 'a'))).toMatchObject({ result });
  await group.execute(faultyService.command('scheduleMistake', 'b'));
  const listFailed = () => faultyService.scheduled(group).list({ state: 'failed' });
  await expect.poll(listFailed, { timeout: 20_000 }).toMatchObject([{ key: 'b', name: 'mistake' }]);
});

const factory: Factory = {
  abilities: ['rejects', 'snapshot'],
  create: faultyService,
  command(random) {
    const key = random.pick(KEYS);
    if (random.chance(0.02)) return faultyService.command('clear', undefined);
    return random.chance(0.2)
      ? faultyService.command('mistake', key)
      : faultyService.command('fill', { key, length: 36 });
  },
  query: (random) => faultyService.query('id', random.pick(KEYS)),
};

registerCases(
  { describe, it },
  'a service with random and throwing handlers',
  stateMachineSuite(factory, { seeds }),
);

it('the suite fails if no command of a service succeeds', async () => {
  const cases = stateMachineSuite({ ...factory, command: () => faultyService.command('mistake', 'a') });
  await expect(cases.find(({ id }) => id === 'state-machine/deterministic')?.run()).rejects.toThrow(
    /no command of the service succeeded.*a mistake/,
  );
});

const counters = {
  name: 'example.com/counters',
  state: { counts: mapOf<number>() },
  commands: {
    // Before the switch, an input of another type must not make the handler throw.
    add: ({ counts }: { counts: MachineMap<number> }, key: string) =>
      counts.update(String(key), (count = 0) => count + 1),
  },
  queries: { count: ({ counts }: { counts: ReadonlyMachineMap<number> }, key: string) => counts.get(key) },
};
const [before, after] = [
  defineMachine(counters),
  defineService({ ...counters, version: 2, logWritesSince: 2 }),
];
const switching: Factory = {
  abilities: ['snapshot', 'versions'],
  create: after,
  command: (random) => after.command('add', random.pick(KEYS)),
  query: (random) => after.query('count', random.pick(KEYS)),
  older: { create: before, command: (random) => before.command('add', random.pick(KEYS)) },
};

registerCases(
  { describe, it },
  'a service that replaces a defined machine',
  stateMachineSuite(switching, { seeds }).filter(({ id }) => THOROUGH || /versions|poison/.test(id)),
);
