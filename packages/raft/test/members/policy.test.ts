import { expect, it } from 'vitest';
import { autopilot, type MemberView } from '../../src/index.ts';
import { configuration, key, member, nameOf } from '../engine/support/members.ts';

const CLOSED = { silentMs: 2_000, departed: true };
const SILENT = { silentMs: 2_000 };
const LOST = { silentMs: 60_000 };

interface Case {
  /** The names of the voters, the leader first. Names that start with `e` are ephemeral. */
  readonly voters: string;
  readonly learners?: string;
  /** Default 3. */
  readonly target?: number | null;
  /** How members differ from one that responds and has kept up for long. */
  readonly states?: Record<string, Partial<MemberView>>;
}

function decide({ voters, learners, target = 3, states = {} }: Case): string {
  const [self = '', ...followers] = voters.split(' ');
  const reserve = learners?.split(' ') ?? [];
  const others = [...followers, ...reserve].map((name): MemberView => {
    const role = reserve.includes(name) ? 'learner' : 'voter';
    const closeMs = states[name]?.silentMs ? 0 : 10_000;
    const ephemeral = name.startsWith('e');
    return {
      key: key(name),
      member: member(name),
      role,
      silentMs: 0,
      lag: 0,
      closeMs,
      ephemeral,
      ...states[name],
    };
  });
  const changes = autopilot().decide({
    self: key(self),
    ephemeral: self.startsWith('e'),
    configuration: configuration([self, ...followers], reserve),
    others,
    ...(target === null ? {} : { targetVoters: target }),
  });
  return (changes ?? [])
    .map((change) => (change.type === 'add' ? 'add' : `${change.type} ${nameOf(change.node as never)}`))
    .join(', ');
}

const preferring = (name: string, preference: 'reluctant' | 'observer') => ({
  [name]: { member: { ...member(name), preference } },
});

it.each<[string, Case, string]>([
  ['promotes durable learners first', { voters: 'a', learners: 'e1 e2 x y' }, 'promote x, promote y'],
  [
    'ranks a reluctant durable learner above an ephemeral one',
    { voters: 'a b', learners: 'e1 x', states: preferring('x', 'reluctant') },
    'promote x',
  ],
  [
    'replaces a closed durable voter with a durable learner',
    { voters: 'a b c', learners: 'e1 x', states: { c: CLOSED } },
    'promote x, demote c',
  ],
  [
    'never replaces a closed durable voter with an ephemeral learner',
    { voters: 'a b c', learners: 'e1', states: { c: { ...CLOSED, ...LOST } } },
    '',
  ],
  [
    'does not hurry to replace a durable voter in order to grow',
    { voters: 'a b c', learners: 'e1 e2', target: 5, states: { c: SILENT } },
    '',
  ],
  [
    'replaces a lost durable voter with an ephemeral learner',
    { voters: 'a b c', learners: 'e1', states: { c: LOST } },
    'promote e1, demote c',
  ],
  ['leaves the durable voters their majority', { voters: 'a b e1', learners: 'e2', states: { b: LOST } }, ''],
  [
    'replaces a lost durable voter that is in a minority',
    { voters: 'e1 e2 a', learners: 'e3', states: { a: LOST } },
    'promote e3, demote a',
  ],
  [
    'replaces an ephemeral voter while a durable one restarts',
    { voters: 'a b c d e1', learners: 'e2', target: 5, states: { d: CLOSED, e1: SILENT } },
    'promote e2, demote e1',
  ],
  ['keeps a restarting durable voter above the target', { voters: 'a b c e1 e2', states: { c: CLOSED } }, ''],
  [
    'demotes a closed durable voter above the target if all are durable',
    { voters: 'a b c d f', states: { c: CLOSED } },
    'demote c',
  ],
  [
    'evens out with an ephemeral voter',
    { voters: 'a e1 x y', target: 5, states: { x: CLOSED } },
    'demote e1',
  ],
  ['evens out with an ephemeral leader', { voters: 'e1 a b c' }, 'demote e1'],
  ['moves a vote back from a follower first', { voters: 'e1 e2 a', learners: 'b' }, 'promote b, demote e2'],
  ['moves a vote back from the leader last', { voters: 'e1 a b', learners: 'c' }, 'promote c, demote e1'],
  [
    'moves no vote to a learner that has just returned',
    { voters: 'a b e1', learners: 'c', states: { c: { closeMs: 100 } } },
    '',
  ],
  [
    'moves no vote to an observer',
    { voters: 'a b e1', learners: 'c', states: preferring('c', 'observer') },
    '',
  ],
  [
    'moves no vote to a member that an operator demoted',
    { voters: 'a b e1', learners: 'c', states: { c: { demoted: true } } },
    '',
  ],
  [
    'promotes a demoted member if no other can make the number odd',
    { voters: 'a b', learners: 'c', states: { c: { demoted: true } } },
    'promote c',
  ],
  [
    'demotes a closed ephemeral voter without a replacement',
    { voters: 'e1 e2 e3', states: { e3: CLOSED } },
    'demote e3',
  ],
  [
    'waits for a replacement that is catching up',
    { voters: 'e1 e2 e3', learners: 'e4', states: { e3: CLOSED, e4: { closeMs: 0 } } },
    '',
  ],
  [
    'keeps an unreachable ephemeral voter without a replacement',
    { voters: 'e1 e2 e3', states: { e3: LOST } },
    '',
  ],
  ['grows from one ephemeral voter to two', { voters: 'e1', learners: 'e2' }, 'promote e2'],
  [
    'gives the vote of a sole ephemeral voter to a durable learner',
    { voters: 'e1', learners: 'a' },
    'promote a, demote e1',
  ],
  ['does not leave a durable voter dependent on one ephemeral voter', { voters: 'a e1' }, 'demote e1'],
  ['leaves two ephemeral voters alone', { voters: 'e1 e2' }, ''],
  ['grows to three without a target', { voters: 'a b', learners: 'e1 e2 e3', target: null }, 'promote e1'],
  ['keeps a durable majority without a target', { voters: 'a b e1', learners: 'e2 e3', target: null }, ''],
  [
    'grows within a durable majority',
    { voters: 'a b c', learners: 'e1 e2', target: null },
    'promote e1, promote e2',
  ],
  [
    'gives up a durable majority for a target',
    { voters: 'a b e1', learners: 'e2 e3', target: 5 },
    'promote e2, promote e3',
  ],
  ['does not grow beyond a target of one', { voters: 'e1', learners: 'e2', target: 1 }, ''],
  ['does not make a sole durable voter depend on a second', { voters: 'a', learners: 'e1' }, ''],
])('the autopilot %s', (_, group, expected) => {
  expect(decide(group)).toBe(expected);
});

const stalledFor = (stalledMs: number, silentMs = 0) => ({ stalledMs, silentMs, closeMs: 0 });

it.each<[string, Case, string]>([
  ['keeps its vote at first', { voters: 'a b c', learners: 'd', states: { c: stalledFor(59_000) } }, ''],
  [
    'is swapped after replaceAfterMs',
    { voters: 'a b c', learners: 'd', states: { c: stalledFor(60_000) } },
    'promote d, demote c',
  ],
  [
    'is not swapped sooner if it is ephemeral and silent',
    { voters: 'e1 e2 e3', learners: 'e4', states: { e3: stalledFor(9_000, 9_000) } },
    '',
  ],
  [
    'keeps the group from growing',
    { voters: 'a b c', learners: 'd f', target: 5, states: { c: stalledFor(9_000) } },
    '',
  ],
  ['is not promoted', { voters: 'a b c', learners: 'd', states: { c: LOST, d: { stalledMs: 1 } } }, ''],
  ['is not removed', { voters: 'a b c', learners: 'e1', states: { e1: stalledFor(1e8, 1e8) } }, ''],
  [
    'is the first to go from an even number of voters',
    { voters: 'a b c d', states: { b: stalledFor(1) } },
    'demote b',
  ],
])('a stalled member %s', (_, group, changes) => {
  expect(decide(group)).toBe(changes);
});
