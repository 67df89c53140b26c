import { expect, it } from 'vitest';
import { sectionNames } from '../src/fill-page.ts';
import { SECTION_GENERATORS } from '../src/generated.ts';
import { regeneratePages } from '../src/pages.ts';

it.each(regeneratePages().map((page) => [page.path, page] as const))(
  "%s matches the output of 'pnpm generate'",
  (_, page) => {
    expect(page.text).toBe(page.filled);
  },
);

it('every generated section is used by a page', () => {
  const places = regeneratePages().flatMap(({ text }) => sectionNames(text));
  expect(places.toSorted()).toEqual(Object.keys(SECTION_GENERATORS).sort());
});
