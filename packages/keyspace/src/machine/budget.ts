import { answerCost, type Cost, FREE } from '../operation/cost.ts';
import type { Database } from '../operation/database.ts';
import { spentSince } from '../operation/ledger.ts';
import type { AnyOperation } from '../operation/operation.ts';
import { error, type KvError } from '../operation/result.ts';
import type { KvStep } from './types.ts';

/**
 * The limits on the work and memory that a command may use when it is applied. The gateway puts the limits
 * into the log entry, because `apply` must not look at the memory or the clock of its process. Requires state
 * machine version 4.
 */
export interface KvLimits {
  /** The work of all steps together, in units of about a microsecond. */
  readonly work: number;
  /**
   * The bytes by which the state may grow. The allowance is also charged for every other command with limits
   * that has been applied since `spent` was read. So concurrent commands, from any node, cannot each use the
   * same free memory.
   */
  readonly allowance: number;
  /** `KvMachine.spentBytes` when the allowance was computed. */
  readonly spent: number;
  /** Further bytes that a step may use only while it runs. */
  readonly spare: number;
}

/** The work of decoding and applying one key or member that a command names. */
export const ELEMENT_WORK = 4;

/** The result of a step that would exceed the memory allowance. The wording is the same as in Redis. */
export const OUT_OF_MEMORY = error("OOM command not allowed when used memory > 'maxmemory'.");
/** The result of a step that would exceed the work limit. */
export const TOO_MUCH_WORK = error(
  'ERR the command is too large: it would block the nodes for too long. Process fewer members at a time; DEL removes a key of any size',
);

/** What is left of a command's limits while its steps run. */
export class Budget {
  readonly #spareBytes: number;
  #workLeft: number;
  #bytesLeft: number;
  /** The replies of earlier steps stay in memory until the last step has run. */
  #answerBytes = 0;

  /** @param database is null if `allowance` already leaves out what other commands have spent. */
  constructor(database: Database | null, { work, allowance, spent, spare }: KvLimits) {
    this.#workLeft = work;
    this.#bytesLeft = Math.max(0, allowance - (database === null ? 0 : spentSince(database, spent)));
    this.#spareBytes = spare;
  }

  /**
   * The size of the largest answer that fits in the remaining memory, assuming that each byte of the answer
   * is copied once.
   */
  get maxAnswerBytes(): number {
    return Math.floor((this.#bytesLeft + this.#spareBytes) / 2);
  }

  /** Charges the memory allowance for growth of the state that was already checked elsewhere. */
  draw(bytes: number): void {
    this.#bytesLeft = Math.max(0, this.#bytesLeft - bytes);
  }

  /** Charges a step before it runs. Returns its cost, or the error that refuses it. */
  charge(database: Database, operation: AnyOperation, step: KvStep): Cost | KvError {
    const cost = costOf(database, operation, step, this.#workLeft);
    const { work, temporaryBytes = 0, answerBytes = 0, retainedBytes = 0 } = cost;
    if (work > this.#workLeft) {
      // Computing the cost of a refused step takes time too. Halving the remaining work budget bounds the
      // total time spent on that, however many steps are refused.
      this.#workLeft = Math.floor(this.#workLeft / 2);
      return TOO_MUCH_WORK;
    }
    this.#workLeft -= work;
    const peak = this.#answerBytes + answerBytes + temporaryBytes + retainedBytes;
    if (retainedBytes > this.#bytesLeft || peak > this.#bytesLeft + this.#spareBytes) return OUT_OF_MEMORY;
    this.#bytesLeft -= retainedBytes;
    this.#answerBytes += answerBytes;
    return cost;
  }
}

/** If a query has no `cost` function, its cost is that of returning its items. */
function costOf(database: Database, operation: AnyOperation, step: KvStep, maxWork: number): Cost {
  if (operation.cost !== undefined) return operation.cost(database, step, maxWork);
  const listing = operation.list?.(database, step);
  if (listing === undefined || listing.kind === 'error') return FREE;
  const cost = answerCost(listing.steps(), maxWork);
  listing.release?.();
  return cost;
}
