import type { SmaltiError } from '@smalti/core';
import { readOvertaken } from '../api/errors.ts';
import { HandleSession } from './client-sessions.ts';

/** A pending strong read, with the fields that order it among its handle's calls. */
export interface OrderedRead {
  /** The read's position among the handle's reads, and the number of commands sent before it. {@link HandleCalls} sets both. */
  number: number;
  writesBefore: number;
  /** True once this node has applied everything that was committed when the read was requested. */
  confirmed: boolean;
  done: boolean;
  /** Queries the state machine and passes the result to the caller. */
  readonly answer: () => void;
  readonly fail: (error: SmaltiError) => void;
}

/** A number of calls, and the bytes of their commands. */
export interface Amount {
  calls: number;
  bytes: number;
}

/**
 * The state of one handle: its client session, its share of the pending calls, and their order. Commands need no extra ordering, because
 * they are queued, forwarded and appended in call order. This class orders the strong reads among them:
 *
 * - A read is answered after the handle's earlier commands have settled.
 * - A read is answered before a later command of the handle is applied on this node. Such an answer needs no confirmation from the leader, because
 *   every write acknowledged before the read precedes that command in the log. This does not hold for a command with a caller-assigned id (`as`):
 *   another node may have sent it long before.
 */
export class HandleCalls {
  readonly session = new HandleSession();
  /** The handle's pending calls, as counted by `Admission`. */
  readonly share: Amount = { calls: 0, bytes: 0 };
  #writes = 0;
  /** All writes up to this number have settled, as have those in `#settledLater`. */
  #settled = 0;
  readonly #settledLater = new Set<number>();
  #reads: OrderedRead[] = [];
  #head = 0;
  /** The number of strong reads so far. */
  readsAsked = 0;
  /** Callbacks that wait until no command is pending. */
  #idle: (() => void)[] = [];

  /** True while any command is pending. */
  get isWriting(): boolean {
    return this.#settled < this.#writes;
  }

  /** Registers a command. @returns its number, from 1. */
  write(): number {
    this.#writes += 1;
    return this.#writes;
  }

  /** Records that a command has settled, successfully or not. */
  settle(number: number): void {
    if (number !== this.#settled + 1) {
      this.#settledLater.add(number);
      return;
    }
    this.#settled = number;
    if (this.#settledLater.size > 0) while (this.#settledLater.delete(this.#settled + 1)) this.#settled += 1;
    this.run();
    if (this.#idle.length > 0 && !this.isWriting) for (const idle of this.#idle.splice(0)) idle();
  }

  /** Calls `idle` once all commands have settled, immediately if none is pending. */
  whenIdle(idle: () => void): void {
    if (this.isWriting) this.#idle.push(idle);
    else idle();
  }

  /** Registers a strong read. */
  ask(read: OrderedRead): void {
    this.readsAsked += 1;
    read.number = this.readsAsked;
    read.writesBefore = this.#writes;
    this.#reads.push(read);
  }

  /** Answers the reads at the front that are confirmed and whose earlier commands have settled. */
  run(): void {
    for (let read = this.#front(); read !== undefined; read = this.#front()) {
      if (!read.confirmed || read.writesBefore > this.#settled) return;
      read.answer();
    }
  }

  /** Called just before a command of this handle is applied. Answers the reads that were requested before that command. */
  runBefore(readsBefore: number): void {
    for (let read = this.#front(); read !== undefined && read.number <= readsBefore; read = this.#front()) {
      read.answer();
    }
  }

  /**
   * Fails the reads that were requested before a command of this handle, because a checkpoint install skipped the state that they
   * needed.
   */
  overtake(readsBefore: number): void {
    for (let read = this.#front(); read !== undefined && read.number <= readsBefore; read = this.#front()) {
      read.fail(readOvertaken());
    }
  }

  #front(): OrderedRead | undefined {
    while (this.#head < this.#reads.length) {
      const read = this.#reads[this.#head];
      if (read !== undefined && !read.done) return read;
      this.#head += 1;
      if (this.#head > 1024 && this.#head * 2 > this.#reads.length) {
        this.#reads = this.#reads.slice(this.#head);
        this.#head = 0;
      }
    }
    this.#reads = [];
    this.#head = 0;
    return undefined;
  }
}
