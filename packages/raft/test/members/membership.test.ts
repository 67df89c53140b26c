import { type Index, type MemberKey, SmaltiError, type Term } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import type { GroupMessage } from '@smalti/wire';
import { expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { Dialer } from '../../src/members/dialer.ts';
import { Membership } from '../../src/members/membership.ts';
import { PolicyRunner } from '../../src/members/policy-runner.ts';
import { Presences } from '../../src/members/presences.ts';
import { Bonds } from '../../src/peers/bonds.ts';
import { configuration, key, member, TIMING } from '../engine/support/members.ts';

/** Node a, which follows b. */
class World {
  readonly sim = new Simulation();
  readonly sent: (readonly [MemberKey, string])[] = [];
  readonly view = {
    configuration: configuration(['a', 'b']),
    leader: key('b'),
    removed: false,
    changing: false,
    wasEverMember: () => true,
  };
  readonly membership: Membership;

  constructor() {
    const platform = this.sim.node('a').ports as never;
    const context = {
      self: key('a'),
      platform,
      offlineReason: () => null,
      consensus: { ...UNINITIALIZED_CONSENSUS, view: this.view, leader: key('b') },
      send: (to: MemberKey, { type }: GroupMessage) => this.sent.push([to, type]) > 0,
    };
    const transport = { address: 'a:1' };
    const options = {
      timing: TIMING,
      platform,
      transport,
      policy: null,
      preference: 'normal',
      mayJoin: false,
    };
    const bonds = new Bonds();
    const presences = new Presences(context as never, bonds, 10);
    const deps = { bonds, presences, memory: {}, refusal: () => null, removed: () => {} };
    this.membership = new Membership(options as never, context as never, deps as never);
  }
}

it('a member checks its own record after each change, and requests its configured settings', async () => {
  const { sim, sent, view, membership } = new World();
  await sim.runFor(1_000);
  expect(sent).toEqual([]);
  view.configuration = {
    ...view.configuration,
    voters: [{ ...member('a'), preference: 'reluctant' }, member('b')],
  };
  membership.onConfiguration({
    type: 'configuration',
    configuration: view.configuration,
    index: 7 as Index,
    committed: true,
  });
  await sim.runFor(30);
  expect(sent).toEqual([[key('b'), 'member-request']]);
});

it('a transfer is requested again only when the leader may have changed, since a new one would hand over too', async () => {
  const { sim, sent, membership } = new World();
  const asked = membership.members.transfer().catch(() => {});
  const quarter = TIMING.electionMinMs / 4;
  await sim.runFor(quarter - 1);
  expect(sent).toEqual([[key('b'), 'member-request']]);
  await sim.runFor(2);
  expect(sent.length).toBe(2);
  membership.close(() => new SmaltiError('GROUP_CLOSED', 'closed'));
  await sim.complete(asked);
});

it('a node that was reported as unknown stops being so once it has a leader', () => {
  const { membership } = new World();
  const reply = {
    type: 'member-reply',
    id: 0,
    refusal: 'not-a-member',
    text: '',
    index: 0 as Index,
    addresses: [],
  };
  membership.received(key('b'), reply as never);
  expect(membership.isUnknown).toBe(true);
  membership.onRoleChanged(2 as Term);
  expect(membership.isUnknown).toBe(false);
});

it('the most recently reported addresses are dialled, together with those in the log', () => {
  const dialled = new Set<string>();
  const group = {
    dial: (address: string) => void dialled.add(address),
    undial: (address: string) => void dialled.delete(address),
  };
  const dialer = new Dialer(group, member('a').id, () => 'a:1', ['z:1']);
  const places = Array.from({ length: 70 }, (_, i) => `${i}:1`);
  dialer.addLearned(['b:1', ...places.slice(0, 10)]);
  dialer.updateMembers(configuration(['a', 'b']));
  dialer.addLearned(places.slice(10));
  expect([...dialled]).toEqual(['z:1', 'b:1', ...places.slice(-64)]);
});

it('a policy makes no decision between losing leadership and being notified of it', async () => {
  const sim = new Simulation();
  const view = { role: 'follower', changing: false, transferTo: null, configuration: configuration(['a']) };
  const context = {
    self: key('a'),
    platform: sim.node('a').ports,
    consensus: { ...UNINITIALIZED_CONSENSUS, view },
  };
  let decisions = 0;
  const decide = (): null => {
    decisions += 1;
    return null;
  };
  const no = () => false;
  const facts = {
    isFull: no,
    isLeaving: no,
    isEphemeral: no,
    hasDeparted: no,
    isAbsenceAnnounced: no,
    isDemoted: no,
    isStalled: () => false,
    targetVoters: () => null,
  };
  const runner = new PolicyRunner(context as never, { decide }, 10, facts, null);
  runner.onLeadershipChanged(true);
  await sim.runFor(35);
  expect(decisions).toBe(0);
  view.role = 'leader';
  await sim.runFor(10);
  expect(decisions).toBe(1);
  runner.close();
});

it("a policy takes the leader's vote only after its running actions have ended", async () => {
  const sim = new Simulation();
  const view = { role: 'leader', changing: false, transferTo: null, configuration: configuration(['a']) };
  let [isRunning, changeCount] = [true, 0];
  const context = {
    self: key('a'),
    platform: sim.node('a').ports,
    consensus: { ...UNINITIALIZED_CONSENSUS, view, change: () => ++changeCount },
    actionDrain: { mustDelayHandover: () => isRunning },
    note() {},
  };
  const facts = { isLeaving: () => false, isEphemeral: () => true, targetVoters: () => null };
  const decide = () => [{ type: 'demote', node: 'a' } as const];
  const runner = new PolicyRunner(context as never, { decide }, 100, facts as never, null);
  runner.onLeadershipChanged(true);
  await sim.runFor(310);
  expect(changeCount).toBe(0);
  isRunning = false;
  await sim.runFor(25);
  expect(changeCount).toBe(1);
  runner.close();
});
