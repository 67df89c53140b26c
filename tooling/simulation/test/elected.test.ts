import type { Member } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { expect, it } from 'vitest';
import { mayLead } from '../src/invariants/elected-by-a-majority.ts';

const [a, b, c] = ['a', 'b', 'c'].map((id) => ({ id, incarnation: id.repeat(32), address: id })) as [
  Member,
  Member,
  Member,
];

const configurationAt = (index: number, voters: Member[], outgoing: Member[] = []) => ({
  index,
  term: 2,
  configuration: { voters, outgoing, learners: [] },
});

/**
 * The configurations of a node that is demoted through a joint configuration (two entries). Another change
 * follows.
 */
const demoted = {
  key: keyOf(c),
  configurations: [
    configurationAt(1, [a, b, c]),
    configurationAt(10, [a, b], [a, b, c]),
    configurationAt(11, [a, b]),
    configurationAt(12, [a, b]),
  ],
};

it('a former voter may lead while it does not know that its demotion is committed, whatever follows that', () => {
  expect(mayLead(demoted, 13, 9)).toBe(true);
  expect(mayLead(demoted, 13, 10)).toBe(true);
});

it('a former voter may not lead once it knows', () => {
  expect(mayLead(demoted, 13, 11)).toBe(false);
  expect(mayLead(demoted, 13, 12)).toBe(false);
});
