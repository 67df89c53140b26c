import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import { type KvResult, TOO_MUCH_WORK } from '@smalti/keyspace/internal/wire';
import { BARRIER, viewOf } from '../backend/local-view.ts';
import type { Backend } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions, pickCallOptions } from '../calls/call-options.ts';
import { checkFunction, readOptions } from '../calls/option-checks.ts';
import { type Condition, type Placed, subjectGuard, throwIfError } from '../calls/results.ts';
import { parsePutResult } from '../jobs/model/put.ts';
import { ContentionTurn } from '../locks/contention-turn.ts';
import { Attempt, type DrainedIterators, type TransactionWork, type WrittenStep } from './attempt.ts';

/**
 * A transaction fails with `TIMEOUT` after `timeoutMs`, by default ten seconds. Time spent queuing behind
 * other transactions counts against an explicit `timeoutMs`. It does not count against the default timeout,
 * as long as the transactions ahead keep committing.
 */
export interface TransactionOptions extends CallOptions {
  /**
   * The writes are applied only if these conditions hold, such as the `unchanged` of a result of `see`, or
   * the `held` of a lock.
   */
  readonly if?: readonly Condition[];
}

const TRANSACTION_OPTIONS: OptionNames<TransactionOptions> = { ...CALL_OPTIONS, if: true };

/** The result of a transaction. */
export interface Transacted {
  /**
   * The log index of the transaction. Pass it to `reaches` to wait for the transaction in another process.
   */
  readonly at: number;
  /**
   * False if nothing was written: a condition in `if` failed, a job belonged to another worker, or there was
   * nothing to write.
   */
  readonly applied: boolean;
  /**
   * The ids of the jobs that an applied transaction has put, in call order, as `put` returns them. The field
   * is absent if the transaction has put none. The ids do not exist before the commit, so to refer to a job
   * from the same transaction, give it a `dedupKey`.
   */
  readonly jobIds?: readonly (string | null)[];
}

const MAX_TURN_MS = 2_000;
const TOO_LARGE: KvResult = {
  kind: 'error',
  message:
    'the command is too large: the calls of a transaction share one work limit; split it into smaller transactions',
};

/**
 * Runs `work` and applies its writes. If a value that `work` has read changes before the writes are applied,
 * `work` is run again.
 */
export async function transact(
  client: Backend,
  work: TransactionWork,
  options: TransactionOptions = {},
): Promise<Transacted> {
  checkFunction('transaction', 'the work', work);
  const read = readOptions('transaction', options, TRANSACTION_OPTIONS);
  const { if: given = [] } = read;
  if (!Array.isArray(given) || !Array.from(given).every(isCondition)) {
    const text =
      'transaction: the option "if" must be an array of conditions: `unchanged` from the result of `see`, or `held` from a lock';
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'if' } });
  }
  const checkSubject = subjectGuard(client);
  let tries = 0;
  const turn = new ContentionTurn(client, pickCallOptions(read), MAX_TURN_MS, (timeoutMs) => {
    const why =
      tries === 1
        ? 'its callback took too long, or it was queued behind others'
        : `it conflicted with other writes ${tries} times`;
    return `the transaction timed out after ${timeoutMs} ms: ${why}`;
  });
  let fresh: Promise<Placed> | null = null;
  const upToDate = (): Promise<Placed> => {
    fresh ??= client.query(BARRIER, 'strong', turn.deadline.call);
    return fresh;
  };
  const drained: DrainedIterators = new Map();
  const ended = Promise.withResolvers<void>();
  ended.promise.catch(() => {});
  let hasCommitted = false;
  try {
    for (;;) {
      checkSubject();
      tries++;
      const attempt = new Attempt(client, upToDate, drained, read, given, ended.promise);
      const written = await attempt.run(work).catch(async (error) => {
        if ((await attempt.conflict()) === undefined) throw error;
        // Retry, because the transaction's function has read values that never existed at the same moment.
        return null;
      });
      checkSubject();
      if (written?.length === 0 && (await attempt.conflict()) === undefined) {
        hasCommitted = true;
        return { at: client.applied(), applied: false };
      }
      turn.deadline.check();
      if (written !== null && written.length > 0) {
        const contended = await turn.contended(attempt.read);
        if (contended !== undefined) {
          await turn.yieldTo(contended);
          if ((await attempt.conflict()) !== undefined) continue;
        }
        checkSubject();
        const conditions = [...given, ...attempt.needed, ...attempt.read];
        const steps = written.map(({ step }) => step);
        const { result, at } = await client.execute(
          { op: 'transaction', whole: true, conditions, steps },
          turn.deadline.call,
        );
        if (result.kind === 'results') {
          checkResults(result.results, written);
          attempt.applied();
          hasCommitted = true;
          const jobIds = /* mark: job-ids */ jobIdsOf(result.results, written);
          return { at: at.index, applied: true, ...(jobIds.length > 0 && { jobIds }) };
        }
        // Retry only for conflicts on the transaction's own reads. If any other condition has failed, the
        // transaction ends.
        const required = [...given, ...attempt.needed];
        if (required.length > 0 && (await viewOf(client).holds(required)).includes(false))
          return { at: at.index, applied: false };
      }
      // The value may have been changed and changed back since, so that no condition fails now.
      const conflict = (await attempt.conflict()) ?? attempt.read[0];
      if (conflict !== undefined) await turn.afterConflict(conflict);
    }
  } catch (error) {
    ended.reject(error);
    throw error;
  } finally {
    ended.resolve();
    turn.end(hasCommitted);
  }
}

/**
 * @throws SmaltiError `REJECTED` if a step has failed. In that case the failed step's result is the last in
 * `results`, and nothing was written.
 */
function checkResults(results: readonly KvResult[], written: readonly WrittenStep[]): void {
  const last = results.at(-1);
  if (last === undefined) return;
  const isTooLarge = last.kind === 'error' && last.message === TOO_MUCH_WORK.message;
  throwIfError(isTooLarge ? TOO_LARGE : last, `nothing was written: ${written[results.length - 1]?.what}`);
}

/** A `key` alone proves nothing: an entry of a priority queue has one too, and a job also has `held`. */
function isCondition(given: Condition | undefined): boolean {
  if (typeof given?.key !== 'string') return false;
  if (!('held' in given)) return 'token' in given || 'revision' in given;
  return given.held === null || typeof given.held === 'string' || typeof given.held?.value === 'string';
}

function jobIdsOf(results: readonly KvResult[], written: readonly WrittenStep[]): (string | null)[] {
  return written.flatMap(({ step }, at): readonly (string | null)[] => {
    if (!('payloads' in step)) return [];
    return parsePutResult(results[at] as KvResult).ids ?? step.payloads.map(() => null);
  });
}
