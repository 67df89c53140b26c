import type { Index, MemberKey } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import type { ChangeRefusal } from '../../src/engine/membership/membership.ts';
import { DepartureQueue } from '../../src/members/departure-queue.ts';
import { configuration, key, nameOf } from '../engine/support/members.ts';

const INSIST_MS = 500;

/**
 * Returns the queue of leader a, which has the voters a to c and the learners x to z, while a change is in
 * progress.
 */
function busyLeader(hasReplacement: (name: string, mayReturn: boolean) => boolean = () => true) {
  const sim = new Simulation();
  const view = { configuration: configuration(['a', 'b', 'c'], ['x', 'y', 'z']) };
  const context = {
    self: key('a'),
    platform: sim.node('a').ports,
    consensus: { ...UNINITIALIZED_CONSENSUS, view },
  };
  const started: string[] = [];
  const withdrawn = new Set<string>();
  let isBusy = true;
  const start = (keys: readonly MemberKey[]): Index => {
    isBusy = keys.length > 0;
    if (isBusy) started.push(keys.map(nameOf).join('+'));
    return 2 as Index;
  };
  const refusal = (reason: ChangeRefusal['reason']): ChangeRefusal => ({ reason, text: reason });
  const queue = new DepartureQueue(
    context as never,
    {
      checkCanChange: () => (isBusy ? refusal('pending') : (1 as Index)),
      retire: (_view, voter, _request, mayReturn) =>
        hasReplacement(nameOf(voter), mayReturn) ? start([voter]) : refusal('no-replacement'),
      removeLearners: start,
    },
    { isLeaving: (member) => !withdrawn.has(nameOf(member)), isEphemeral: () => false },
    INSIST_MS,
  );
  return {
    sim,
    started,
    withdrawn,
    ask: (name: string, remove = true, id = 1) => queue.add({ key: key(name), id, remove, force: false }),
    commit(times: number): void {
      for (let count = 0; count < times; count++) {
        isBusy = false;
        queue.resume();
      }
    },
  };
}

it('serves the other voters, then the leader, and then all learners at once', () => {
  const { ask, commit, started } = busyLeader();
  for (const name of 'xaybzc') expect(ask(name)).toMatchObject([[{ key: key(name) }, { reason: 'pending' }]]);
  commit(5);
  expect(started).toEqual(['b', 'c', 'a', 'x+y+z']);
});

it('does not hold up the others for a voter without a replacement', () => {
  const { ask, commit, started } = busyLeader((name) => name !== 'b');
  for (const name of 'bx') ask(name);
  commit(1);
  expect(started).toEqual(['x']);
});

it('removes neither a member that has withdrawn nor a learner that only closes', () => {
  const { ask, commit, started, withdrawn } = busyLeader();
  for (const name of 'bxy') ask(name);
  ask('z', false);
  withdrawn.add('b').add('x');
  commit(2);
  expect(started).toEqual(['y']);
});

it('treats a durable voter as restarting until it insists on a refused request', async () => {
  const { ask, commit, started, sim } = busyLeader((_, mayReturn) => !mayReturn);
  commit(1);
  ask('b', false, 1);
  // This copy was sent before the refusal arrived.
  ask('b', false, 1);
  await sim.runFor(INSIST_MS);
  ask('b', false, 2);
  expect(started).toEqual([]);
  await sim.runFor(INSIST_MS);
  ask('b', false, 2);
  expect(started).toEqual(['b']);
});
