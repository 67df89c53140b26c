import type { Refusal } from '@smalti/core';
import { check, same } from '../suite/expect.ts';
import type { TransportCase } from './case-list.ts';
import { type MemberOptions, testGroupId } from './member.ts';

function refusedCase(code: Refusal['code'], a: MemberOptions, b: MemberOptions): TransportCase['run'] {
  return async (fixture) => {
    const one = await fixture.member('a', a);
    const other = await fixture.member('b', b);
    one.dial(fixture.addressOf('b'));
    await fixture.until('both report a refusal', () => one.refusals.length > 0 && other.refusals.length > 0);
    same([one.refusals[0]?.code, other.refusals[0]?.code], [code, code], 'the codes');
    for (const { detail } of [...one.refusals, ...other.refusals]) {
      check(detail.includes(': '), `a refusal should say what to do: ${detail}`);
    }
    same([one.peers, other.peers], [[], []], 'the bonds');
  };
}

function acceptedCase(a: MemberOptions, b: MemberOptions, group: number): TransportCase['run'] {
  return async (fixture) => {
    for (const [first, second] of [
      ['a', 'b'],
      ['d', 'c'],
    ] as const) {
      const one = await fixture.member(first, first === 'a' ? a : b);
      const other = await fixture.member(second, first === 'a' ? b : a);
      one.dial(fixture.addressOf(second));
      await fixture.until('a bond', () => one.peers.length === 1 && other.peers.length === 1);
      const groups = [one.bond(second).group, other.bond(first).group];
      same(groups, [testGroupId(group), testGroupId(group)], 'the group');
    }
  };
}

/** Cases for accepting and refusing bonds (peer connections). */
export const refusalCases: readonly TransportCase[] = [
  {
    id: 'wrong-network',
    title: 'refuses a node of another network',
    run: refusedCase('WRONG_NETWORK', { network: 'here' }, { network: 'there' }),
  },
  {
    id: 'unknown-group',
    title: 'refuses a node that asks for a group which is not open',
    run: refusedCase('UNKNOWN_GROUP', { groups: [1] }, { groups: [2] }),
  },
  {
    id: 'wrong-cluster',
    title: 'refuses a node of another cluster',
    run: refusedCase('WRONG_CLUSTER', { cluster: 1 }, { cluster: 2 }),
  },
  {
    id: 'bad-proof',
    title: 'refuses a node with another key',
    run: refusedCase('BAD_PROOF', { keys: [1, 2] }, { keys: [3, 4] }),
  },
  {
    id: 'version-mismatch',
    title: 'refuses a node that has no protocol version in common',
    run: refusedCase('VERSION_MISMATCH', { protocol: { min: 1, max: 2 } }, { protocol: { min: 3, max: 4 } }),
  },
  {
    id: 'key-rotation',
    title: 'accepts any key that both sides list',
    run: acceptedCase({ keys: [9, 8, 7] }, { keys: [1, 7] }, 1),
  },
  {
    id: 'blank-and-born',
    title: 'gives an uninitialized node the id of the existing group, through an id that both know',
    run: acceptedCase({ groups: [5, 2], cluster: 1 }, { groups: [2] }, 5),
  },
  {
    id: 'two-blank',
    title: 'connects two uninitialized nodes through any id that both know',
    run: acceptedCase({ groups: [3, 4] }, { groups: [4] }, 4),
  },
  {
    id: 'oneself',
    title: 'detects that it dialled itself, without reporting an error',
    async run(fixture) {
      const a = await fixture.member('a');
      a.dial(fixture.addressOf('a'));
      await fixture.sleep(300);
      same([a.openedBonds.length, a.refusals], [0, []], 'bonds and refusals');
    },
  },
  {
    id: 'two-processes',
    title: 'refuses a second live process with the identity of one that is bonded, and names it (H35)',
    async run(fixture) {
      const a = await fixture.member('a');
      const first = await fixture.member('b1', { incarnation: 77 });
      first.dial(fixture.addressOf('a'));
      await fixture.until('a bond', () => a.peers.length === 1);
      await fixture.start('b2');
      // A second node, b2, joins under the first node's member name, b1.
      const second = fixture.joinAs('b2', 'b1', { incarnation: 77, boot: 2 });
      second.dial(fixture.addressOf('a'));
      await fixture.until('it was refused', () => second.refusals.length > 0 && a.refusals.length > 0);
      const [refusal] = second.refusals;
      same([refusal?.code, a.refusals[0]?.code], ['ALREADY_BONDED', 'ALREADY_BONDED'], 'the codes');
      check(refusal?.detail.includes('b1') === true, `the refusal should name both: ${refusal?.detail}`);
      await fixture.sleep(300);
      same([a.openedBonds.length, a.closedBonds.length], [1, 0], 'bonds made and ended');
      // The transport may also refuse the duplicate after authentication. Its bonds (peer connections) then
      // close as soon as they are established.
      const codes = second.closedBonds.map(({ reason }) => reason.code);
      same(
        codes,
        Array(second.openedBonds.length).fill('ALREADY_BONDED'),
        "the end reasons of the second process's bonds",
      );
      // The duplicate also dials the first node directly.
      second.dial(fixture.addressOf('b1'));
      await fixture.until('they detect each other', () => first.refusals.length > 0);
      same(first.refusals[0]?.code, 'ALREADY_BONDED', 'the code');
    },
  },
];
