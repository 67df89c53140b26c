import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { CallQueue } from '../../src/gateway/call-queue.ts';
import { Gateway } from '../../src/gateway/gateway.ts';
import { gatewayDeps } from './gateway-deps.ts';

const MIB = 1024 * 1024;
const LIMIT = 128 * MIB;
const SET: KvCommand = { op: 'set', key: 'k', value: 'v', when: 'always', expiry: 'never', get: false };
const DEL: KvCommand = { op: 'del', keys: ['k'] };

function setUp(freeBytes: number, retainedBytes: number) {
  const sim = new Simulation();
  const { clock, random } = sim.node('n1').ports;
  const machine = new KvMachine();
  const memory: Record<string, unknown> = {};
  const report = (bytes: number, retained?: number) => {
    const use = { used: LIMIT - bytes, limit: LIMIT, state: 80 * MIB, retained };
    memory.tightest = { voter: 'n2', bytes, limit: LIMIT, retained, use };
    memory.full = bytes > 0 ? [] : ['n2'];
  };
  report(freeBytes, retainedBytes);
  const group = { memory, status: () => ({ machineVersion: { inForce: machine.version } }) };
  const gateway = new Gateway(gatewayDeps({ machine, memory, group, ports: { clock, random } }));
  const sent: string[] = [];
  const submit = ({ op }: KvCommand, done: (error: null, executed: object) => void) =>
    clock.setTimer(sent.push(op), () => done(null, {}));
  const queue = new CallQueue({ gateway, handle: { submit } as never, clock, maxWaitingBytes: MIB });
  const execute = (command: KvCommand, options = {}) =>
    queue.execute(command, options, false).catch((error) => error);
  return { sim, gateway, report, sent, execute };
}

it('a write waits for the end of a checkpoint, and later calls keep their order', async () => {
  const { sim, report, sent, execute } = setUp(0, 30 * MIB);
  const calls = Promise.all([execute(DEL), execute(SET), execute(DEL)]);
  await sim.runFor(8_000);
  expect(sent).toEqual(['del']);
  report(30 * MIB);
  expect([await sim.complete(calls), sent]).toEqual([
    [{}, {}, {}],
    ['del', 'set', 'del'],
  ]);
});

it('a write that has waited in vain is refused before its timeout, and the error names the checkpoint', async () => {
  const { sim, execute } = setUp(0, 30 * MIB);
  expect(await sim.complete(execute(SET, { timeoutMs: 20_000 }))).toMatchObject({
    code: 'OUT_OF_MEMORY',
    outcome: 'not-applied',
    message: expect.stringMatching(/a checkpoint keeps 30.0 MiB.*try again/),
  });
  expect(sim.now).toBeCloseTo(18_000, -2);
});

it.each([
  ['fits', 10, 30, false, false],
  ['would not fit afterwards either', -31, 30, false, false],
  ['comes from a ticket holder, whose limit is lower', 10, 30, true, true],
  ['comes from a ticket holder, and would not fit afterwards', 5, 10, true, false],
])('a write that %s', (_, freeMiB, retainedMiB, isLimited, waits) => {
  expect(setUp(freeMiB * MIB, retainedMiB * MIB).gateway.awaitsCheckpoint(SET, isLimited)).toBe(waits);
});

it('a job ends with its progress, result or error at once, because its lease may be shorter than the checkpoint', async () => {
  const { sim, sent, execute } = setUp(0, 30 * MIB);
  const lease = { name: 'q', id: 'job', token: 1 };
  const calls = [
    execute({ op: 'progress', ...lease, value: '1' }),
    execute({ op: 'finish', ...lease, result: '1' }),
    execute({ op: 'failjob', ...lease, delay: 0, reason: 'why' }),
  ];
  await sim.runFor(100);
  expect(sent).toEqual(['progress', 'finish', 'failjob']);
  await Promise.all(calls);
});

it.each([
  ['a small part of the limit', 60, 6],
  ['what the checkpoint will free', 4, 3],
])('a script that has waited may take no more than %s', (_, retainedMiB, allowanceMiB) => {
  const script: KvCommand = { op: 'eval', mode: 'write', sha: 'a', source: null, keys: [], args: [] };
  const verdict = setUp(0, retainedMiB * MIB).gateway.admit(script);
  expect(verdict).toMatchObject({ command: { limits: { allowance: allowanceMiB * MIB } } });
});
