import type { ApplyContext } from '@smalti/core';
import { expect, it } from 'vitest';
import { KvMachine } from '../../../src/index.ts';
import { type KvLimits, OUT_OF_MEMORY } from '../../../src/machine/budget.ts';
import type { ScriptEngine } from '../../../src/machine/scripts/engine.ts';
import { ScriptFork } from '../../../src/machine/scripts/script-fork.ts';

const CONTEXT = { time: 100, at: { index: 1 }, version: 5 } as ApplyContext;
const MESSAGE = { kind: 'channel', channel: 'c', payload: 'm' } as const;

/** Runs a slow script, and returns its effects. */
function prepare(limits: KvLimits, script: (host: Parameters<ScriptEngine['run']>[1]) => void) {
  const engine: ScriptEngine = {
    compile: () => null,
    run(_, host) {
      script(host);
      return '+OK\r\n';
    },
  };
  const deps = { machine: new KvMachine(), now: () => 0, loadEngine: async () => engine };
  const fork = new ScriptFork(deps, engine, { maxCommandBytes: 1 << 20, maxMs: 1 });
  const request = { op: 'eval', mode: 'write', sha: 'a', source: '', keys: [], args: [], limits } as const;
  const slices = fork.prepareSlowly(request, CONTEXT);
  for (;;) {
    const next = slices.next();
    if (next.done) return next.value;
  }
}

it('a script can publish while memory is full, and its first write is still refused', () => {
  const effects = prepare({ work: 1_000, allowance: 0, spent: 0, spare: 10_000 }, (host) => {
    host.publish(MESSAGE);
    host.publish(MESSAGE);
    expect(host.run({ op: 'sadd', key: 'set', members: ['a'] })).toBe(OUT_OF_MEMORY);
  });
  expect(effects).toMatchObject({ aborted: false, steps: [MESSAGE, MESSAGE] });
});

it('the messages of a slow script count as work, because every node applies them', () => {
  const publishing = (count: number) =>
    prepare({ work: 1_000, allowance: 10_000, spent: 0, spare: 0 }, (host) => {
      for (let number = 0; number < count; number++) host.publish(MESSAGE);
    });
  expect(publishing(100)).toMatchObject({ aborted: false });
  expect(publishing(1_000)).toMatchObject({ aborted: true, reply: expect.stringMatching(/too large/) });
});
