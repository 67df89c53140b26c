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
 * reason. Jest cannot skip a test that has started. Under Jest, if a case finds out only after its start that
 * it cannot run, the reason is therefore printed as a warning.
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
      const { title, missing, run } = each;
      if (missing.length === 0) it(title, testOf(each));
      else it.skip(`${title} (not declared: ${missing.join(', ')})`, run);
    }
  });
}

/** Vitest and node:test pass a test's context as an argument, and Mocha passes it as `this`. */
type TestContext = { skip?(reason: string): void } | undefined;

function testOf({ title, run, skipReason }: SuiteCase): () => Promise<void> {
  // Jest and Mocha would take a declared parameter for a `done` callback.
  return async function (this: TestContext, ...args: TestContext[]) {
    await run();
    const reason = skipReason?.() ?? null;
    if (reason === null) return;
    if (args[0]?.skip === undefined) process.emitWarning(`skipped "${title}": ${reason}`);
    (args[0] ?? this)?.skip?.(reason);
  };
}

/** A failed case. */
export interface CaseFailure {
  readonly id: string;
  readonly error: unknown;
}

/**
 * Runs the applicable cases sequentially, and returns the failures. Use it in scripts, or to check that a
 * planted bug is detected.
 */
export async function failuresOf(cases: readonly SuiteCase[]): Promise<readonly CaseFailure[]> {
  const failures: CaseFailure[] = [];
  for (const { id, missing, run, skipReason } of cases) {
    if (missing.length > 0) continue;
    try {
      await run();
      if (skipReason?.()) process.emitWarning(`skipped ${id}: ${skipReason()}`);
    } catch (error) {
      failures.push({ id, error });
    }
  }
  return failures;
}
