import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Closes the connections of a stopping server after their responses in flight, which get `connection: close`. Clients then use a new
 * connection for their next request, and no request is cut off midway.
 */
export class LastAnswers {
  readonly #underWay = new Set<ServerResponse>();
  readonly #ending = new WeakSet<Socket>();
  #leaving = false;

  /**
   * Registers a request before it starts. Returns false if an earlier response closes the connection, in which case the request must not
   * run.
   */
  begins(response: ServerResponse): boolean {
    if (this.#ending.has(response.req.socket)) return false;
    this.#underWay.add(response);
    response.once('close', () => this.#underWay.delete(response));
    if (this.#leaving) this.#isLast(response);
    return true;
  }

  /** Makes each response from now on the last of its connection. */
  leave(): void {
    this.#leaving = true;
    for (const response of this.#underWay) this.#isLast(response);
  }

  #isLast(response: ServerResponse): void {
    if (response.headersSent) return;
    response.shouldKeepAlive = false;
    this.#ending.add(response.req.socket);
  }
}
