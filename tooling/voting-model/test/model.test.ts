import { needs } from '@smalti/config/requirements';
import { describe, expect, it } from 'vitest';
import { CHECKS } from '../src/searches.ts';
import { search } from '../src/spin.ts';

describe('the model', needs('spin', 'compiler'), () => {
  it.each(CHECKS)('$name: $expected', { timeout: 1_200_000 }, ({ macros, expected }) => {
    expect(search(macros)).toMatchObject({ kind: expected });
  });
});
