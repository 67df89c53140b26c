import { type Member, toIncarnation, toPeerId } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { expect, it } from 'vitest';
import { autopilot, type MemberView } from '../../src/index.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map((id) => ({
  id: toPeerId(id),
  incarnation: toIncarnation('0f'.repeat(16)),
  address: id,
  preference: 'normal',
})) as [Member, Member, Member];

function decide(full: boolean) {
  const close = { role: 'learner', silentMs: 0, lag: 0, closeMs: 10_000 } as const;
  const others: MemberView[] = [n2, n3].map((member) => ({
    ...close,
    key: keyOf(member),
    member,
    full: full && member === n3,
  }));
  const configuration = { voters: [n1], outgoing: [], learners: [n2, n3] };
  return autopilot().decide({ self: keyOf(n1), configuration, others });
}

it('a learner without free memory is not promoted, because it would block all writes', () => {
  expect(decide(false)).toHaveLength(2);
  expect(decide(true)).toBeNull();
});

it.each(['learner', 'voter'] as const)('the decision for each %s does not depend on their order', (role) => {
  const members = ['n1', 'n2', 'n3', 'n4'].map((id) => ({ ...n1, id: toPeerId(id), address: id }));
  const [self, ...rest] = members as [Member, ...Member[]];
  const configuration =
    role === 'voter'
      ? { voters: members, outgoing: [], learners: [] }
      : { voters: [self], outgoing: [], learners: rest };
  const others = rest.map((member) => {
    return { key: keyOf(member), member, role, silentMs: 0, lag: 0, closeMs: 10_000 };
  });
  const wanted = [others, others.toReversed()].map((each) =>
    autopilot()
      .decide({ self: keyOf(self), configuration, others: each })
      ?.map((change) => (change.type === 'add' ? '' : `${change.type} ${change.node.slice(0, 2)}`)),
  );
  const expected = role === 'voter' ? ['demote n4'] : ['promote n2', 'promote n3'];
  expect(wanted).toEqual([expected, expected]);
});
