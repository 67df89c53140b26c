import { expect, it } from 'vitest';
import { format } from '../src/repository.ts';
import { checkBlockTags } from '../src/style.ts';
import { sampleRepo } from './fixture.ts';

const PATH = 'packages/core/src/a.ts';
const check = (text: string) => checkBlockTags(sampleRepo({ [PATH]: text })).map(format);

it.each([
  ['/** Opens it. @throws Error always. */', '1: @throws'],
  ['/** @param a the first. @param b the second. */', '1: @param'],
  ['\n/**\n * Is `true` or\n * `false` @defaultValue\n * `true`\n */', '4: @defaultValue'],
])('a tag in the middle of a line is reported: %j', (text, place) => {
  expect(check(text)).toEqual([`${PATH}:${place} must start its own line of the comment`]);
});

it.each([
  '/** @throws Error always. */',
  '/**\n * Opens it.\n * @throws Error always.\n */',
  '/** See {@link open}, `a @param b` and @types/node. */',
  "const sample = '/** Opens it. @throws Error always. */';",
])('%j is accepted', (text) => {
  expect(check(text)).toEqual([]);
});
