import { type Outcome, SmaltiError } from '@smalti/core';
import {
  callAfterRemovalError,
  groupClosedError,
  machineFailed,
  type QuarantineReason,
  quarantinedError,
  stoppedError,
} from '../api/errors.ts';
import { isTooOldError } from '../api/too-old.ts';

/**
 * Tracks whether a group is running on this node and whether its state can be trusted, with the reason if
 * not.
 */
export class Health {
  #closed = false;
  #fault: SmaltiError | null = null;
  #removalError: SmaltiError | null = null;
  #quarantineReason: QuarantineReason | null = null;
  #machineFault: { readonly cause: unknown } | null = null;
  #isLoading = false;
  /** The error of the last install, if it has shown that this node's code is too old. */
  tooOldForCheckpoint: SmaltiError | null = null;
  /** True while new calls are accepted. It is a field because every call reads it. */
  acceptsCalls = true;

  /** The fatal error that stopped the node, or null. */
  get fault(): SmaltiError | null {
    return this.#fault;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** True once the group has been closed, stopped or removed. */
  get isEnded(): boolean {
    return this.#closed || this.#fault !== null || this.#removalError !== null;
  }

  /** True if the state machine has failed. */
  get machineFailed(): boolean {
    return this.#machineFault !== null;
  }

  /**
   * True if the local state can be read: it is loaded, its state machine works, and it is not quarantined.
   */
  get isReadable(): boolean {
    return !this.#isLoading && this.#machineFault === null && this.#quarantineReason === null;
  }

  /**
   * True from a start with a deferred load until the node has a state. It stays true if the group ends first.
   */
  get isLoading(): boolean {
    return this.#isLoading;
  }

  setLoading(isLoading: boolean): void {
    this.#isLoading = isLoading;
    this.#updateAcceptsCalls();
  }

  /** The error for a failed state machine, or null. */
  get machineFailure(): SmaltiError | null {
    return this.#machineFault === null ? null : machineFailed(this.#machineFault.cause, 'none');
  }

  /** The value that the state machine threw, if it has failed. */
  get machineCause(): unknown {
    return this.#machineFault?.cause;
  }

  /** The error that shows that this node's code cannot read its group's log or checkpoint, or null. */
  get tooOld(): SmaltiError | null {
    return isTooOldError(this.machineCause) ? this.machineCause : this.tooOldForCheckpoint;
  }

  close(): void {
    this.#closed = true;
    this.#updateAcceptsCalls();
  }

  stop(fault: SmaltiError): void {
    this.#fault = fault;
    this.#updateAcceptsCalls();
  }

  /** Records that this node was removed from the group. */
  recordRemoval(why: SmaltiError): void {
    this.#removalError = why;
    this.#updateAcceptsCalls();
  }

  /** Why this node left the group, or null. */
  get removalError(): SmaltiError | null {
    return this.#removalError;
  }

  failMachine(cause: unknown): void {
    this.#machineFault = { cause };
    this.#updateAcceptsCalls();
  }

  /** Quarantines the state, or ends the quarantine if null. */
  quarantine(why: QuarantineReason | null): void {
    this.#quarantineReason = why;
    this.#updateAcceptsCalls();
  }

  /** The reason for the quarantine, or null. */
  get quarantineReason(): QuarantineReason | null {
    return this.#quarantineReason;
  }

  #updateAcceptsCalls(): void {
    this.acceptsCalls = !this.isEnded && this.isReadable;
  }

  /** Returns the error for an ended group, or null. The state machine's health is not considered. */
  endedError(outcome: Outcome): SmaltiError | null {
    if (this.#closed) return groupClosedError(outcome);
    if (this.#fault !== null) return stoppedError(this.#fault, outcome);
    return this.#removalError === null ? null : callAfterRemovalError(this.#removalError, outcome);
  }

  /** Returns the error with which a new call is rejected, or null. */
  refusal(outcome: Outcome): SmaltiError | null {
    const over = this.endedError(outcome);
    if (over !== null) return over;
    if (this.#machineFault !== null) return machineFailed(this.#machineFault.cause, outcome);
    if (this.#quarantineReason !== null) return quarantinedError(this.#quarantineReason, outcome);
    if (!this.#isLoading) return null;
    return new SmaltiError('OFFLINE', 'this node is loading its state', { outcome, retryable: true });
  }
}
