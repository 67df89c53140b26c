import type { Clock, PluginDescriptor } from '@smalti/core';
import { type SuiteCase, skipReasonOf } from './suite-case.ts';

/** The result of one case. */
export interface CaseReport {
  readonly id: string;
  readonly title: string;
  /** `skipped` means that the case could not run. */
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** Explains why the case was skipped. Other outcomes have no such field. */
  readonly reason?: string;
  /** The required abilities that were not declared. */
  readonly missing: readonly string[];
  /**
   * The reason for a failure, with the expected and actual behaviour and any random seed. Null if the case
   * did not fail.
   */
  readonly error: { readonly name: string; readonly message: string } | null;
  /** The duration in whole milliseconds. Null if the case was skipped or no clock was given. */
  readonly ms: number | null;
}

/**
 * The results of a suite as JSON-compatible data, for storing and comparing. Later releases may add fields.
 * If a field changes its meaning, `format` changes.
 */
export interface ComplianceReport {
  readonly format: 1;
  /** The suite's name, which is the prefix of its case ids. */
  readonly suite: string;
  /** The plugin's descriptor, or null if none was given. */
  readonly plugin: PluginDescriptor | null;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** The results, in suite order. */
  readonly cases: readonly CaseReport[];
}

/** The options of {@link reportOf}. */
export interface ReportOptions {
  /** The descriptor of the tested plugin, which the report names. */
  readonly plugin?: PluginDescriptor;
  /**
   * The clock for timing cases. By default nothing is timed, so that identical runs give identical reports.
   */
  readonly clock?: Pick<Clock, 'now'>;
  /** Called after each case, for showing progress. */
  readonly onCase?: (report: CaseReport) => void;
}

/**
 * Runs a suite sequentially without a test runner, and returns its report. It continues after a case fails.
 *
 * @example
 * ```ts
 * import { type LogStoreFactory, logStoreSuite, reportOf, showReport } from '@smalti/compliance';
 * import { nodeClock } from '@smalti/platform-node';
 *
 * declare const factory: LogStoreFactory;
 * const report = await reportOf(logStoreSuite(factory), { clock: nodeClock });
 * process.stdout.write(showReport(report));
 * process.exitCode = report.failed === 0 ? 0 : 1;
 * ```
 */
export async function reportOf(
  cases: readonly SuiteCase[],
  options: ReportOptions = {},
): Promise<ComplianceReport> {
  const reports: CaseReport[] = [];
  for (const each of cases) {
    const report = await runCase(each, options.clock);
    reports.push(report);
    options.onCase?.(report);
  }
  const count = (outcome: CaseReport['outcome']): number =>
    reports.filter((report) => report.outcome === outcome).length;
  return {
    format: 1,
    suite: cases[0]?.id.split('/')[0] ?? '',
    plugin: options.plugin ?? null,
    passed: count('passed'),
    failed: count('failed'),
    skipped: count('skipped'),
    cases: reports,
  };
}

/** Formats a report as indented JSON. */
export function showReport(report: ComplianceReport): string {
  return `${JSON.stringify(report, null, 2)}\n`;
}

async function runCase(each: SuiteCase, clock?: Pick<Clock, 'now'>): Promise<CaseReport> {
  const { id, title, missing, run } = each;
  const began = clock?.now() ?? 0;
  const took = (): number | null => (clock === undefined ? null : Math.round(clock.now() - began));
  try {
    if (missing.length === 0) await run();
    const reason = skipReasonOf(each);
    if (reason !== null) return { id, title, outcome: 'skipped', missing, error: null, ms: null, reason };
    return { id, title, outcome: 'passed', missing, error: null, ms: took() };
  } catch (error) {
    const { name, message } = error instanceof Error ? error : new Error(String(error));
    return { id, title, outcome: 'failed', missing, error: { name, message }, ms: took() };
  }
}
