import { type Index, type MemberKey, SmaltiError } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import type { GroupMessage } from '@smalti/wire';
import { beforeEach, describe, expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { DepartureQueue } from '../../src/members/departure-queue.ts';
import { encodeChange } from '../../src/members/member-codec.ts';
import { MemberRequests } from '../../src/members/member-requests.ts';
import { GroupMembers } from '../../src/members/members.ts';
import { configuration, key, member } from '../engine/support/members.ts';

const EVERY_MS = 100;

/** The messages that node a sent. */
let output: (readonly [MemberKey, GroupMessage])[];
let bonded: MemberKey[];
let leader: MemberKey | null;
/** The members in the log of node a. */
let named: readonly string[];
let sim: Simulation;
/** The reason why a leader refuses a transfer. */
let refused: string | null;

beforeEach(() => {
  output = [];
  bonded = [];
  named = [];
  sim = new Simulation();
  refused = 'nobody else is there';
});

function createRequests(first: MemberKey | null, tickets = {}): MemberRequests {
  leader = first;
  const context = {
    self: key('a'),
    platform: sim.node('a').ports as never,
    consensus: {
      ...UNINITIALIZED_CONSENSUS,
      configuration: configuration(named),
      transfer: () => refused,
      get leads() {
        return leader === key('a');
      },
      get leader() {
        return leader === key('a') ? null : leader;
      },
    },
    send: (to: MemberKey, body: GroupMessage) => output.push([to, body]) > 0,
    offlineReason: () => null,
    wake: () => {},
  };
  const places = {
    bonded: () => bonded,
    addresses: () => [],
    found: () => {},
    isPlace: () => true,
    unknown: () => {},
  };
  const done = () => 0 as Index;
  const planner = {
    startRequestedChange: done,
    checkCanChange: done,
    retire: done,
    removeLearners: done,
    successor: () => null,
  };
  const departures = new DepartureQueue(
    context,
    planner,
    { isLeaving: () => true, isEphemeral: () => false },
    EVERY_MS,
  );
  return new MemberRequests(context, EVERY_MS, places, planner, departures, tickets);
}

describe('a membership request', () => {
  it.each([null, key('b')])(
    'that could not be sent goes to the first peer that connects: %j leads',
    (first) => {
      const requests = createRequests(first);
      const asked = requests.ask({ type: 'transfer', to: null });
      const before = output.length;
      bonded = [key('c')];
      requests.rebonded(key('c'));
      // If the leader is known, a new peer connection does not trigger an extra request.
      const now = first === null ? [[key('c'), expect.objectContaining({ type: 'member-request' })]] : [];
      expect(output.slice(before)).toEqual(now);
      requests.close(() => new SmaltiError('GROUP_CLOSED', 'closed'));
      return expect(asked).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
    },
  );

  it.each([key('a'), key('b')])(
    'for a transfer goes to no other peer once it has gone to %s',
    async (first) => {
      refused = null;
      const requests = createRequests(first);
      const asked = requests.ask({ type: 'transfer', to: null });
      bonded = [key('b'), key('c')];
      leader = null;
      requests.rebonded(key('c'));
      await sim.runFor(3 * EVERY_MS);
      expect(new Set(output.map(([to]) => to))).toEqual(new Set(first === key('a') ? [] : [first]));
      leader = key('c');
      await sim.runFor(EVERY_MS);
      await expect(asked).resolves.toBe(0);
    },
  );

  it('for a transfer waits on a member until the leader is known', async () => {
    named = ['a', 'b', 'c'];
    bonded = [key('b'), key('c')];
    const asked = createRequests(null).ask({ type: 'transfer', to: null });
    await sim.runFor(3 * EVERY_MS);
    expect(output).toEqual([]);
    leader = key('b');
    await sim.runFor(3 * EVERY_MS);
    expect(new Set(output.map(([to]) => to))).toEqual(new Set([key('b')]));
    leader = key('c');
    await sim.runFor(EVERY_MS);
    await expect(asked).resolves.toBe(0);
  });

  it.each([
    ['not-leader', key('b')],
    ['no-successor', key('a')],
  ])('is refused as %s if %s leads: only the first reason is temporary', (refusal, first) => {
    const body = {
      type: 'member-request',
      id: 3,
      changes: [],
      force: false,
      transfer: true,
      to: 'd',
    } as const;
    createRequests(first).received(key('c'), body);
    expect(output).toEqual([[key('c'), expect.objectContaining({ type: 'member-reply', id: 3, refusal })]]);
  });
});

it.each([
  [undefined, 'admits', []],
  [true, 'admits', []],
  [false, 'refuses', ['ticket']],
  [new Error('expired'), 'refuses', ['ticket']],
])('a checkJoiner that resolves with %s %s the node', async (result, _, refusals) => {
  const requests = createRequests(key('a'), { checkJoiner: async () => result });
  const changes = [encodeChange({ type: 'add', member: member('c') })];
  requests.received(key('c'), {
    type: 'member-request',
    id: 3,
    changes,
    force: false,
    transfer: false,
    to: null,
  });
  await sim.settle();
  expect(output.flatMap(([, body]) => Reflect.get(body, 'refusal') || [])).toEqual(refusals);
});

it.each([
  [{ address: 'x'.repeat(10_000) }, /an address must have at most/],
  [{ address: '0.0.0.0:1' }, /give an address that peers can reach/],
  [{ preference: 'lazy' as 'normal' }, /invalid preference lazy/],
  [{ id: 'not a name' }, /cannot add the node/],
])('a node to be added cannot have %j, and no request is sent', async (wrong, why) => {
  const transport = { isPlace: (address: string) => address !== '0.0.0.0:1' };
  const consensus = { consensus: UNINITIALIZED_CONSENSUS };
  const members = new GroupMembers(
    createRequests(key('b')),
    consensus,
    transport,
    () => null,
    null,
    {} as never,
  );
  const added = members.add({ ...member('d'), ...wrong });
  await expect(added).rejects.toMatchObject({ code: 'BAD_OPTION', message: expect.stringMatching(why) });
  expect(output).toEqual([]);
});
