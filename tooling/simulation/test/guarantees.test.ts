import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PROMISES } from '../src/product/promises.ts';

/** A table row of the page ends with the name of its check. */
const CHECK = /\| `([^`]+)` \|$/gm;

it('docs/reference/guarantees.md and the simulation name the same checks', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/guarantees.md'), 'utf8');
  const named = new Set([...page.matchAll(CHECK)].map(([, name]) => name));
  expect([...named].sort()).toEqual(Object.keys(PROMISES).sort());
});
