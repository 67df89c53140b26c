import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkHazards, parseHazards } from '../src/hazards.ts';
import { format, readRepository, repositoryRoot } from '../src/repository.ts';

const document = (text: string) => ({ path: 'docs/internals/hazards.md', text });
const test = (title: string) => ({
  path: 'packages/x/test/x.test.ts',
  text: `it(${JSON.stringify(title)}, () => {});`,
});
const table = '| H1 | a | b |\n| H2, H3 | a | b |';

describe('the table of hazards', () => {
  it('agrees with the tests of this repository', () => {
    const path = 'docs/internals/hazards.md';
    const text = readFileSync(join(repositoryRoot, path), 'utf8');
    expect(parseHazards(text)).toHaveLength(53);
    expect(checkHazards({ path, text }, readRepository().files).map(format)).toEqual([]);
  });

  it('is refused if it claims more or less than the tests cover', () => {
    const all = [test('H1: nothing is lost'), test('H2 and H3: both')];
    expect(checkHazards(document(table), all)).toEqual([]);
    expect(checkHazards(document(table), [test('H1 and H2: both'), test('H9: new')]).map(format)).toEqual([
      'docs/internals/hazards.md:2: no test is named after H3',
      'docs/internals/hazards.md: H9 has no row, but has tests in packages/x/test/x.test.ts',
    ]);
  });
});
