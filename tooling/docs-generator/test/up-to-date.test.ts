import { expect, it } from 'vitest';
import { placesIn } from '../src/fill-page.ts';
import { GENERATED } from '../src/generated.ts';
import { pages } from '../src/pages.ts';

it.each(pages().map((page) => [page.path, page] as const))(
  "%s has what 'pnpm generate' puts there",
  (_, page) => {
    expect(page.text).toBe(page.filled);
  },
);

it('everything that is generated has a place', () => {
  const places = pages().flatMap(({ text }) => placesIn(text));
  expect(places.toSorted()).toEqual(Object.keys(GENERATED).sort());
});
