import { undeclaredAbilities } from './abilities.ts';
import { ComplianceError } from './expect.ts';
import { CaseSkipped } from './skip.ts';
import type { SuiteCase } from './suite-case.ts';

/** The description of a case, in any suite. */
interface CaseFacts {
  readonly id: string;
  readonly title: string;
  readonly requires?: readonly string[];
  /** True if the case runs with each seed, and not only with the first. */
  readonly seeded?: boolean;
}

/** The settings that all cases of a suite share. */
interface SuiteFacts {
  readonly name: string;
  readonly abilities?: readonly string[];
  /** The seeds of a suite that has randomized cases. */
  readonly random?: { readonly firstSeed: number; readonly seeds: number };
}

/**
 * Returns the runnable form of a case. Every failure becomes a `ComplianceError` that names the case, its
 * seed and its rule. A case that calls `skip` resolves, and keeps the reason for the report.
 */
export function bindCase(
  { name, abilities = [], random }: SuiteFacts,
  { id, title, requires = [], seeded = false }: CaseFacts,
  run: (seed: number) => Promise<void>,
): SuiteCase {
  const { firstSeed = 1, seeds = 1 } = random ?? {};
  let skipReason: string | null = null;
  return {
    id: `${name}/${id}`,
    title,
    requires,
    missing: undeclaredAbilities(requires, abilities),
    skipReason: () => skipReason,
    async run() {
      skipReason = null;
      for (let seed = firstSeed; seed < firstSeed + (seeded ? seeds : 1) && skipReason === null; seed++) {
        try {
          await run(seed);
        } catch (cause) {
          if (cause instanceof CaseSkipped) skipReason = cause.message;
          else {
            const where = random === undefined ? `${name}/${id}` : `${name}/${id}, seed ${seed}`;
            const finding = cause instanceof ComplianceError ? cause.message : String(cause);
            throw new ComplianceError(`${where}: ${finding}\nThe broken rule: ${title}`, { cause });
          }
        }
      }
    },
  };
}
