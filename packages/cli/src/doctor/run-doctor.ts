import type { DoctorSettings } from '../settings/doctor-settings.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { withProgress } from '../terminal/progress.ts';
import { examine } from './examine.ts';
import { formatVerdict, isIntact, showReport } from './show-report.ts';

/**
 * Reports the contents and the integrity of a path, without changing anything. Returns the exit code.
 * @throws UsageError if the path holds no Smalti data; SmaltiError `STORAGE_ACCESS`.
 */
export async function runDoctor({ path, json, plugins }: DoctorSettings, output: Output): Promise<number> {
  const report = await examine(path, (what, work) => withProgress(what, json ? null : output, work), plugins);
  const verdict = { whole: isIntact(report), verdict: formatVerdict(report) };
  output.out(json ? `${JSON.stringify({ ...report, ...verdict }, null, 2)}\n` : showReport(report));
  return verdict.whole ? ExitCode.done : ExitCode.failed;
}
