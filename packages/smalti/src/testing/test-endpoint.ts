import type { ClientSocket } from '@smalti/client/internal';
import { onAbort } from '@smalti/core';
import type { NodeDeps, ProtocolDeps, ProtocolServer } from '@smalti/node/internal/types';
import {
  ClientConnection,
  type ClientContext,
  createClientContext,
  dismissalError,
  Shares,
} from '@smalti/server/internal';
import type { Accept } from './test-sockets.ts';

const DEFAULT_COMMAND_BYTES = 4 * 1024 * 1024;

/**
 * Takes the place of a test node's HTTP server. It serves the clients of `connect` over in-memory sockets,
 * and has no routes.
 */
export class TestEndpoint implements ProtocolServer {
  readonly boundTo = '127.0.0.1';
  readonly counts = { connections: 0, accepted: 0, refused: 0, requests: 0 };
  readonly #deps: ProtocolDeps;
  readonly #ports: NonNullable<NodeDeps['ports']>;
  readonly #connections = new Set<ClientConnection>();
  readonly #deferredWork: (() => void)[] = [];
  #context: ClientContext | null = null;
  #isDraining = false;
  /** Ends the wait of `drain`. */
  #onDrained: (() => void) | null = null;

  constructor(deps: ProtocolDeps, ports: NonNullable<NodeDeps['ports']>) {
    this.#deps = deps;
    this.#ports = ports;
  }

  readonly accept: Accept = (socket: ClientSocket) => {
    const context = this.#contextOrError();
    if (context instanceof Error) return context;
    if (this.#isFull) return new Error('the node has reached its limit of connections');
    const { nextTurn } = this.#ports.scheduler;
    const connection = new ClientConnection(context, {
      remoteAddress: this.boundTo,
      unsentBytes: 0,
      send(frame, written) {
        socket.send(frame);
        nextTurn(written);
      },
      close: socket.close,
      defer: context.serviceHooks === null ? nextTurn : this.#deferTogether,
    });
    this.#connections.add(connection);
    return {
      received: (frame) => connection.receive(frame),
      closed: () => {
        this.#connections.delete(connection);
        connection.closed();
        if (this.#connections.size === 0) this.#onDrained?.();
      },
    };
  };

  /** The resources of ticket holders; undefined before the first connection. */
  get shares(): Shares | undefined {
    return this.#context?.shares;
  }

  get connections(): ReadonlySet<ClientConnection> {
    return this.#connections;
  }

  async listen(): Promise<number> {
    return 0;
  }

  /** Asks all clients to move to another node. Resolves when they have disconnected, or after `maxMs`. */
  async drain(maxMs: number): Promise<void> {
    await this.close();
    if (this.#connections.size === 0) return;
    await new Promise<void>((resolve) => {
      const timer = this.#ports.clock.setTimer(maxMs, resolve);
      this.#onDrained = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  async close(): Promise<void> {
    this.#isDraining = true;
    if (this.#context === null) return;
    const reason = dismissalError(this.#context);
    for (const connection of this.#connections) connection.end(reason);
  }

  /**
   * Runs the work of all connections in one turn, as `setImmediate` does. Otherwise a service would answer
   * each connection's live queries before the next one asks, and they would never share a run.
   */
  readonly #deferTogether = (work: () => void): void => {
    if (this.#deferredWork.push(work) > 1) return;
    this.#ports.scheduler.nextTurn(() => {
      for (const each of this.#deferredWork.splice(0)) each();
    });
  };

  get #isFull(): boolean {
    const { maxHttpConnections = Number.POSITIVE_INFINITY } = this.#deps.settings.servers;
    return [...this.#connections].filter(({ hasEnded }) => !hasEnded).length >= maxHttpConnections;
  }

  /** Returns the reason instead if the node serves no clients. */
  #contextOrError(): ClientContext | Error {
    const { service, access, settings, logger } = this.#deps;
    if (this.#isDraining)
      return this.#context ? dismissalError(this.#context) : new Error('the node is stopping');
    if (service.group === null) return new Error('the node is starting');
    if (this.#context === null) {
      const { maxCommandBytes = DEFAULT_COMMAND_BYTES } = settings.limits;
      const { clock, random } = this.#ports;
      const { maxHttpConnections, ticketSharePercent } = settings.servers;
      this.#context = createClientContext({
        service,
        group: service.group,
        access,
        maxCommandBytes,
        shares: new Shares(clock, { maxConnections: maxHttpConnections, ticketSharePercent }),
        clock,
        random,
        logger,
      });
      onAbort([this.#context.renewals.ended], () => void this.close());
    }
    return this.#context;
  }
}
