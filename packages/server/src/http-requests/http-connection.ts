import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { ReplyAccount, ReplyBudget, ReplyHolder } from '../shares/reply-budget.ts';
import { clientAborted } from './http-error.ts';

/**
 * Charges the request body and the response of one HTTP connection to the node's budget for replies. A
 * connection runs one request at a time.
 */
export class HttpConnection implements ReplyHolder {
  subject: string | null = null;
  keepsOldData = false;
  readonly client: string;
  readonly account: ReplyAccount;
  readonly #socket: Socket;
  readonly #closing = new AbortController();
  /** The room for a body that is arriving. It counts as unsent, because it waits for the client. */
  #arrivingBytes = 0;
  /** The room for a body that has arrived, or for a response that is being made. */
  #reservedBytes = 0;

  constructor(socket: Socket, budget: ReplyBudget) {
    this.#socket = socket;
    this.client = socket.remoteAddress ?? '';
    this.account = budget.open(this);
    if (socket.destroyed) this.destroy();
    else socket.once('close', () => this.destroy());
  }

  /** Aborts when the client has left. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  /** Must be called before each request. */
  begin(response: ServerResponse, subject: string | null): void {
    this.subject = subject;
    // 'finish' comes before the next request starts.
    response.on('prefinish', this.#onEnded).on('finish', this.#onEnded);
  }

  destroy(): void {
    this.#socket.destroy();
    this.#closing.abort();
    this.account.close();
  }

  /**
   * Calls `produce` as soon as the budget allows a reply of this size, and charges what it has written or
   * reserved.
   * @throws HttpError if the client has left.
   */
  whenAllowed(bytes: number, produce: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const run = (): void => {
        if (this.#socket.destroyed) reject(clientAborted());
        else {
          produce();
          this.account.countProduced(bytes);
          this.#charge();
          resolve();
        }
      };
      if (this.account.admit(bytes, run)) run();
    });
  }

  /** Waits for room for a request body. {@link bodyArrived} must follow. */
  reserveBody(bytes: number): Promise<void> {
    return this.whenAllowed(bytes, () => {
      this.#arrivingBytes = bytes;
    });
  }

  /** The body keeps its room until the response. */
  bodyArrived(bytes: number): void {
    this.#arrivingBytes = 0;
    this.#reservedBytes = bytes;
    this.#charge();
  }

  /** Waits for room for a response of about this size. */
  reserveResponse(bytes: number): Promise<void> {
    return this.whenAllowed(bytes, () => {
      this.#reservedBytes = bytes;
    });
  }

  /** Must be called when a part of the response has left. */
  recordWritten(): void {
    this.account.recordProgress();
    this.#charge();
  }

  readonly #onEnded = (): void => {
    this.#arrivingBytes = 0;
    this.#reservedBytes = 0;
    this.recordWritten();
  };

  #charge(): void {
    this.account.update(this.#socket.writableLength + this.#arrivingBytes, this.#reservedBytes);
  }
}
