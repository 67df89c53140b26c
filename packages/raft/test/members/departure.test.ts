import { SmaltiError } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { expect, it, vi } from 'vitest';
import { Departure } from '../../src/members/departure.ts';
import type { MemberRequests } from '../../src/members/member-requests.ts';
import { configuration, key } from '../engine/support/members.ts';

const timing = { heartbeatMs: 100, electionMinMs: 1_000 };
const unanswered: Pick<MemberRequests, 'ask'> = {
  ask: (_, { signal } = {}) =>
    new Promise((_resolve, reject) => {
      signal?.addEventListener('abort', () => reject(new SmaltiError('ABORTED', 'aborted')));
    }),
};

it.each([
  [15_000, 'makes no progress', []],
  [25_000, 'stalls after one change', [10_000]],
  [60_000, 'keeps changing', [10_000, 20_000, 30_000, 40_000, 50_000]],
])(
  'an ephemeral voter closes without an answer after %i ms if the group %s',
  async (limitMs, _, changeTimes) => {
    const sim = new Simulation();
    const view = { configurationIndex: 1 };
    const consensus = { view, leader: key('b'), configuration: configuration(['a', 'b', 'c']) };
    const context = { self: key('a'), platform: sim.node('a').ports, consensus, note() {} };
    const deps = { presences: { isConnected: () => true, announce() {} } };
    const departure = new Departure(
      { ephemeral: true, timing } as never,
      context as never,
      unanswered,
      deps as never,
    );
    for (const ms of changeTimes) sim.schedule(ms, 'the members change', () => view.configurationIndex++);
    const close = vi.fn();
    departure.beforeClose(close);
    await sim.runFor(limitMs - 500);
    expect(close).not.toHaveBeenCalled();
    await sim.runFor(1_000);
    expect(close).toHaveBeenCalledOnce();
  },
);

it.each([
  ['waits to give its vote to a learner that works', false],
  ['does not wait for a learner that is stalled or loading', true],
])('a durable voter that closes %s', async (_, isStalled) => {
  const sim = new Simulation();
  const consensus = {
    view: { configurationIndex: 1 },
    leader: key('b'),
    configuration: configuration(['a', 'b', 'c'], ['d']),
  };
  const context = { self: key('a'), platform: sim.node('a').ports, consensus, note() {} };
  const facts = {
    isStalled: (member: unknown) => isStalled && member === key('d'),
    isEphemeral: () => false,
    targetVoters: () => null,
  };
  const departure = new Departure(
    { policy: { replacesVoters: true }, timing } as never,
    context as never,
    unanswered,
    { presences: { isConnected: () => true, announce() {} }, facts } as never,
  );
  const close = vi.fn();
  departure.beforeClose(close);
  await sim.runFor(100);
  expect(close).toHaveBeenCalledTimes(isStalled ? 1 : 0);
});
