import { expect, it } from 'vitest';
import { format } from '../src/repository.ts';
import { checkWalks } from '../src/walks.ts';
import { sampleRepo } from './fixture.ts';

const repository = sampleRepo({
  'packages/raft/src/driver.ts': `
    export class Driver { step() { onlyCalled(); } #persist() {} }
    export interface Log { write(): void }
    // function onlyMentioned() {}
    function advanceCommit() {}`,
  'packages/raft/test/fake.ts': 'export class FakeDriver {}',
});
const check = (text: string) => checkWalks({ path: 'page.md', text }, repository).map(format);
const walk = (body: string) => `## Packages\n\`ignored\`\n## The path of a write\n${body}\n`;

it.each([
  'Driver',
  'Driver.step',
  'Driver.#persist',
  'Log.write',
  'advanceCommit',
  'raft/src/engine',
  'driver.ts',
  '@smalti/raft',
])('a walk may name %s', (name) => {
  expect(check(walk(`See \`${name}\`.`))).toEqual([]);
});

it.each([
  'Driver.write',
  'Driver.persist',
  'driver.step',
  'onlyCalled',
  'onlyMentioned',
  'FakeDriver',
  'river.ts',
  '@smalti/none',
])('a walk must not name %s', (name) => {
  expect(check(walk(`See \`${name}\`.`))).toEqual([
    expect.stringContaining(`page.md:4: ${name} was not found`),
  ]);
});

it('a wrong name in a diagram is reported', () => {
  expect(check(walk('```\nthe leader: Driver.step ─▶ proposals.turn\nraiseCommit\n```'))).toEqual([
    expect.stringContaining('page.md:5: proposals.turn was not found'),
    expect.stringContaining('page.md:6: raiseCommit was not found'),
  ]);
});

it('a page whose walks have lost their headings is reported', () => {
  expect(check('## A write\n`Driver`')).toEqual([expect.stringContaining('has no names')]);
});
