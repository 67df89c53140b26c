import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { FRAME_BYTES, MAX_HELLO_BYTES } from '@smalti/client/internal';
import { type Logger, onAbort } from '@smalti/core';
import { type Access, type NodeService, processHeap } from '@smalti/node/internal';
import {
  clearTimeout,
  performance,
  setImmediate,
  setTimeout,
  vmWatchdog,
} from '@smalti/platform-node/internal';
import { type WebSocket, WebSocketServer } from 'ws';
import { ClientMemory, Evictor, type MemoryHolder } from '../shares/client-memory.ts';
import { processClock } from '../shares/process-clock.ts';
import { ReplyBudget, replyBudgetOf } from '../shares/reply-budget.ts';
import type { Shares } from '../shares/shares.ts';
import { ClientConnection } from './client-connection.ts';
import { type ClientContext, createClientContext, dismissalError } from './client-context.ts';
import { FrameIntake } from './frame-intake.ts';

const HELLO_TIMEOUT_MS = 10_000;
/** A socket is destroyed if its client has not completed the close after this time. */
const CLOSE_TIMEOUT_MS = 5_000;
/**
 * The unread messages and small unfinished frames of all clients may take this share of the heap limit. The
 * budget for frames has the same size.
 */
const HEAP_SHARE = 1 / 8;
const MEMORY_WARNING =
  'closing client connections: their unread messages and unfinished requests together exceed an eighth of the heap limit';

/**
 * When the node has no capacity for a new client, a socket that has not been welcomed after this time is
 * closed.
 */
const SLOW_HELLO_MS = 1_000;

/**
 * An idle socket gets a WebSocket ping at this interval, because proxies close it after 30 to 60 seconds. A
 * browser answers the ping even in a hidden tab, whose timers may run only once a minute.
 */
const PING_MS = 15_000;
/** A socket is destroyed when this many pings in a row have had no answer. */
const MAX_UNANSWERED_PINGS = 9;
/**
 * While a client's frame arrives slowly, the node sends a frame at this interval, because the client's ping
 * is stuck behind its frame.
 */
const PROGRESS_FRAME_EVERY_MS = 250;
/** The header of a ping or a pong from a client. */
const CONTROL_HEADER_BYTES = 6;
/** A proxy may fragment messages (RFC 6455, 5.4). The largest one passes in fragments of this size. */
const MIN_FRAGMENT_BYTES = 128;

/** A connection's socket, and the memory that it held when it was last measured. */
interface Client extends MemoryHolder {
  readonly connection: ClientConnection;
  readonly socket: WebSocket;
  readonly connectedAt: number;
  readonly intake: FrameIntake;
  held: number;
}

/** Serves the clients of `connectSmalti` over WebSockets. */
export class ClientEndpoint {
  readonly #context: ClientContext;
  readonly #server: WebSocketServer;
  readonly #clients = new Set<Client>();
  readonly #memory: ClientMemory;
  /**
   * Covers large incoming frames and the calls that wait. Those calls may be waiting for room for replies, so
   * they must not take that room themselves.
   */
  readonly #frameBudget: ReplyBudget;
  readonly #maxFrameBytes: number;

  constructor(
    service: NodeService,
    group: ClientContext['group'],
    access: Access,
    shares: Shares,
    maxCommandBytes: number,
    logger: Logger,
  ) {
    const random = { bytes: randomBytes, next: Math.random };
    this.#context = createClientContext({
      service,
      group,
      access,
      shares,
      replyBudget: replyBudgetOf(service, logger),
      clock: processClock,
      random,
      maxCommandBytes,
      logger,
      watchdog: vmWatchdog,
    });
    const evictor = new Evictor(MEMORY_WARNING, logger, processClock);
    this.#memory = new ClientMemory(Math.floor(processHeap.limit * HEAP_SHARE), this.#clients, evictor);
    const maxPayload = maxCommandBytes + 2 * FRAME_BYTES;
    this.#maxFrameBytes = maxPayload;
    // Within the budget no socket is paused, because lease renewals would wait behind the paused frame.
    this.#frameBudget = new ReplyBudget({
      clock: processClock,
      logger,
      gateway: service.gateway,
      bytes: Math.floor(processHeap.limit * HEAP_SHARE),
      maxUnsentBytes: Number.POSITIVE_INFINITY,
    });
    const maxFragments = Math.ceil(maxPayload / MIN_FRAGMENT_BYTES);
    this.#server = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload, maxFragments });
    onAbort([this.#context.renewals.ended], () => this.drain());
  }

  /** The reason why this node serves no more clients; null until its group has ended. */
  get dismissal(): string | null {
    return this.#context.renewals.ended.aborted ? dismissalError(this.#context).message : null;
  }

  upgrade(request: IncomingMessage, raw: Socket, head: Buffer): void {
    this.#server.handleUpgrade(request, raw, head, (socket) => this.#serve(socket, raw));
  }

  /**
   * Closes a socket that is not being served, so that a new client can take its place. Returns false if there
   * is none.
   */
  evictUnserved(): boolean {
    const slowSince = processClock.now() - SLOW_HELLO_MS;
    for (const client of this.#clients) {
      const { connection, connectedAt } = client;
      if (connection.isOpen || (!connection.hasEnded && connectedAt > slowSince)) continue;
      client.destroy();
      return true;
    }
    return false;
  }

  /** Asks all clients to move to another node. */
  drain(): void {
    const reason = dismissalError(this.#context);
    for (const { connection } of this.#clients) connection.end(reason);
  }

  close(): void {
    for (const { socket } of this.#clients) socket.terminate();
  }

  #serve(socket: WebSocket, raw: Socket): void {
    let deadline = setTimeout(() => socket.terminate(), HELLO_TIMEOUT_MS);
    let isConnectionPaused = false;
    const pauseChanged = (): void =>
      isConnectionPaused || intake.isPaused ? socket.pause() : socket.resume();
    const connection: ClientConnection = new ClientConnection(this.#context, {
      remoteAddress: raw.remoteAddress,
      get unsentBytes() {
        return socket.bufferedAmount;
      },
      send: (frame, written) => {
        socket.send(frame, () => {
          written();
          this.#updateMemoryUse(client);
        });
        this.#updateMemoryUse(client);
        if (connection.isOpen) clearTimeout(deadline);
      },
      pause(isPaused) {
        isConnectionPaused = isPaused;
        pauseChanged();
      },
      close: (isAbrupt) => {
        if (isAbrupt) return client.destroy();
        clearTimeout(deadline);
        deadline = setTimeout(() => socket.terminate(), CLOSE_TIMEOUT_MS);
        socket.close();
      },
      defer: (work) => void setImmediate(work),
    });
    const account = this.#frameBudget.open({
      client: connection.client,
      get subject() {
        return connection.subject;
      },
      keepsOldData: false,
      destroy: () => client.destroy(),
    });
    const sendFrame = (): void => void (connection.isOpen && connection.wake());
    const maxFrameBytes = this.#maxFrameBytes;
    const intake = new FrameIntake({ account, clock: processClock, maxFrameBytes, pauseChanged, sendFrame });
    const client: Client = {
      connection,
      socket,
      connectedAt: processClock.now(),
      intake,
      held: 0,
      client: connection.client,
      get subject() {
        return connection.subject;
      },
      destroy: () => {
        clearTimeout(deadline);
        socket.terminate();
        connection.closed();
        intake.endFrame();
        account.close();
        if (this.#clients.delete(client)) this.#memory.changed(-client.held);
      },
    };
    this.#clients.add(client);
    let [helloBytes, isWelcomed] = [0, false];
    raw.prependListener('data', (chunk: Buffer) => {
      isWelcomed ||= connection.isOpen;
      if (!isWelcomed) helloBytes += chunk.length;
      if (helloBytes > MAX_HELLO_BYTES) socket.terminate();
      intake.received(chunk.length);
      this.#updateMemoryUse(client);
    });
    keepAlive(socket, raw, sendFrame);
    for (const control of ['ping', 'pong'])
      socket.on(control, (data: Buffer) => intake.received(-(CONTROL_HEADER_BYTES + data.length)));
    socket.on('message', (frame: Buffer) => {
      intake.endFrame();
      connection.receive(frame);
      this.#updateMemoryUse(client);
    });
    socket.on('error', () => socket.terminate());
    socket.on('close', client.destroy);
  }

  /**
   * Updates the recorded memory use of a connection. If the total is over the limit, connections are dropped,
   * and their clients resend their calls.
   */
  #updateMemoryUse(client: Client): void {
    const { connection, intake } = client;
    intake.update(connection);
    if (!this.#clients.has(client)) return;
    const before = client.held;
    client.held = connection.messageBytes + intake.unbudgetedBytes;
    this.#memory.changed(client.held - before);
  }
}

/** Pings an idle socket, destroys a dead one, and calls `progressed` while a frame arrives slowly. */
export function keepAlive(socket: WebSocket, raw: Socket, progressed: () => void): void {
  let unanswered = 0;
  /** When the incoming frame began, or `progressed` was last called for it; null between frames. */
  let reportedAt: number | null = null;
  const ended = (): void => {
    reportedAt = null;
  };
  socket.on('message', ended).on('pong', ended).on('ping', ended);
  raw.prependListener('data', () => {
    const now = performance.now();
    unanswered = 0;
    reportedAt ??= now;
    if (now - reportedAt < PROGRESS_FRAME_EVERY_MS) return;
    reportedAt = now;
    progressed();
  });
  raw.setTimeout(PING_MS).on('timeout', () => {
    if (unanswered++ === MAX_UNANSWERED_PINGS) return socket.terminate();
    socket.ping();
    raw.setTimeout(PING_MS);
  });
}
