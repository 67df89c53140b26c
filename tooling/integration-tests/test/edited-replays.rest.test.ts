import { seeds } from '@smalti/config/thorough';
import { expect, it } from 'vitest';
import { editHandler } from '../src/edited-replays/scenario.ts';

it.each(seeds([1, 2, 3, 4, 6, 8], 30))(
  'an edited handler changes no acknowledged balance, with seed %i',
  (seed) => expect(editHandler(seed)).resolves.toBeUndefined(),
);
