import { randomBytes } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import type { Logger } from '@smalti/core';
import {
  Access,
  boundAddress,
  type Gateway,
  type KvService,
  listenOn,
  type NodeTls,
  type ServerCounts,
  type TopicBroker,
} from '@smalti/node/internal';
import { clearTimeout, performance, setTimeout, type Timeout } from '@smalti/platform-node/internal';
import { largeCommandBytes } from '@smalti/raft';
import { type ReplyBudget, replyBudgetOf } from '../shares/reply-budget.ts';
import { type RequestBudget, requestBudgetOf } from '../shares/request-budget.ts';
import { DescriptorReserve } from '../sockets/descriptor-reserve.ts';
import { refuseConnection } from '../sockets/refuse-connection.ts';
import { TlsAcceptor } from '../sockets/tls-acceptor.ts';
import { WriteBatcher } from './batching/write-batcher.ts';
import { CommandStats } from './context/command-stats.ts';
import { ConnectionState, type ServerState, type Traffic } from './context/connection-state.ts';
import { HttpWarning } from './context/http-warning.ts';
import { ScriptWindow } from './context/script-window.ts';
import { Sentinel } from './context/sentinel.ts';
import { SlowLog } from './context/slow-log.ts';
import { UncachedScripts } from './context/uncached-scripts.ts';
import { WaitQueues } from './context/wait-queues.ts';
import { isScriptCached } from './execution/script-calls.ts';
import { DEFAULT_RESP_LIMITS, type RespLimits } from './protocol/limits.ts';
import { failure } from './protocol/reply.ts';
import { RespConnection } from './resp-connection.ts';
import { TurnFlusher } from './turn-flusher.ts';

/**
 * How long a stopping server keeps serving a client that is idle or always has requests in flight, in
 * milliseconds.
 */
const DRAIN_GRACE_MS = 100;

/** The reply to a remote client in protected mode, modelled on Redis's. */
const PROTECTED_MODE_REPLY = failure(
  'DENIED this node runs in protected mode, because protected mode is enabled and no password is set: it ' +
    'serves only local clients. Start it with --password-file to serve other machines',
);

const TLS_REQUIRED_REPLY = failure(
  'ERR this port accepts only TLS connections: use a rediss:// URL, or redis-cli --tls',
);

const TRAFFIC_COUNTERS = ['commands', 'bytesRead', 'bytesWritten'] as const;

/** The Redis server of a node, for RESP2 and RESP3. */
export class RespServer implements ServerState {
  readonly startedAt = performance.now();
  readonly runId = randomBytes(20).toString('hex');
  readonly clients = new Map<number, ConnectionState>();
  readonly monitors = new Set<ConnectionState>();
  readonly stats = new CommandStats();
  readonly scriptWindow = new ScriptWindow();
  readonly uncachedScripts = new UncachedScripts((sha) => isScriptCached(this.#service, sha));
  readonly slowLog = new SlowLog();
  readonly httpWarning: HttpWarning;
  readonly access: Access;
  readonly gateway: Gateway;
  readonly broker: TopicBroker;
  readonly sentinel: Sentinel;
  readonly writeBatcher: WriteBatcher;
  readonly waitQueues: WaitQueues;
  readonly #service: KvService;
  readonly #logger: Logger;
  readonly #limits: RespLimits;
  readonly #descriptorReserve: DescriptorReserve;
  readonly #server: Server;
  readonly #tlsAcceptor: TlsAcceptor | null;
  readonly #flusher = new TurnFlusher();
  readonly #connections = new Set<RespConnection>();
  readonly #requestBudget: RequestBudget;
  readonly #replyBudget: ReplyBudget;
  #closePromise: Promise<void> | null = null;
  #totalConnections = 0;
  #refusedCount = 0;
  /** The id of the newest served connection, as `CLIENT ID` returns it. */
  #lastId = 0;
  /** The totals of the closed connections. */
  readonly #closedTotals = { commands: 0, bytesRead: 0, bytesWritten: 0 };
  #trafficAtReset: Traffic | null = null;

  constructor(
    service: KvService,
    logger: Logger,
    limits: Partial<RespLimits> = {},
    access = new Access(),
    tls: NodeTls | null = null,
  ) {
    this.#service = service;
    this.#logger = logger;
    this.access = access;
    this.httpWarning = new HttpWarning(logger);
    this.#limits = { ...DEFAULT_RESP_LIMITS, ...limits };
    this.gateway = service.gateway;
    this.broker = service.broker;
    this.sentinel = new Sentinel(
      service,
      (channel, message) => this.broker.publishLocally(channel, message),
      (why) => this.#evacuate(why),
    );
    this.waitQueues = new WaitQueues(service, this.broker.remoteWaiters);
    this.writeBatcher = new WriteBatcher(service, this.#limits);
    this.#descriptorReserve = new DescriptorReserve(logger);
    const { maxClientBytes, maxBulkBytes: maxValueBytes } = this.#limits;
    this.#requestBudget = requestBudgetOf(service, { maxClientBytes, maxValueBytes }, logger);
    this.#replyBudget = replyBudgetOf(service, logger);
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket));
    const serve = (socket: Socket): void => this.serve(socket);
    this.#tlsAcceptor = tls === null ? null : new TlsAcceptor(tls, { serve, refusal: TLS_REQUIRED_REPLY });
  }

  get connections(): number {
    return this.#connections.size;
  }

  get blockedClients(): number {
    let blocked = 0;
    for (const each of this.#connections) if (each.blocked) blocked++;
    return blocked;
  }

  get maxConnections(): number {
    return this.#limits.maxConnections;
  }

  get maxReplyBytes(): number {
    return this.#limits.maxReplyBytes;
  }

  get maxCommandBytes(): number {
    return this.#limits.maxBulkBytes;
  }

  get maxClientBytes(): number {
    return this.#requestBudget.bytes;
  }

  get maxTransactionBytes(): number {
    return largeCommandBytes(this);
  }

  get totalCommands(): number {
    return this.#sumCounter('commands');
  }

  get traffic(): Traffic {
    const [now, before] = [this.#allTraffic, this.#trafficAtReset];
    const since = (name: keyof Traffic): number => now[name] - (before?.[name] ?? 0);
    return {
      accepted: since('accepted'),
      refused: since('refused'),
      commands: since('commands'),
      bytesRead: since('bytesRead'),
      bytesWritten: since('bytesWritten'),
    };
  }

  /** The counts for the node's metrics, which `CONFIG RESETSTAT` does not reset. */
  get counts(): ServerCounts {
    const { accepted, refused, commands: requests } = this.#allTraffic;
    return { connections: this.connections, accepted, refused, requests };
  }

  resetStats(): void {
    this.#trafficAtReset = this.#allTraffic;
    this.stats.reset();
  }

  get #allTraffic(): Traffic {
    return {
      accepted: this.#totalConnections,
      refused: this.#refusedCount,
      commands: this.#sumCounter('commands'),
      bytesRead: this.#sumCounter('bytesRead'),
      bytesWritten: this.#sumCounter('bytesWritten'),
    };
  }

  #sumCounter(name: (typeof TRAFFIC_COUNTERS)[number]): number {
    let total = this.#closedTotals[name];
    for (const each of this.#connections) total += each[name];
    return total;
  }

  /** The local address on which the server listens. */
  get boundTo(): string {
    return boundAddress(this.#server);
  }

  /**
   * Starts listening and returns the port.
   * @throws SmaltiError `ADDRESS_IN_USE` or `BAD_OPTION`, whose message names `setting`.
   */
  listen(address: string, setting = '--resp'): Promise<number> {
    return listenOn(this.#server, setting, address);
  }

  /**
   * Stops accepting connections, serves the existing ones briefly, and closes each once it has nothing in
   * flight. Resolves when all have closed, or after `maxMs`.
   */
  async drain(maxMs: number): Promise<void> {
    this.#closePromise ??= new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const each of this.#connections) each.leave();
    const busy = setTimeout(() => this.#closeConnections(), Math.min(DRAIN_GRACE_MS, maxMs));
    let late: Timeout | undefined;
    const over = new Promise<void>((resolve) => {
      late = setTimeout(resolve, maxMs);
    });
    await Promise.race([this.#closePromise, over]);
    clearTimeout(busy);
    clearTimeout(late);
  }

  /** Calls {@link drain}, and then destroys the remaining connections. */
  async close(graceMs = 1_000): Promise<void> {
    await this.drain(graceMs);
    for (const each of this.#connections) each.destroy();
    this.#tlsAcceptor?.destroy();
    await this.#closePromise;
    this.writeBatcher.close();
    this.sentinel.close();
  }

  /**
   * The commands in flight are answered first, if only by their timeout, because a client would resend them
   * and apply them twice.
   */
  #evacuate(why: string): readonly RespConnection[] {
    const leaving = [...this.#connections].filter(
      ({ state }) => state.purpose !== 'sentinel' && !state.readonly,
    );
    if (leaving.length === 0) return leaving;
    this.#logger.info(`closing the Redis connections, so that Sentinel clients move: this node ${why}`, {
      connections: leaving.length,
    });
    for (const each of leaving) each.closeAfterTransaction();
    return leaving;
  }

  #closeConnections(): void {
    for (const each of this.#connections) each.close();
    this.#tlsAcceptor?.close();
  }

  #accept(socket: Socket): void {
    this.#totalConnections++;
    const open = this.#tlsAcceptor?.size ?? this.#connections.size;
    if (open >= this.#limits.maxConnections || this.#descriptorReserve.isTouchedBy(socket, 'redis')) {
      this.#refusedCount++;
      const atOnce = this.#descriptorReserve.isTouchedBy(socket, 'refused redis');
      refuseConnection(socket, failure('ERR max number of clients reached'), atOnce);
      return;
    }
    if (this.#tlsAcceptor === null) this.serve(socket);
    else this.#tlsAcceptor.accept(socket);
  }

  /** Serves an accepted connection. */
  serve(socket: Socket): void {
    if (this.access.keepsOut(socket.remoteAddress)) {
      this.#refusedCount++;
      refuseConnection(socket, PROTECTED_MODE_REPLY, false);
      return;
    }
    const connection = new RespConnection(
      socket,
      (link) => new ConnectionState(++this.#lastId, socket, link, this.#service, this),
      this.#limits,
      this.#flusher,
      this.#requestBudget,
      this.#replyBudget,
      this.#logger,
    );
    const { state } = connection;
    this.#connections.add(connection);
    this.clients.set(state.id, state);
    this.sentinel.accepted();
    // The connection was still in its TLS handshake when the server began to stop.
    if (this.#closePromise !== null) connection.leave();
    socket.once('close', () => {
      this.#connections.delete(connection);
      this.clients.delete(state.id);
      state.end();
      for (const name of TRAFFIC_COUNTERS) this.#closedTotals[name] += connection[name];
    });
  }
}
