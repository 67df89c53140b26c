import type { KvCommand } from '@smalti/keyspace';
import type { Access, Gateway, KvHandle, KvService } from '@smalti/node/internal';
import type { CommandOptions } from '@smalti/raft';
import { CommandRun } from './command-run.ts';
import type { HttpWarning } from './http-warning.ts';
import type { Protocol } from './reply.ts';
import type { SharedRuns } from './shared-runs.ts';
import type { Answered } from './steps.ts';
import { Transaction } from './transaction.ts';
import { WeakReads } from './weak-reads.ts';

/** What a connection remembers between commands. */
export class ConnectionState {
  /** Counts connections of this process, from 1. */
  readonly id: number;
  /** The address of the client. */
  readonly client: string;
  readonly service: KvService;
  readonly server: ServerFacts;
  protocol: Protocol = 2;
  /** As `CLIENT SETNAME` set it; empty if it did not. */
  name = '';
  /** True between `READONLY` and `READWRITE`: reads ask this node alone. */
  readonly = false;
  readonly weakReads = new WeakReads();
  /** What was read in one go, and is sent as one. */
  readonly run: CommandRun;
  transaction: Transaction;
  /** True once the client may be served: it has given a password, or none was needed when it came. */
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

  /** Keeps the order of this connection's commands: what was read before goes first. Null while there is no group. */
  get handle(): KvHandle | null {
    this.run.flush();
    return this.isServed ? this.#handle : null;
  }

  /** Sends a command by itself, if there is a group. */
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

  /** It was carried out, or will not be. What was watched for it is forgotten, too. */
  endTransaction(): void {
    this.transaction.release();
    this.transaction = new Transaction(this.server.maxCommandBytes);
  }

  /** As a new connection has it. */
  reset(): void {
    this.endTransaction();
    this.protocol = 2;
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

  /** The connection has ended. What it asked for goes on. */
  end(): void {
    this.#ended = true;
    this.transaction.release();
    if (this.#retained) return;
    // Without a group there is nobody who would have to know.
    this.#handle?.close().catch(() => {});
    this.#handle = null;
  }
}

/** What connections share: what the server knows of itself, and what it remembers for them. */
export interface ServerFacts {
  readonly startedAt: number;
  readonly connections: number;
  /** The number of clients that wait in a blocking command. */
  readonly blockedClients: number;
  readonly maxConnections: number;
  readonly totalConnections: number;
  readonly totalCommands: number;
  readonly maxReplyBytes: number;
  /** The longest command that the group takes. */
  readonly maxCommandBytes: number;
  /** Of the state machine: the version that is in force here. */
  readonly machineVersion: number;
  readonly gateway: Gateway;
  readonly httpWarning: HttpWarning;
  readonly sharedRuns: SharedRuns;
  readonly access: Access;
}
