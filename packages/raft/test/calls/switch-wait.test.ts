import { cursor, SmaltiError } from '@smalti/core';
import { toClientSessionId } from '@smalti/core-internal';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { resolveLimits } from '../../src/api/defaults.ts';
import { Admission } from '../../src/calls/admission.ts';
import { Backlog } from '../../src/calls/backlog.ts';
import { Commands } from '../../src/calls/commands.ts';
import { HandleCalls } from '../../src/calls/handle-calls.ts';
import type { RequestKind } from '../../src/calls/request.ts';

const [INVALID, GROWING] = [0xfe, 0xff];
const OTHER_SESSION = {
  type: 'given',
  id: { session: toClientSessionId('ab'.repeat(16)), sequence: 1 },
  through: 0,
} as const;

/** The conversion adds 100 to a command's only byte. */
function createHarness() {
  const sim = new Simulation();
  const { ports } = sim.node('n');
  const limits = resolveLimits({});
  const state = { awaitsSwitch: true };
  const context = {
    platform: ports as never,
    limits,
    applied: () => cursor(0, 0),
    offlineReason: () => null,
    wake() {},
  };
  const commands = new Commands(
    '00'.repeat(8),
    context,
    new Admission(ports.clock, limits, new Backlog(ports.clock, limits)),
    {
      wants: () => false,
      defersAll: true,
      awaitsSwitch: () => state.awaitsSwitch,
      toOutgoing([value = 0]) {
        if (value === INVALID) throw new SmaltiError('REJECTED', 'invalid input');
        return value === GROWING ? new Uint8Array(limits.maxCommandBytes + 1) : Uint8Array.of(value + 100);
      },
    },
  );
  const [calls, errors] = [new HandleCalls(), [] as unknown[]];
  const send = (
    value: number,
    { kind = { type: 'session' } as RequestKind, timeoutMs = 10_000, onError = () => {} } = {},
  ) =>
    commands.send([Uint8Array.of(value)], kind, calls, { timeoutMs }, (error) => {
      errors.push([error?.code, error?.outcome === 'unknown']);
      onError();
    });
  const settle = (): void => {
    state.awaitsSwitch = false;
    commands.releaseIfSettled();
  };
  const dequeue = () => commands.dequeue(100, 1e6).map((request) => request.commands[0]?.[0]);
  return { sim, commands, errors, send, settle, dequeue };
}

it('sends no command before the switch has settled, and then converts all in their order', () => {
  const { commands, send, settle, dequeue } = createHarness();
  for (const value of [1, 2]) send(value);
  commands.releaseIfSettled();
  expect(dequeue()).toEqual([]);
  settle();
  send(3);
  expect(dequeue()).toEqual([101, 102, 3]);
});

it('fails a waiting command at its timeout, as not applied', async () => {
  const { sim, commands, errors, send, settle, dequeue } = createHarness();
  send(1, { timeoutMs: 50 });
  await sim.runFor(200);
  settle();
  expect([errors, dequeue(), commands.bytes]).toEqual([[['OFFLINE', false]], [], 0]);
});

it('fails only the commands that have no old form, or that outgrow the limit in it', () => {
  const { errors, send, settle, dequeue } = createHarness();
  send(INVALID, { onError: () => void send(2) });
  for (const value of [GROWING, 1]) send(value);
  settle();
  expect(errors).toEqual([
    ['REJECTED', false],
    ['COMMAND_TOO_LARGE', false],
  ]);
  expect(dequeue()).toEqual([101, 102]);
});

it('keeps the command of another session behind an earlier one, although a command between them has failed', () => {
  const { send, settle, dequeue } = createHarness();
  for (const value of [1, INVALID]) send(value);
  send(3, { kind: OTHER_SESSION });
  settle();
  expect(dequeue()).toEqual([101]);
});
