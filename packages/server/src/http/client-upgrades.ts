import { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Logger } from '@smalti/core';
import type { Access, NodeService } from '@smalti/node/internal';
import type { ClientEndpoint } from '../client/client-endpoint.ts';
import { HttpError } from '../http-requests/http-error.ts';
import { type RequestBudget, type RequestLimits, requestBudgetOf } from '../shares/request-budget.ts';
import type { Shares } from '../shares/shares.ts';
import { foreignHostError } from './check-access.ts';
import { rawErrorResponse } from './raw-response.ts';

/** Equals `CLIENT_PATH` of `@smalti/client`, which is not loaded before a client connects. */
const CLIENT_PATH = '/client';

/**
 * A request that counts as an upgrade only if it is for the client endpoint's path. Node.js would otherwise
 * pass every request with an `Upgrade` header to the upgrade listener, including the HTTP/2 offers that
 * `curl --http2` and Java send with ordinary requests.
 */
export class UpgradableRequest extends IncomingMessage {
  declare offersUpgrade: boolean;

  get upgrade(): boolean {
    return this.offersUpgrade && (this.url === CLIENT_PATH || this.method === 'CONNECT');
  }

  set upgrade(offered: boolean | null) {
    this.offersUpgrade = offered === true;
  }
}

/**
 * Checks the host and the origin of WebSocket requests, and passes them to the client endpoint, whose code is
 * loaded on the first such request.
 */
export class ClientUpgrades {
  readonly #service: NodeService;
  readonly #logger: Logger;
  readonly #access: Access;
  readonly #shares: Shares;
  readonly #requestBudget: RequestBudget;
  readonly #maxCommandBytes: number;
  readonly #allowedOrigins: ReadonlySet<string>;
  #endpoint: ClientEndpoint | null = null;
  #isDraining = false;

  constructor(
    service: NodeService,
    logger: Logger,
    access: Access,
    shares: Shares,
    limits: RequestLimits & { readonly allowedOrigins?: readonly string[] },
  ) {
    this.#service = service;
    this.#logger = logger;
    this.#access = access;
    this.#shares = shares;
    this.#requestBudget = requestBudgetOf(service, limits, logger);
    this.#maxCommandBytes = limits.maxValueBytes;
    this.#allowedOrigins = new Set(limits.allowedOrigins);
  }

  accept(request: IncomingMessage, socket: Socket, head: Buffer): void {
    socket.on('error', () => socket.destroy());
    this.#upgrade(request, socket, head).catch((error: unknown) => {
      if (error instanceof HttpError) return void socket.end(rawErrorResponse(error), () => socket.destroy());
      this.#logger.error('a client could not be served', { error });
      socket.destroy();
    });
  }

  /** See {@link ClientEndpoint.evictUnserved}. */
  evictUnserved(): boolean {
    return this.#endpoint?.evictUnserved() ?? false;
  }

  drain(): void {
    this.#isDraining = true;
    this.#endpoint?.drain();
  }

  close(): void {
    this.#endpoint?.close();
  }

  async #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): Promise<void> {
    const { origin, host = '' } = request.headers;
    if (!this.#access.servesWebSocket(request.headers))
      return refuseWithCause(socket, foreignHostError(host));
    // Browsers let any page open a WebSocket to any host. Other clients send no origin.
    if (origin !== undefined && !this.#allowedOrigins.has(origin.toLowerCase())) {
      const text = `pages from ${origin} may not connect: add the origin to --allowed-origins`;
      throw new HttpError(403, 'FOREIGN_PAGE', text, 'not-applied');
    }
    const { ClientEndpoint } = await import('../client/client-endpoint.ts');
    const dismissal = this.#endpoint?.dismissal ?? null;
    if (dismissal !== null) {
      // A proxy tries its next node after a 503, but not after a WebSocket that is accepted and then closed.
      return refuseWithCause(socket, new HttpError(503, 'OFFLINE', dismissal, 'not-applied'));
    }
    const { group } = this.#service;
    if (group === null || this.#isDraining)
      throw new HttpError(
        503,
        'OFFLINE',
        'this node is starting or stopping: try another node',
        'not-applied',
      );
    this.#endpoint ??= new ClientEndpoint(
      this.#service,
      group,
      this.#access,
      this.#shares,
      this.#requestBudget,
      this.#maxCommandBytes,
      this.#logger,
    );
    this.#endpoint.upgrade(request, socket, head);
  }
}

/** A client reads only the headers of a refused upgrade, so one of them repeats the message. */
function refuseWithCause(socket: Socket, error: HttpError): void {
  socket.end(rawErrorResponse(error, [`smalti-cause: ${error.message}`]), () => socket.destroy());
}
