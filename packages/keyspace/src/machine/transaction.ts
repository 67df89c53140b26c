import { error, type KvResult } from '../operation/result.ts';
import { type EntryBudget, MAX_ANSWER_BYTES } from './entry-budget.ts';
import { refuseInexactSum } from './exact-sums.ts';
import type { LiveDatabases } from './live-database.ts';
import { operationOf } from './operations.ts';
import type { ScriptRequest } from './scripts/operations.ts';
import type { PendingScripts } from './scripts/script-run.ts';
import type { KvStep, KvTransaction } from './types.ts';

const ANSWER_TOO_LONG = error(
  `ERR the transaction would answer with more than ${MAX_ANSWER_BYTES} bytes of values: ask for less at a time`,
);

/**
 * Runs the steps in order. A step that fails has changed nothing, and the remaining steps still run, unless
 * `whole` is set.
 *
 * @param runScript is given only on a leader's fork. Without it, this never yields.
 */
export function* runTransaction(
  { steps, whole }: KvTransaction,
  databases: LiveDatabases,
  turn: EntryBudget,
  run: (step: KvStep) => KvResult,
  runScript: ((request: ScriptRequest) => PendingScripts<KvResult>) | null,
): PendingScripts<{ readonly kind: 'results'; readonly results: readonly KvResult[] }> {
  const results: KvResult[] = [];
  for (const step of steps) {
    // Check the size before running the step. If the step removes a value, its result is the only remaining
    // copy and must not be dropped.
    const bytes = operationOf(step.op).answerBytes?.(databases.at(step.db), step) ?? 0;
    const refusal = whole ? refuseInexactSum(databases.at(step.db), step) : null;
    let result: KvResult = refusal ?? ANSWER_TOO_LONG;
    if (refusal === null && turn.mayAnswer(bytes))
      result = runScript !== null && step.op === 'eval' ? yield* runScript(step) : run(step);
    results.push(result);
    if (whole && result.kind === 'error') break;
  }
  return { kind: 'results', results };
}
