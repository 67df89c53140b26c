import { type Index, SmaltiError } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { AdminOperation } from '../../src/api/admin-operations.ts';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import type { EngineView } from '../../src/engine/view.ts';
import { ChangePlanner } from '../../src/members/change-planner.ts';
import { encodeChange } from '../../src/members/member-codec.ts';
import { MemberRequests } from '../../src/members/member-requests.ts';
import { GroupMembers } from '../../src/members/members.ts';
import { configuration, key, member } from '../engine/support/members.ts';

const n4 = { id: 'n4', incarnation: 'd4'.repeat(16), address: '10.0.0.4:9001' };

it('membership changes and transfers are audited with their requester, whatever the result', async () => {
  const reported: AdminOperation[] = [];
  const failures: (SmaltiError | null)[] = [null, new SmaltiError('TIMEOUT', 'late'), null];
  const requests = {
    ask: async () => {
      const failure = failures.shift();
      if (failure) throw failure;
      return 7;
    },
  };
  const members = new GroupMembers(
    requests as never,
    {} as never,
    {},
    () => null,
    (order) => reported.push(order),
    {} as never,
  );
  expect(await members.add(n4, { by: 'me' })).toBe(7);
  await expect(members.remove('n3')).rejects.toMatchObject({ code: 'TIMEOUT' });
  await members.transfer('n2', { by: 'me' });
  await expect(members.remove('not a name')).rejects.toMatchObject({ code: 'BAD_OPTION' });
  expect(reported).toMatchObject([
    { order: 'members', detail: `add n4@${n4.incarnation}`, by: 'me', error: null },
    { order: 'members', detail: 'remove n3', by: 'the program', error: { code: 'TIMEOUT' } },
    { order: 'transfer', detail: 'transfer to n2', by: 'me', error: null },
    { order: 'members', detail: 'remove not a name', by: 'the program', error: { code: 'BAD_OPTION' } },
  ]);
});

describe('a call of members from JavaScript', () => {
  const ask = vi.fn(async () => 7);
  const leave = vi.fn();
  const transport = { isPlace: (address: string) => address.includes(':') };
  // biome-ignore lint/suspicious/noExplicitAny: the calls have the wrong types on purpose
  const members: any = new GroupMembers({ ask } as never, {} as never, transport, () => null, null, {
    leave,
  } as never);
  beforeEach(() => void vi.clearAllMocks());

  it.each<[string, unknown[], string]>([
    [
      'add',
      [{ ...n4, incarnation: undefined }],
      'its incarnation is missing: pass { id, incarnation, address }',
    ],
    ['add', [{ ...n4, id: undefined }], 'its id is missing'],
    ['add', [{ ...n4, id: 4 }], 'its id must be a string'],
    ['add', [{ ...n4, address: undefined }], 'its address is missing'],
    ['add', ['n4'], 'its id is missing'],
    ['add', [], 'its id is missing'],
    ['change', [[{ type: 'add', member: { id: 'n4' } }]], 'its incarnation is missing'],
    ['promote', [n4], 'node is a string'],
    ['demote', [], 'node is a string'],
    ['remove', ['n4', null], 'options must be an object'],
    ['remove', ['n4', { force: 'false' }], 'invalid option force: must be a boolean'],
    ['transfer', [n4], 'must be named by a string'],
    ['transfer', ['n4', { by: 4 }], 'invalid option by: must be a string'],
    ['setVoters', [], 'must be an odd number'],
    ['leave', [{ drain: Promise.resolve() }], 'invalid option drain: must be a function'],
  ])('is refused, and changes nothing: %s %j', async (method, args, text) => {
    await expect(members[method](...args)).rejects.toMatchObject({
      code: 'BAD_OPTION',
      outcome: 'not-applied',
      message: expect.stringContaining(text),
    });
    expect(ask).not.toHaveBeenCalled();
    expect(leave).not.toHaveBeenCalled();
  });

  it('gives a member of change the default preference, as add does', async () => {
    await members.change([{ type: 'add', member: n4 }]);
    const changes = [{ type: 'add', member: { ...n4, preference: 'normal' } }];
    expect(ask).toHaveBeenCalledWith({ type: 'change', changes, force: false }, {});
  });
});

it('the leader audits a node’s own request once, but not an operation from another node', () => {
  const reported: AdminOperation[] = [];
  const view = { configuration: configuration(['a']), configurationIndex: 7 as Index, changing: true };
  const consensus = {
    ...UNINITIALIZED_CONSENSUS,
    leads: true,
    view: view as Partial<EngineView> as EngineView,
    // A change that is already in effect adds no entry.
    change: (): Index => {
      view.configurationIndex = 8 as Index;
      return 8 as Index;
    },
  };
  const { ports } = new Simulation().node('a');
  const context = {
    self: key('a'),
    platform: ports as never,
    consensus,
    send: () => true,
    offlineReason: () => null,
    wake: () => {},
  };
  const places = {
    bonded: () => [],
    addresses: () => [],
    found: () => {},
    isPlace: (address: string) => address !== '0.0.0.0:1',
    unknown: () => {},
  };
  const options = {
    voters: null,
    policy: null,
    ordered: (order: AdminOperation) => reported.push(order),
  };
  const planner = new ChangePlanner(options, { ...context, note: () => {} }, {} as never, {} as never, 100);
  const requests = new MemberRequests(context, 100, places, planner, {} as never, {});
  const request = (id: number, own: boolean, { address } = member('d')): void => {
    const changes = [encodeChange({ type: 'add', member: { ...member('d'), address } })];
    const body = { type: 'member-request', id, changes, force: false, transfer: false, to: null } as const;
    requests.received(key('d'), own ? { ...body, own, asOf: 0 as Index } : body);
  };
  request(1, true);
  request(2, true);
  expect(reported).toEqual([
    { order: 'members', detail: `add ${key('d')}`, by: `d itself, from ${member('d').address}`, error: null },
  ]);
  view.configurationIndex = 7 as Index;
  request(3, false);
  expect(reported).toHaveLength(1);
  // This request gives a wildcard address, which is useless to peers: a node that dials 0.0.0.0 reaches
  // itself.
  view.configurationIndex = 7 as Index;
  request(4, true, { ...member('d'), address: '0.0.0.0:1' });
  expect(reported[1]?.by).toBe('d itself');
  requests.close(() => new SmaltiError('GROUP_CLOSED', 'closed'));
});
