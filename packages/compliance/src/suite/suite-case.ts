/** One test of a compliance suite: a plain function, which any test runner can run. */
export interface SuiteCase {
  /** A stable identifier, such as `log-store/reset-keeps-suffix`. */
  readonly id: string;
  /** The requirement that the case checks, as a sentence. */
  readonly title: string;
  /** The abilities that the case requires. */
  readonly requires: readonly string[];
  /** The required abilities that the plugin did not declare. If there are any, the case is skipped. */
  readonly missing: readonly string[];
  /** Runs the case, and rejects if it fails. Cases are independent and may run in any order. */
  readonly run: () => Promise<void>;
  /**
   * Returns the reason why the last `run` resolved without making its check, such as a missing tool. Returns
   * null if the check was made.
   */
  readonly skipReason?: () => string | null;
}

/** The functions needed from a test runner. Vitest, Jest, Mocha and node:test all provide them. */
export interface Runner {
  /** Groups the tests that `body` registers under one name. */
  describe(name: string, body: () => void): unknown;
  /** Registers one test, which fails if its function rejects. */
  it: {
    (title: string, run: () => Promise<void>): unknown;
    /** Registers a test that is reported as skipped. */
    skip(title: string, run: () => Promise<void>): unknown;
  };
}

/**
 * Registers the cases with a test runner under one name. A case that cannot run is shown as skipped, with its
 * reason. A last test prints all skipped cases and their reasons as one warning. Jest cannot skip a test that
 * has started, so it counts a case as passed if that case finds out only then that it cannot run.
 *
 * @example
 * ```ts
 * import { type LogStoreFactory, logStoreSuite, registerCases } from '@smalti/compliance';
 * import { describe, it } from 'vitest';
 *
 * declare const factory: LogStoreFactory;
 * registerCases({ describe, it }, 'my store', logStoreSuite(factory));
 * ```
 */
export function registerCases({ describe, it }: Runner, name: string, cases: readonly SuiteCase[]): void {
  describe(name, () => {
    for (const each of cases) {
      if (each.missing.length === 0) it(each.title, testOf(each));
      else it.skip(`${each.title} (${skipReasonOf(each)})`, each.run);
    }
    it('lists the cases that were skipped', async () => warnOfSkipped(cases));
  });
}

/** Returns the reason why a case cannot run, or why its last run made no check. Otherwise returns null. */
export function skipReasonOf({ missing, skipReason }: SuiteCase): string | null {
  return missing.length > 0 ? `not declared: ${missing.join(', ')}` : (skipReason?.() ?? null);
}

/** Prints the skipped cases, by their reason. Most test runners show only their number. */
function warnOfSkipped(cases: readonly SuiteCase[]): void {
  const skipped = cases.filter((each) => skipReasonOf(each) !== null);
  if (skipped.length === 0) return;
  const lines = [...new Set(skipped.map(skipReasonOf))].map((reason) => {
    const ids = skipped.filter((each) => skipReasonOf(each) === reason).map(({ id }) => id);
    return `- ${reason} (${ids.join(', ')})`;
  });
  const heading = `skipped ${skipped.length} of ${cases.length} compliance cases, so their rules are untested:`;
  process.emitWarning([heading, ...lines].join('\n'), 'SkippedCasesWarning');
}

/** Vitest and node:test pass a test's context as an argument, and Mocha passes it as `this`. */
type TestContext = { skip?(reason: string): void } | undefined;

function testOf({ run, skipReason }: SuiteCase): () => Promise<void> {
  // Jest and Mocha would take a declared parameter for a `done` callback.
  return async function (this: TestContext, ...args: TestContext[]) {
    await run();
    const reason = skipReason?.() ?? null;
    if (reason !== null) (args[0] ?? this)?.skip?.(reason);
  };
}

/** A failed case. */
export interface CaseFailure {
  readonly id: string;
  readonly error: unknown;
}

/**
 * Runs the applicable cases sequentially, and returns the failures. Use it in scripts, or to check that a
 * planted bug is detected. It prints the skipped cases and their reasons as one warning.
 */
export async function failuresOf(cases: readonly SuiteCase[]): Promise<readonly CaseFailure[]> {
  const failures: CaseFailure[] = [];
  for (const { id, missing, run } of cases) {
    if (missing.length > 0) continue;
    try {
      await run();
    } catch (error) {
      failures.push({ id, error });
    }
  }
  warnOfSkipped(cases);
  return failures;
}
