import type { SuiteCase } from './suite-case.ts';

/** Ends a case that cannot run with this plugin, harness or system. The message is the reason. */
export class CaseSkipped extends Error {}

/** Ends the running case, which is then reported as skipped. */
export function skip(reason: string): never {
  throw new CaseSkipped(reason);
}

/** Returns a case that resolves if it calls `skip`, and keeps the reason for the report. */
export function skippable(each: SuiteCase): SuiteCase {
  let reason: string | null = null;
  return {
    ...each,
    skipReason: () => reason,
    async run() {
      reason = null;
      try {
        await each.run();
      } catch (error) {
        // The suites wrap an error to add the case's id and seed.
        const thrown = error instanceof Error ? (error.cause ?? error) : error;
        if (!(thrown instanceof CaseSkipped)) throw error;
        reason = thrown.message;
      }
    },
  };
}
