import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { ReplyAccount, ReplyBudget, ReplyHolder } from '../shares/reply-budget.ts';
import type { RequestAccount, RequestBudget, RequestHolder } from '../shares/request-budget.ts';
import { clientAborted } from './http-error.ts';

/**
 * Charges the request body and the response of one HTTP connection to the node's budgets. A
 * connection runs one request at a time.
 */
export class HttpConnection implements RequestHolder, ReplyHolder {
  subject: string | null = null;
  keepsOldData = false;
  readonly client: string;
  readonly account: ReplyAccount;
  readonly requestAccount: RequestAccount;
  readonly #socket: Socket;
  readonly #closing = new AbortController();
  #request: IncomingMessage | null = null;
  /** The capacity for a response that is being made. */
  #reservedBytes = 0;

  constructor(socket: Socket, requests: RequestBudget, replies: ReplyBudget) {
    this.#socket = socket;
    this.client = socket.remoteAddress ?? '';
    this.account = replies.open(this);
    this.requestAccount = requests.open(this);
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
    this.#request = response.req;
    // 'finish' comes before the next request starts.
    response.on('prefinish', this.#onEnded).on('finish', this.#onEnded);
  }

  destroy(): void {
    this.#socket.destroy();
    this.#closing.abort();
    this.account.close();
    this.requestAccount.close();
  }

  pauseChanged(): void {
    if (this.requestAccount.isPaused) this.#request?.pause();
    else this.#request?.resume();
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
    this.requestAccount.update(0, 0);
    this.#reservedBytes = 0;
    this.recordWritten();
  };

  #charge(): void {
    this.account.update(this.#socket.writableLength, this.#reservedBytes);
  }
}
