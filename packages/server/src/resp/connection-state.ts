import type { KvCommand } from '@smalti/keyspace';
import type { Access, Gateway, KvHandle, KvService } from '@smalti/node/internal';
import type { CommandOptions } from '@smalti/raft';
import { CommandRun } from './command-run.ts';
import type { HttpWarning } from './http-warning.ts';
import type { Protocol } from './reply.ts';
import type { Answered } from './steps.ts';
import { Transaction } from './transaction.ts';
import { WeakReads } from './weak-reads.ts';
import type { WriteBatcher } from './write-batcher.ts';

/** The state of a connection between commands. */
export class ConnectionState {
  /** The connection's id, counted from 1. */
  readonly id: number;
  /** The address of the client. */
  readonly client: string;
  readonly service: KvService;
  readonly server: ServerFacts;
  protocol: Protocol = 2;
  /** The database that `SELECT` chose. A command must read it before the connection's next request starts. */
  db = 0;
  /** The name from `CLIENT SETNAME`, or empty. */
  name = '';
  /** True between `READONLY` and `READWRITE`, when reads use only the local state. */
  readonly = false;
  readonly weakReads = new WeakReads();
  /** The batch of commands that were received together. */
  readonly run: CommandRun;
  transaction: Transaction;
  /** True once the client has given a password, or if none was required when it connected. */
  authenticated: boolean;
  #handle: KvHandle | null = null;
  #retained = false;
  #ended = false;

  constructor(id: number, client: string, service: KvService, server: ServerFacts) {
    this.id = id;
    this.client = client;
    this.service = service;
    this.server = server;
    this.authenticated = !server.access.needsPassword;
    this.transaction = new Transaction(server.maxCommandBytes);
    this.run = new CommandRun(server, (command, answered) => this.submit(command, answered));
  }

  /** False while there is no group. */
  get isServed(): boolean {
    this.#handle ??= this.service.group?.handle() ?? null;
    return this.#handle !== null;
  }

  /** The handle that orders this connection's commands, or null while there is no group. Reading it sends the pending batch first. */
  get handle(): KvHandle | null {
    this.run.flush();
    return this.isServed ? this.#handle : null;
  }

  /** Sends a command without batching, if there is a group. */
  submit(command: KvCommand, answered: Answered, number?: CommandOptions): void {
    const { handle } = this;
    const settled = this.weakReads.write();
    handle?.submit(
      command,
      (error, executed) => {
        answered(error, executed === null ? null : executed.result);
        settled();
      },
      number,
    );
  }

  /** Discards the executed or aborted transaction, and its watched keys. */
  endTransaction(): void {
    this.transaction.release();
    this.transaction = new Transaction(this.server.maxCommandBytes);
  }

  /** Restores the state of a new connection. */
  reset(): void {
    this.endTransaction();
    this.protocol = 2;
    this.db = 0;
    this.name = '';
    this.readonly = false;
    this.authenticated = !this.server.access.needsPassword;
  }

  /** Keeps the handle open until the returned function is called, for a request that sends a second command after its first. */
  retainHandle(): () => void {
    this.#retained = true;
    return () => {
      this.#retained = false;
      if (this.#ended) this.end();
    };
  }

  /** Cleans up after the connection has closed. Commands in flight continue. */
  end(): void {
    this.#ended = true;
    this.transaction.release();
    if (this.#retained) return;
    // A failure to close does not matter once the group is gone.
    this.#handle?.close().catch(() => {});
    this.#handle = null;
  }
}

/** The server's statistics, limits and services that all connections share. */
export interface ServerFacts {
  readonly startedAt: number;
  readonly connections: number;
  /** The number of clients that wait in a blocking command. */
  readonly blockedClients: number;
  readonly maxConnections: number;
  readonly totalConnections: number;
  readonly totalCommands: number;
  readonly maxReplyBytes: number;
  /** The maximum size of a command that the group accepts. */
  readonly maxCommandBytes: number;
  /** The machine version that is active on this node. */
  readonly machineVersion: number;
  readonly gateway: Gateway;
  readonly httpWarning: HttpWarning;
  readonly writeBatcher: WriteBatcher;
  readonly access: Access;
}
