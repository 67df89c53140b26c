import { check, same } from './expect.ts';
import type { SuiteCase } from './suite-case.ts';

/** Returns the required abilities that were not declared. */
export function undeclaredAbilities<Ability extends string>(
  requires: readonly Ability[],
  declared: readonly Ability[],
): readonly Ability[] {
  return requires.filter((ability) => !declared.includes(ability));
}

/**
 * Returns a case that checks that the suite knows every declared ability. A misspelt ability would otherwise
 * skip its cases silently.
 */
export function abilityCase(suite: string, declared: readonly string[], known: readonly string[]): SuiteCase {
  return {
    id: `${suite}/abilities`,
    title: 'declares abilities that the suite knows, each once',
    requires: [],
    missing: [],
    run: async () => {
      const unknown = declared.filter((ability) => !known.includes(ability));
      check(
        unknown.length === 0,
        `unknown abilities: ${unknown.join(', ')}; expected some of ${known.join(', ')}`,
      );
      same(new Set(declared).size, declared.length, 'the number of distinct abilities');
    },
  };
}
