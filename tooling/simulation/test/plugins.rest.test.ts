import { THOROUGH } from '@smalti/config/thorough';
import { cursor, toClusterId, toPeerId } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { SimRandom, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { draw } from '../src/run/plan.ts';
import { runPlan } from '../src/run/run-plan.ts';
import { fetchCodec } from '../src/world/strategies/async-fetch-messages.ts';
import { StrategyFaults } from '../src/world/strategies/strategy-faults.ts';

describe('third-party sync strategies', () => {
  it.runIf(THOROUGH)('bring a follower up to date, although they sometimes misbehave', async () => {
    const plan = draw('plugins', { lengthMs: 4_000 });
    const plugins = { first: true, choose: 'first' } as const;
    const settings = { ...plan.settings, founding: 'first', plugins, quiet: false } as const;
    const faults = Array.from({ length: 3 }, (_, i) => [
      { at: 1_000 * i, fault: 'wiped disk', params: { target: `n${(i % 5) + 1}` }, forMs: 0 },
      {
        at: 1_000 * i + 100,
        fault: 'unruly way',
        params: { target: `n${(i % 5) + 1}`, misbehavior: 'asks for what is refused' },
        forMs: 900,
      },
    ]).flat();
    const outcome = await runPlan({ ...plan, settings, faults });
    expect(outcome.violation).toBeNull();
    expect(outcome.counts.faults['unruly way']).toBeGreaterThan(0);
    expect(outcome.counts.sessions).toBeGreaterThan(0);
  });
});

/** A sync host that grants every request, including forbidden ones. */
function lenientHost(): object {
  const grant = (): void => {};
  let now = 0;
  return {
    // Each reading of the clock is a second later.
    clock: { now: () => (now += 1_000) },
    position: cursor(2, 20),
    verified: cursor(2, 10),
    ceiling: 30,
    committed: cursor(2, 10),
    timing: { heartbeatMs: 100 },
    log: { base: cursor(1, 5), last: cursor(2, 10), available: { first: 6, last: 10 }, read: grant },
    snapshots: null,
    verify: () => [],
    append: (_: unknown, done: unknown) => typeof done === 'function' && done(null),
    install: grant,
    setCommitted: grant,
    report: grant,
    start: grant,
    wakeAfter: grant,
    sendTo: () => false,
    broadcast: () => [],
  };
}

describe('a misbehaving strategy', () => {
  it('fails the run if it is given something forbidden', () => {
    const violated: string[] = [];
    const faults = new StrategyFaults({
      random: new SimRandom('lenient'),
      framer: () => new Framer(toClusterId('5'.repeat(32)), simHasher),
      violated: (what) => violated.push(what),
    });
    const strategy = faults.wrap({
      createSession: () => ({ poll: () => 'pending', receive: () => {} }),
    } as never);
    const host = lenientHost() as never;
    const session = strategy.createSession(host, cursor(2, 20), 30 as never, []);
    session.poll(host);
    expect(faults.counts.attempts).toBe(0);
    faults.misbehavior = 'asks for what is refused';
    for (let i = 0; i < 200; i++) session.poll(host);
    expect(new Set(violated).size).toBeGreaterThan(10);
    expect(violated).toContain('to commit above the ceiling: got nothing, expected SYNC_REFUSED');
  });

  it('fails the run if it continues after an action that should end it', () => {
    const violated: string[] = [];
    const hooks = {
      random: new SimRandom('deaf'),
      framer: () => null,
      violated: (what: string) => violated.push(what),
    };
    const faults = new StrategyFaults(hooks);
    const strategy = faults.wrap({
      createSession: () => ({ poll: () => 'pending', receive: () => {} }),
    } as never);
    const host = lenientHost() as never;
    const session = strategy.createSession(host, cursor(2, 20), 30 as never, []);
    faults.misbehavior = 'throws at a message';
    expect(() => session.receive('hi' as never, toPeerId('n2'), host)).toThrow('planted');
    session.poll(host);
    expect(violated).toEqual(['a session throws at a message, and is polled once more']);
  });
});

it('the codec of asyncFetch decodes its own messages, and nothing else', () => {
  const root = 'a'.repeat(64) as never;
  const messages = [
    { kind: 'entries', nonce: 7, first: 1, last: 9, maxBytes: 100 },
    { kind: 'chunks', nonce: 7, root, names: [root] },
    { kind: 'delivery', nonce: 7, pieces: [Uint8Array.of(1, 2)] },
  ] as const;
  for (const message of messages) expect(fetchCodec.decode(fetchCodec.encode(message))).toEqual(message);
  expect(() => fetchCodec.decode(Uint8Array.of(9, 1))).toThrow();
});

it('a group keeps its guarantees while a rolling restart adds, changes and removes a strategy', async () => {
  const plan = draw('rolling', { nodes: 3, lengthMs: 5_000 });
  // A node must have loaded its state before its next restart.
  const loads = { maxMs: 500 };
  const settings = { ...plan.settings, founding: 'first', windowBytes: 1, quiet: false, loads } as const;
  const faults = [['relay/1'], ['relay/2'], []].flatMap((added, round) =>
    ['n1', 'n2', 'n3'].map((target, i) => ({
      at: 600 + 450 * (3 * round + i),
      fault: 'other strategies',
      params: { target, added },
      forMs: 0,
    })),
  );
  const outcome = await runPlan({ ...plan, settings, faults });
  expect(outcome.violation).toBeNull();
  expect(outcome.counts.faults['other strategies']).toBe(9);
  expect(outcome.counts.sessions).toBeGreaterThan(0);
});
