import { expect, it } from 'vitest';
import { sectionNames } from '../src/fill-page.ts';
import { GENERATED } from '../src/generated.ts';
import { pages } from '../src/pages.ts';

it.each(pages().map((page) => [page.path, page] as const))(
  "%s matches the output of 'pnpm generate'",
  (_, page) => {
    expect(page.text).toBe(page.filled);
  },
);

it('every generated section is used by a page', () => {
  const places = pages().flatMap(({ text }) => sectionNames(text));
  expect(places.toSorted()).toEqual(Object.keys(GENERATED).sort());
});
