import { describe, expect, it } from 'vitest';
import { Declarations } from '../src/declarations.ts';

const source = `
export interface Options {
  /** How many. Default 3. */
  readonly count?: number;
  /**
   * Where, as {@link Place}
   * has it.
   */
  readonly place: readonly string[];
}
type Word =
  /** The first. */
  | 'one'
  | 'two';
`;

describe('the declarations of a file', () => {
  const declarations = new Declarations('planted.ts', source);

  it('have members with their types and comments', () => {
    expect(declarations.properties('Options')).toEqual([
      { name: 'count', type: 'number', text: 'How many. Default 3.' },
      { name: 'place', type: 'readonly string[]', text: 'Where, as `Place` has it.' },
    ]);
  });

  it('are refused if a member is undocumented', () => {
    expect(() => declarations.variants('Word')).toThrow("planted.ts: Word: 'two' has no doc comment");
    expect(() => declarations.properties('Word')).toThrow('planted.ts has no interface Word');
  });
});
