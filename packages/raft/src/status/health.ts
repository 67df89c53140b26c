import type { Outcome, SmaltiError } from '@smalti/core';
import { closed, type Distrust, distrusted, machineFailed, stopped, wasRemoved } from '../api/errors.ts';

/** Tracks whether a group is running on this node and whether its state can be trusted, with the reason if not. */
export class Health {
  #closed = false;
  #fault: SmaltiError | null = null;
  #left: SmaltiError | null = null;
  #distrust: Distrust | null = null;
  #machine: { readonly cause: unknown } | null = null;
  /** True while new calls are accepted. It is a field because every call reads it. */
  takesCalls = true;

  /** The fatal error that stopped the node, or null. */
  get fault(): SmaltiError | null {
    return this.#fault;
  }

  /** True once the group has been closed, stopped or removed. */
  get over(): boolean {
    return this.#closed || this.#fault !== null || this.#left !== null;
  }

  /** True if the state machine has failed. */
  get machineFailed(): boolean {
    return this.#machine !== null;
  }

  /** True if the local state can be read: the state machine works and is not quarantined. */
  get answers(): boolean {
    return this.#machine === null && this.#distrust === null;
  }

  /** The error for a failed state machine, or null. */
  get machineFailure(): SmaltiError | null {
    return this.#machine === null ? null : machineFailed(this.#machine.cause, 'none');
  }

  /** The value that the state machine threw, if it has failed. */
  get machineCause(): unknown {
    return this.#machine?.cause;
  }

  close(): void {
    this.#closed = true;
    this.#changed();
  }

  stop(fault: SmaltiError): void {
    this.#fault = fault;
    this.#changed();
  }

  /** Records that this node was removed from the group. */
  leave(why: SmaltiError): void {
    this.#left = why;
    this.#changed();
  }

  /** Why this node left the group, or null. */
  get left(): SmaltiError | null {
    return this.#left;
  }

  failMachine(cause: unknown): void {
    this.#machine = { cause };
    this.#changed();
  }

  /** Quarantines the state, or ends the quarantine if null. */
  quarantine(why: Distrust | null): void {
    this.#distrust = why;
    this.#changed();
  }

  /** The reason for the quarantine, or null. */
  get distrust(): Distrust | null {
    return this.#distrust;
  }

  #changed(): void {
    this.takesCalls = !this.over && this.answers;
  }

  /** Returns the error for an ended group, or null. The state machine's health is not considered. */
  overRefusal(outcome: Outcome): SmaltiError | null {
    if (this.#closed) return closed(outcome);
    if (this.#fault !== null) return stopped(this.#fault, outcome);
    return this.#left === null ? null : wasRemoved(this.#left, outcome);
  }

  /** Returns the error with which a new call is rejected, or null. */
  refusal(outcome: Outcome): SmaltiError | null {
    const over = this.overRefusal(outcome);
    if (over !== null) return over;
    if (this.#machine !== null) return machineFailed(this.#machine.cause, outcome);
    if (this.#distrust !== null) return distrusted(this.#distrust, outcome);
    return null;
  }
}
