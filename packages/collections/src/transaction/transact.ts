import { checkOptions, type OptionNames, SmaltiError } from '@smalti/core';
import type { KvResult } from '@smalti/keyspace';
import {
  CALL_OPTIONS,
  type CallOptions,
  type Condition,
  callOf,
  type KeyspaceClient,
  type Placed,
} from '../typed/keyspace-client.ts';
import { checked } from '../typed/results.ts';
import { Attempt, type TransactionWork, type WrittenStep } from './attempt.ts';

/** How a transaction is applied. */
export interface TransactionOptions extends CallOptions {
  /** What has to hold besides: that something is as it was seen before, or that a lock is held. */
  readonly if?: readonly Condition[];
}

const TRANSACTION_OPTIONS: OptionNames<TransactionOptions> = { ...CALL_OPTIONS, if: true };

/** What became of a transaction. */
export interface Transacted {
  /** Its place in the log: `reaches` waits for it in another process. */
  readonly at: number;
  /** False if nothing was written: something of `if` did not hold, a job was another worker's, or there was nothing to write. */
  readonly applied: boolean;
}

const TIMEOUT_MS = 10_000;

/** Carries out the work until nobody has come between what it has read and what it writes. */
export async function transact(
  client: KeyspaceClient,
  work: TransactionWork,
  options: TransactionOptions = {},
): Promise<Transacted> {
  checkOptions('transaction', options, TRANSACTION_OPTIONS);
  const { if: given = [], timeoutMs = TIMEOUT_MS } = options;
  if (!Array.isArray(given) || !given.every((each) => typeof each?.key === 'string')) {
    const text =
      'transaction: if has to be an array of conditions: `unchanged` of what `see` gives, or `held` of a lock';
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'if' } });
  }
  const { clock } = client;
  const end = clock.now() + timeoutMs;
  const call = (): CallOptions => ({ ...callOf(options), timeoutMs: Math.max(0, end - clock.now()) });
  let fresh: Promise<Placed> | null = null;
  const upToDate = (): Promise<Placed> => {
    fresh ??= client.query({ op: 'exists', keys: [] }, 'strong', call());
    return fresh;
  };
  for (let tries = 1; ; tries++) {
    const attempt = new Attempt(client, upToDate);
    const written = await attempt.run(work).catch((error) => {
      if (attempt.stillHolds) throw error;
      // It has seen what was never so at one moment.
      return null;
    });
    if (written?.length === 0 && attempt.stillHolds) return { at: client.applied(), applied: false };
    if (clock.now() >= end) throw late(timeoutMs, tries);
    if (written === null || written.length === 0) continue;
    const { result, at } = await client.execute(
      {
        op: 'transaction',
        whole: true,
        conditions: [...given, ...attempt.conditions],
        steps: written.map(({ step }) => step),
      },
      call(),
    );
    if (result.kind === 'results') {
      check(result.results, written);
      attempt.applied();
      return { at: at.index, applied: true };
    }
    // What was read can be read again.
    if (![...given, ...attempt.needed].every((each) => client.holds(each)))
      return { at: at.index, applied: false };
  }
}

/** @throws SmaltiError `REJECTED` if a step has failed, which is the last one then: nothing was written. */
function check(results: readonly KvResult[], written: readonly WrittenStep[]): void {
  const last = results.at(-1);
  if (last !== undefined) checked(last, `nothing is written: ${written[results.length - 1]?.what}`);
}

function late(timeoutMs: number, tries: number): SmaltiError {
  const why = tries === 1 ? 'its work took longer' : `others had changed what it had read, ${tries} times`;
  const text = `the transaction was not written within ${timeoutMs} ms: ${why}`;
  return new SmaltiError('TIMEOUT', text, { outcome: 'not-applied', retryable: true });
}
