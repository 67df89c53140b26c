import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import { withSignal } from '@smalti/core-internal';
import { isFinalError, subjectGuard } from '../calls/results.ts';
import { abortEvent, continuous, waitForAny } from '../waiting/deadline.ts';
import type { Held } from './held.ts';
import type { LockOptions, LockTerms } from './lock-options.ts';
import type { ProcessLocks } from './process-locks.ts';

/** The options of an election. */
export interface ElectOptions extends Omit<LockOptions, 'permits'> {
  /**
   * Withdraws this process from the election, and aborts the signal of the `lead` function if it is running.
   */
  readonly signal?: AbortSignal;
}

export const ELECT_OPTIONS: OptionNames<ElectOptions> = { ttlMs: true, note: true, signal: true };

/** The work that a process does while it is elected. */
export type Lead = (held: Held) => void | Promise<void>;

/** The pause after a period of leadership or a failed campaign, so that neither becomes a busy loop. */
const CAMPAIGN_PAUSE_MS = 100;

/**
 * Campaigns for the lock and runs `lead` under it, again and again, until the signal aborts or this process
 * closes.
 */
export function elect(
  locks: ProcessLocks,
  terms: LockTerms,
  lead: Lead,
  caller: AbortSignal | undefined,
): Promise<void> {
  const { client, shutdown } = locks;
  const checkSubject = subjectGuard(client);
  return withSignal([caller, shutdown.closing], async (signal) => {
    while (!signal.aborted) {
      try {
        checkSubject();
        const held = await locks.acquire(terms, { signal }, caller).catch((error) => {
          if (isFinalError(error)) throw error;
          return null;
        });
        if (held !== null) await runTerm(held, signal.aborted ? () => {} : lead, shutdown.begin());
      } catch (error) {
        if (signal.aborted || (error instanceof SmaltiError && error.code === 'GROUP_CLOSED')) return;
        throw error;
      }
      await waitForAny(continuous(client.clock), CAMPAIGN_PAUSE_MS, abortEvent(signal));
    }
  });
}

async function runTerm(held: Held, lead: Lead, end: () => void): Promise<void> {
  try {
    await lead(held);
  } catch (error) {
    // Work that was asked to stop often ends with an error.
    if (!held.signal.aborted) throw error;
  } finally {
    await held.release();
    end();
  }
}
