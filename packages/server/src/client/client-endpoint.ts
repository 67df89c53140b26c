import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { FRAME_BYTES, MAX_HELLO_BYTES } from '@smalti/client/internal';
import { type Logger, onAbort } from '@smalti/core';
import type { Access, NodeService } from '@smalti/node/internal';
import {
  clearTimeout,
  performance,
  setImmediate,
  setTimeout,
  type Timeout,
  vmWatchdog,
} from '@smalti/platform-node/internal';
import { type WebSocket, WebSocketServer } from 'ws';
import { processClock } from '../shares/process-clock.ts';
import { replyBudgetOf } from '../shares/reply-budget.ts';
import type { RequestAccount, RequestBudget } from '../shares/request-budget.ts';
import type { Shares } from '../shares/shares.ts';
import { ClientConnection } from './client-connection.ts';
import { type ClientContext, createClientContext, dismissalError } from './client-context.ts';

const HELLO_TIMEOUT_MS = 10_000;
/** A socket is destroyed if its client has not completed the close after this time. */
const CLOSE_TIMEOUT_MS = 5_000;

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
 * While a client's frame arrives slowly or is paused, the node sends a frame at this interval, because the
 * client's ping is stuck behind its frame.
 */
const PROGRESS_FRAME_EVERY_MS = 250;
/** The header of a ping or a pong from a client. */
const CONTROL_HEADER_BYTES = 6;
/** A proxy may fragment messages (RFC 6455, 5.4). The largest one passes in fragments of this size. */
const MIN_FRAGMENT_BYTES = 128;

/** A connection and its socket. */
interface Client {
  readonly connection: ClientConnection;
  readonly socket: WebSocket;
  readonly connectedAt: number;
  destroy(): void;
}

/** Serves the clients of `connectSmalti` over WebSockets. */
export class ClientEndpoint {
  readonly #context: ClientContext;
  readonly #server: WebSocketServer;
  readonly #clients = new Set<Client>();
  readonly #requestBudget: RequestBudget;

  constructor(
    service: NodeService,
    group: ClientContext['group'],
    access: Access,
    shares: Shares,
    requestBudget: RequestBudget,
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
    this.#requestBudget = requestBudget;
    const maxPayload = maxCommandBytes + 2 * FRAME_BYTES;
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
    let pauseTimer: Timeout | undefined;
    /** The part of the next frame that has arrived. */
    let partialBytes = 0;
    const pauseChanged = (): void =>
      isConnectionPaused || account.isPaused ? socket.pause() : socket.resume();
    const sendFrame = (): void => void (connection.isOpen && connection.wake());
    const keepClientWaiting = (): void => {
      clearTimeout(pauseTimer);
      if (!account.isPaused) return;
      pauseTimer = setTimeout(() => {
        keepClientWaiting();
        sendFrame();
      }, PROGRESS_FRAME_EVERY_MS);
    };
    const charge = (): void => {
      const { waitingBytes, startedBytes, hasUnsentReplies } = connection;
      account.update(partialBytes, waitingBytes + startedBytes, waitingBytes > 0 && hasUnsentReplies);
    };
    const connection: ClientConnection = new ClientConnection(this.#context, {
      remoteAddress: raw.remoteAddress,
      get unsentBytes() {
        return socket.bufferedAmount;
      },
      send: (frame, written) => {
        socket.send(frame, () => {
          written();
          // The frames that the node sends during a slow upload are no progress of that upload.
          if (account.isBlocked) account.recordProgress();
          charge();
        });
        charge();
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
    const account: RequestAccount = this.#requestBudget.open({
      client: connection.client,
      get subject() {
        return connection.subject;
      },
      pauseChanged() {
        pauseChanged();
        keepClientWaiting();
      },
      destroy: () => client.destroy(),
    });
    const client: Client = {
      connection,
      socket,
      connectedAt: processClock.now(),
      destroy: () => {
        clearTimeout(deadline);
        socket.terminate();
        connection.closed();
        account.close();
        this.#clients.delete(client);
      },
    };
    this.#clients.add(client);
    let [helloBytes, isWelcomed] = [0, false];
    raw.prependListener('data', (chunk: Buffer) => {
      isWelcomed ||= connection.isOpen;
      if (!isWelcomed) helloBytes += chunk.length;
      if (helloBytes > MAX_HELLO_BYTES) socket.terminate();
      partialBytes += chunk.length;
      account.received(chunk.length);
    });
    // This listener runs after that of `ws`, which has emitted the chunk's complete frames by then.
    raw.on('data', charge);
    keepAlive(socket, raw, sendFrame);
    for (const control of ['ping', 'pong'])
      socket.on(control, (data: Buffer) => {
        partialBytes = Math.max(0, partialBytes - CONTROL_HEADER_BYTES - data.length);
      });
    socket.on('message', (frame: Buffer) => {
      partialBytes = 0;
      account.completed();
      connection.receive(frame);
    });
    socket.on('error', () => socket.terminate());
    socket.on('close', client.destroy);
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
