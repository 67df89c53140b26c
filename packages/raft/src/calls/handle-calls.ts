import type { SmaltiError } from '@smalti/core';
import { readOvertaken } from '../api/errors.ts';
import { HandleSession } from './client-sessions.ts';

/** A pending strong read, with the fields that order it among its handle's calls. */
export interface OrderedRead {
  /**
   * The read's position among the handle's reads, and the number of commands sent before it.
   * {@link HandleCalls} sets both.
   */
  number: number;
  writesBefore: number;
  /** True once this node has applied everything that was committed when the read was requested. */
  confirmed: boolean;
  done: boolean;
  /** Queries the state machine and passes the result to the caller. */
  answer(): void;
  fail(error: SmaltiError): void;
}

/** A number of calls, and the bytes of their commands. */
export interface Amount {
  calls: number;
  bytes: number;
}

/** The pending calls of one handle. */
export interface HandleShare extends Amount {
  /** See `GroupInternals.urgentHandle`. */
  readonly isUrgent: boolean;
}

/**
 * The state of one handle: its client session, its share of the pending calls, and their order. Commands need
 * no extra ordering, because they are queued, forwarded and appended in call order. This class orders the
 * strong reads among them:
 *
 * - A read is answered after the handle's earlier commands have settled.
 * - A read is answered before a later command of the handle is applied on this node. Such an answer needs no
 *   confirmation from the leader, because every write acknowledged before the read precedes that command in
 *   the log. This does not hold for a command with a caller-assigned id (`as`): another node may have sent it
 *   long before.
 */
export class HandleCalls {
  readonly session = new HandleSession();
  /** The handle's pending calls, as counted by `Admission`. */
  readonly pending: HandleShare;
  #writeCount = 0;
  /** All writes up to this number have settled, as have those in `#settledOutOfOrder`. */
  #settledThrough = 0;
  readonly #settledOutOfOrder = new Set<number>();
  #reads: OrderedRead[] = [];
  #readsHead = 0;
  /** The number of strong reads so far. */
  readCount = 0;
  /** Callbacks that wait until no command is pending. */
  #idleCallbacks: (() => void)[] = [];

  constructor(isUrgent = false) {
    this.pending = { calls: 0, bytes: 0, isUrgent };
  }

  /** True while any command is pending. */
  get isWriting(): boolean {
    return this.#settledThrough < this.#writeCount;
  }

  /**
   * Registers a command.
   * @returns its number, from 1.
   */
  registerWrite(): number {
    this.#writeCount += 1;
    return this.#writeCount;
  }

  /** Records that a command has settled, successfully or not. */
  settle(number: number): void {
    if (number !== this.#settledThrough + 1) {
      this.#settledOutOfOrder.add(number);
      return;
    }
    this.#settledThrough = number;
    if (this.#settledOutOfOrder.size > 0)
      while (this.#settledOutOfOrder.delete(this.#settledThrough + 1)) this.#settledThrough += 1;
    this.answerReadyReads();
    if (this.#idleCallbacks.length > 0 && !this.isWriting)
      for (const idle of this.#idleCallbacks.splice(0)) idle();
  }

  /** Calls `idle` once all commands have settled, immediately if none is pending. */
  whenIdle(idle: () => void): void {
    if (this.isWriting) this.#idleCallbacks.push(idle);
    else idle();
  }

  /** Registers a strong read. */
  registerRead(read: OrderedRead): void {
    this.readCount += 1;
    read.number = this.readCount;
    read.writesBefore = this.#writeCount;
    this.#reads.push(read);
  }

  /** Answers the reads at the front that are confirmed and whose earlier commands have settled. */
  answerReadyReads(): void {
    for (let read = this.#firstPendingRead(); read !== undefined; read = this.#firstPendingRead()) {
      if (!read.confirmed || read.writesBefore > this.#settledThrough) return;
      read.answer();
    }
  }

  /**
   * Called just before a command of this handle is applied. Answers the reads that were requested before that
   * command.
   */
  answerReadsBefore(readsBefore: number): void {
    for (
      let read = this.#firstPendingRead();
      read !== undefined && read.number <= readsBefore;
      read = this.#firstPendingRead()
    ) {
      read.answer();
    }
  }

  /**
   * Fails the reads that were requested before a command of this handle, because a checkpoint install skipped
   * the state that they needed.
   */
  failOvertakenReads(readsBefore: number): void {
    for (
      let read = this.#firstPendingRead();
      read !== undefined && read.number <= readsBefore;
      read = this.#firstPendingRead()
    ) {
      read.fail(readOvertaken());
    }
  }

  #firstPendingRead(): OrderedRead | undefined {
    while (this.#readsHead < this.#reads.length) {
      const read = this.#reads[this.#readsHead];
      if (read !== undefined && !read.done) return read;
      this.#readsHead += 1;
      if (this.#readsHead > 1024 && this.#readsHead * 2 > this.#reads.length) {
        this.#reads = this.#reads.slice(this.#readsHead);
        this.#readsHead = 0;
      }
    }
    this.#reads = [];
    this.#readsHead = 0;
    return undefined;
  }
}
