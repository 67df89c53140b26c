import type { KvCommand } from '@smalti/keyspace';
import { isBatchable } from '@smalti/keyspace/internal';
import { Batch, type OnResult } from './batch.ts';
import type { LastSent, WriteBatcher } from './write-batcher.ts';

/**
 * The maximum size of a batch. A larger command is sent alone, because an extra copy of it costs more than a
 * separate log entry.
 */
const MAX_BATCH_BYTES = 64 * 1024;
/** The maximum encoding overhead of an argument and of a transaction step in the log. */
const WORD_FRAMING_BYTES = 8;
const STEP_OVERHEAD_BYTES = 16;
const LIMITS_OVERHEAD_BYTES = 32;

/** A client counts as non-pipelining once it has waited for its replies this many times in a row. */
const MIN_UNPIPELINED_WAITS = 16;

/** The members of the server that a connection's batcher reads. */
interface Server {
  readonly maxCommandBytes: number;
  readonly connections: number;
  readonly writeBatcher: WriteBatcher;
}

/**
 * Batches the commands that one connection sent together into one log entry, so that every node pays most of
 * the per-command overhead only once per batch. If the client waits for its replies, its batch is merged with
 * those of other clients from the same event loop turn.
 *
 * A shared batch is not ordered with the connection's other requests, so none of those requests starts until
 * the batch is answered.
 */
export class ConnectionBatcher {
  readonly #server: Server;
  readonly #maxBytes: number;
  readonly #send: (command: KvCommand, answered: OnResult) => void;
  #isCollecting = false;
  #batch = new Batch();
  #isShared = false;
  readonly #lastShared: LastSent = { window: null };
  /**
   * How many more times the client must wait for its replies before its batches are merged with those of
   * other clients.
   */
  #waitsUntilSharing = MIN_UNPIPELINED_WAITS;

  constructor(server: Server, send: (command: KvCommand, answered: OnResult) => void) {
    this.#server = server;
    this.#maxBytes = Math.min(MAX_BATCH_BYTES, server.maxCommandBytes);
    this.#send = send;
  }

  /** The number of commands in the current batch. */
  get size(): number {
    return this.#batch.size;
  }

  /**
   * True while a batch shared with other clients is in flight. No other request of the connection may start
   * then.
   */
  get isShared(): boolean {
    return this.#isShared;
  }

  /** Starts collecting commands, until {@link end}. */
  begin(): void {
    this.#isCollecting = true;
  }

  /**
   * Sends the batch.
   * @param isAll is true if the connection has no other request in flight or partly received.
   */
  end(isAll: boolean): void {
    this.#isCollecting = false;
    if (this.size === 0) return;
    if (!isAll) this.#waitsUntilSharing = MIN_UNPIPELINED_WAITS;
    else if (this.#waitsUntilSharing > 0) this.#waitsUntilSharing--;
    else if (this.#addToSharedBatch()) return;
    this.flush();
  }

  /**
   * Records that data has arrived. If a batch shared with other clients is still in flight, the client is
   * pipelining.
   */
  onData(): void {
    if (this.#isShared) this.#waitsUntilSharing = MIN_UNPIPELINED_WAITS;
  }

  /**
   * Adds a command to the batch, or returns false if it must be sent alone. `words` holds the command's name
   * and arguments.
   */
  tryAdd(command: KvCommand, words: readonly string[], answered: OnResult): boolean {
    if (!this.#isCollecting || !isBatchable(command)) return false;
    let bytes = STEP_OVERHEAD_BYTES + (command.limits === undefined ? 0 : LIMITS_OVERHEAD_BYTES);
    for (const word of words) bytes += WORD_FRAMING_BYTES + word.length;
    if (this.#batch.bytes + bytes > this.#maxBytes) this.flush();
    if (bytes > this.#maxBytes) return false;
    this.#batch.add(command, bytes, answered);
    return true;
  }

  /** Sends the batch. This must happen before the connection sends anything else to the group. */
  flush(): void {
    if (this.size > 0) this.#sendAlone(this.#takeBatch());
  }

  #takeBatch(): Batch {
    const batch = this.#batch;
    this.#batch = new Batch();
    return batch;
  }

  #sendAlone(batch: Batch): void {
    this.#send(batch.command, (error, result) => batch.settle(error, result));
  }

  /**
   * Adds this connection's batch to the batch that clients share, or returns false if it must be sent alone.
   */
  #addToSharedBatch(): boolean {
    const { connections, writeBatcher } = this.#server;
    // With only one client, a shared batch would wait for the end of the event loop turn without any benefit.
    if (connections < 2 || !writeBatcher.canTake(this.#batch.bytes)) return false;
    this.#isShared = true;
    writeBatcher.add(this.#takeBatch(), this.#lastShared, (refused) => {
      this.#isShared = false;
      if (refused !== null) this.#sendAlone(refused);
    });
    return true;
  }
}
