import type { Socket } from 'node:net';
import { formatAddress } from '@smalti/core/transport';
import type { KvCommand } from '@smalti/keyspace';
import type { Access, Gateway, KvHandle, KvService, TopicBroker } from '@smalti/node/internal';
import { performance } from '@smalti/platform-node/internal';
import type { CommandOptions } from '@smalti/raft';
import type { OnResult } from '../batching/batch.ts';
import { ConnectionBatcher } from '../batching/connection-batcher.ts';
import type { WriteBatcher } from '../batching/write-batcher.ts';
import type { Protocol } from '../protocol/reply.ts';
import type { ClientLink } from './client-link.ts';
import type { CommandStats } from './command-stats.ts';
import type { HttpWarning } from './http-warning.ts';
import type { ScriptWindow } from './script-window.ts';
import type { Sentinel } from './sentinel.ts';
import type { SlowLog } from './slow-log.ts';
import { Subscriptions } from './subscriptions.ts';
import { Transaction } from './transaction.ts';
import type { UncachedScripts } from './uncached-scripts.ts';
import type { WaitQueues } from './wait-queues.ts';

/** `Transaction` limits the size of a transaction. */
const LARGE_COMMAND_OPTIONS: CommandOptions = { large: true };

/** The state of a connection between commands. */
export class ConnectionState {
  /** The connection's id, counted from 1. */
  readonly id: number;
  /** The address of the client. */
  readonly client: string;
  /** The client's address and port. */
  readonly address: string;
  readonly link: ClientLink;
  /** The times at which the client connected and sent its last request, on the monotonic clock. */
  readonly connectedAt = performance.now();
  activeAt = this.connectedAt;
  lastCommand = 'NULL';
  /** Whether the client uses this node as a Sentinel or for data, as far as its commands show. */
  purpose: 'unknown' | 'sentinel' | 'data' = 'unknown';
  /** The values from `CLIENT SETINFO`, or empty. */
  libraryName = '';
  libraryVersion = '';
  readonly service: KvService;
  readonly server: ServerState;
  protocol: Protocol = 2;
  /** The database that `SELECT` chose. A command must read it before the connection's next request starts. */
  db = 0;
  /** The name from `CLIENT SETNAME`, or empty. */
  name = '';
  /** True between `READONLY` and `READWRITE`, when reads use only the local state. */
  readonly = false;
  /** The mode from `CLIENT REPLY`, for the next request. */
  replyMode: 'on' | 'off' | 'skip' = 'on';
  readonly weakReads = new WeakReads();
  /** Batches the commands that were received together. */
  readonly batcher: ConnectionBatcher;
  transaction: Transaction;
  /** Null until the client first subscribes. */
  subscriptions: Subscriptions | null = null;
  /** The value of `link.bytesRead` when this node last caught up with the log for a subscription. */
  caughtUpAtBytes = -1;
  /**
   * Whether the client has sent a direct message since its last command that may log one or cause a
   * notification. It is `delayed` if a message for another node had to wait for the client's earlier writes.
   */
  published: 'nothing' | 'sent' | 'delayed' = 'nothing';
  /** The number of the client's scripts and transactions in flight that may publish. */
  publishingCommands = 0;
  /** The number of the client's commands in flight, other than a logged `PUBLISH`. */
  writingCommands = 0;
  /** True once the client has given a password, or if none was required when it connected. */
  authenticated: boolean;
  #handle: KvHandle | null = null;
  #isRetained = false;
  #hasEnded = false;

  constructor(
    id: number,
    socket: Pick<Socket, 'remoteAddress' | 'remotePort'>,
    link: ClientLink,
    service: KvService,
    server: ServerState,
  ) {
    this.id = id;
    this.client = socket.remoteAddress ?? '';
    this.address = joinAddress(this.client, socket.remotePort);
    this.link = link;
    this.service = service;
    this.server = server;
    this.authenticated = !server.access.needsPassword;
    this.transaction = new Transaction(server);
    this.batcher = new ConnectionBatcher(server, (command, answered) => this.submit(command, answered));
  }

  get isSubscribed(): boolean {
    return this.subscriptions?.isEmpty === false;
  }

  /**
   * True if the client may send only subscriber commands, because it could not distinguish other replies from
   * published messages.
   */
  get isSubscriberOnly(): boolean {
    return this.protocol === 2 && this.isSubscribed;
  }

  /** True once the connection has closed. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  openSubscriptions(): Subscriptions {
    this.subscriptions ??= new Subscriptions(this.server.broker, this);
    return this.subscriptions;
  }

  /** False while this node has not opened its Raft group. */
  get isServed(): boolean {
    this.#handle ??= this.service.group?.handle() ?? null;
    return this.#handle !== null;
  }

  /**
   * The handle that orders this connection's commands, or null while there is no group. Reading it sends the
   * pending batch first.
   */
  get handle(): KvHandle | null {
    this.batcher.flush();
    return this.isServed ? this.#handle : null;
  }

  /** Sends a command without batching, if this node's Raft group is open. */
  submit(command: KvCommand, answered: OnResult, number?: CommandOptions): void {
    const { handle } = this;
    const settled = this.weakReads.write();
    handle?.submit(
      command,
      (error, executed) => {
        answered(error, executed === null ? null : executed.result);
        settled();
      },
      number ?? (command.op === 'transaction' ? LARGE_COMMAND_OPTIONS : undefined),
    );
  }

  /** Discards the executed or aborted transaction, and its watched keys. */
  endTransaction(): void {
    this.transaction.release();
    this.transaction = new Transaction(this.server);
  }

  /** Restores the state of a new connection. */
  reset(): void {
    this.endTransaction();
    this.server.monitors.delete(this);
    this.subscriptions?.clear();
    this.protocol = 2;
    this.db = 0;
    this.name = '';
    this.readonly = false;
    this.replyMode = 'on';
    this.authenticated = !this.server.access.needsPassword;
  }

  /**
   * Keeps the handle open until the returned function is called, for a request that sends a second command
   * after its first.
   */
  retainHandle(): () => void {
    this.#isRetained = true;
    return () => {
      this.#isRetained = false;
      if (this.#hasEnded) this.end();
    };
  }

  /** Cleans up after the connection has closed. Commands in flight continue. */
  end(): void {
    this.#hasEnded = true;
    this.subscriptions?.clear();
    this.server.monitors.delete(this);
    this.server.sentinel.forget(this);
    this.transaction.release();
    if (this.#isRetained) return;
    // A failure to close does not matter once the group is gone.
    this.#handle?.close().catch(() => {});
    this.#handle = null;
  }
}

/**
 * Orders a connection's weak reads and published messages after its own earlier writes, which gives
 * read-your-writes on the local state. A read runs synchronously when the last of those writes settles, so it
 * sees none of the connection's later writes.
 */
class WeakReads {
  #lastWriteNumber = 0;
  /** Writes that have not settled, in their order. */
  readonly #pendingWrites = new Set<number>();
  readonly #waiters: { readonly after: number; readonly run: () => void }[] = [];

  get hasOpenWrites(): boolean {
    return this.#pendingWrites.size > 0;
  }

  /** Registers a write, and returns the function to call when it has settled. */
  write(): () => void {
    const number = ++this.#lastWriteNumber;
    this.#pendingWrites.add(number);
    return () => {
      this.#pendingWrites.delete(number);
      this.#runReadyWaiters();
    };
  }

  /** Runs a read once all earlier writes have settled, or immediately if they already have. */
  read(run: () => void): void {
    if (this.#pendingWrites.size === 0) run();
    else this.#waiters.push({ after: this.#lastWriteNumber, run });
  }

  #runReadyWaiters(): void {
    const [oldest = Number.POSITIVE_INFINITY] = this.#pendingWrites;
    while ((this.#waiters[0]?.after ?? oldest) < oldest) this.#waiters.shift()?.run();
  }
}

/**
 * Returns `host:port`, with an IPv6 address in brackets. An IPv4 client of a dual-stack port gets its IPv4
 * address.
 */
export function joinAddress(given = '', port = 0): string {
  return formatAddress({ host: given.replace(/^::ffff:(?=\d+\.)/, ''), port });
}

/** The totals of all connections. */
export interface Traffic {
  readonly accepted: number;
  readonly refused: number;
  readonly commands: number;
  readonly bytesRead: number;
  readonly bytesWritten: number;
}

/** The server's statistics, limits and services that all connections share. */
export interface ServerState {
  readonly startedAt: number;
  readonly connections: number;
  /** The open connections, by their ids. */
  readonly clients: ReadonlyMap<number, ConnectionState>;
  /** The clients that have called `MONITOR`. */
  readonly monitors: Set<ConnectionState>;
  /** The number of clients that wait in a blocking command. */
  readonly blockedClients: number;
  readonly maxConnections: number;
  /** A random id of this run of the server. */
  readonly runId: string;
  /** The statistics since the start or the last {@link resetStats}. */
  readonly traffic: Traffic;
  readonly stats: CommandStats;
  readonly slowLog: SlowLog;
  resetStats(): void;
  readonly maxReplyBytes: number;
  /** The maximum size of a command that the group accepts. */
  readonly maxCommandBytes: number;
  /** The maximum size of the commands between `MULTI` and `EXEC`. */
  readonly maxTransactionBytes: number;
  /** The memory that all connections may hold together, in bytes. */
  readonly maxClientBytes: number;
  readonly gateway: Gateway;
  readonly broker: TopicBroker;
  readonly httpWarning: HttpWarning;
  readonly writeBatcher: WriteBatcher;
  readonly sentinel: Sentinel;
  readonly scriptWindow: ScriptWindow;
  readonly uncachedScripts: UncachedScripts;
  readonly waitQueues: WaitQueues;
  readonly access: Access;
}
