import type { ApplyContext } from '@smalti/core';
import { expect, it } from 'vitest';
import { KvMachine, type KvResult } from '../../../src/index.ts';
import { type KvLimits, OUT_OF_MEMORY } from '../../../src/machine/budget.ts';
import type { ScriptEngine } from '../../../src/machine/scripts/engine.ts';
import type { ScriptEffects } from '../../../src/machine/scripts/operations.ts';
import { ScriptFork } from '../../../src/machine/scripts/script-fork.ts';
import type { KvStep } from '../../../src/machine/types.ts';
import { StoredState } from '../../generated-sequences/stored-state.ts';

const EXPIRED_KEYS = 40;
const CONTEXT = { time: 100, at: { index: EXPIRED_KEYS + 1 }, version: 4 } as ApplyContext;
const NO_OP = { op: 'srem', key: 'set', members: ['absent'] } as const;
const WRITE = { op: 'sadd', key: 'set', members: ['a'] } as const;

/** Returns a machine with more expired keys than a script removes. */
function machineWithExpiredKeys(): KvMachine {
  const machine = new KvMachine();
  for (let number = 0; number < EXPIRED_KEYS; number++)
    machine.apply(
      { op: 'set', key: `${number}`, value: '', when: 'always', expiry: 1, get: false },
      { time: 0 },
    );
  return machine;
}

function prepare(steps: readonly KvStep[], limits?: KvLimits) {
  const results: KvResult[] = [];
  const engine: ScriptEngine = {
    compile: () => null,
    run(_, host) {
      results.push(...steps.map((step) => host.run(step)));
      return '+OK\r\n';
    },
  };
  const deps = { machine: machineWithExpiredKeys(), now: () => 0, loadEngine: async () => engine };
  const fork = new ScriptFork(deps, engine, { maxCommandBytes: 1 << 20, maxMs: 1 });
  const request = { op: 'eval', mode: 'write', sha: 'a', source: '', keys: [], args: [] } as const;
  const { command } = fork.prepare(limits === undefined ? request : { ...request, limits }, CONTEXT);
  return { effects: command as ScriptEffects, results, state: new StoredState(fork.machine) };
}

function stateAfter(effects: ScriptEffects): StoredState {
  const replica = machineWithExpiredKeys();
  replica.apply(effects, CONTEXT);
  return new StoredState(replica);
}

it('writes that change nothing stay out of the effects, and replicas remove the same expired keys as the fork', () => {
  const { effects, state } = prepare([NO_OP, WRITE, WRITE, NO_OP]);
  expect(effects.steps).toEqual([WRITE]);
  expect(stateAfter(effects).differences(state)).toEqual([]);
});

it('a no-op that release 0.3.0 has logged still removes 8 expired keys', () => {
  const { effects, state } = prepare([]);
  expect(stateAfter({ ...effects, steps: [NO_OP] }).differences(state)).toHaveLength(8);
});

it('after a no-op, as after any write, a script is not refused for lack of memory halfway', () => {
  const full = { work: 1_000, allowance: 0, spent: 0, spare: 10_000 };
  const remove = { ...NO_OP, members: WRITE.members };
  expect(prepare([WRITE], full).results).toEqual([OUT_OF_MEMORY]);
  expect(prepare([NO_OP, WRITE, remove], full).results.map(({ kind }) => kind)).toEqual([
    'integer',
    'integer',
    'integer',
  ]);
});
