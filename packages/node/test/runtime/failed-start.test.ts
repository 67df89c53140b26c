import { noopMachine, SmaltiError, silentLogger } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { memberSettings } from '../../src/embedded/member-options.ts';
import { NO_KEY, noTransport } from '../../src/runtime/no-peer-port.ts';
import type { NodeDeps } from '../../src/runtime/node-deps.ts';
import { NodeRuntime } from '../../src/runtime/node-runtime.ts';
import type { MemberSettings } from '../../src/settings/settings.ts';

const neverSettling = () => new Promise<void>(() => {});

function failingStores(): never {
  throw new SmaltiError('STORAGE_FAILED', 'injected');
}

/** Starts a node, and returns the state of that call after a minute, with the node's warnings. */
async function start(changes: Partial<MemberSettings>, deps: NodeDeps): Promise<string[]> {
  const sim = new Simulation({ microtaskTurns: 64 });
  const { ports } = sim.node('n1');
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (text: string) => void warnings.push(text), with: () => logger };
  const settings = { ...memberSettings({ data: 'unused' }), data: '', ...changes };
  let state = 'waiting';
  NodeRuntime.start(settings, NO_KEY.keys, logger, { online() {} }, undefined, {
    ...deps,
    ports,
    withoutMetrics: true,
  }).catch((error: SmaltiError) => {
    state = error.code;
  });
  await sim.complete(new Promise<void>((resolve) => ports.clock.setTimer(60_000, resolve)), 120_000);
  return [state, ...warnings];
}

it.each([
  ['never settles', neverSettling, [expect.stringMatching(/^close of none timed out after 5000 ms/)]],
  ['is synchronous', () => undefined as never, []],
])('a failed start reports its cause if the close of the transport %s', async (_, close, warnings) => {
  const plugins = { transport: () => ({ ...noTransport(), close }) };
  expect(await start({ listen: 'n1:1', plugins }, { memoryStores: failingStores })).toEqual([
    'STORAGE_FAILED',
    ...warnings,
  ]);
});

it('a failed start names a state machine that does not close', async () => {
  const machine = () => ({ ...noopMachine(), close: neverSettling });
  expect(await start({ machine }, { memoryStores: failingStores })).toEqual([
    'waiting',
    expect.stringMatching(/^close of the state machine .* has not finished after 5000 ms/),
  ]);
});
