import { connect, type Socket } from 'node:net';
import { encodeCommand } from '@smalti/config/resp-client';
import { readReplies } from './replies.ts';

/**
 * A socket that collects what it receives. Unlike `RespClient`, it can send malformed requests, and returns
 * the exact bytes of replies.
 */
export class RawClient {
  readonly socket: Socket;
  received = '';
  #waiters: (() => void)[] = [];
  closed = false;

  constructor(port: number) {
    this.socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    this.socket.setEncoding('latin1');
    this.socket.on('data', (text: string) => {
      this.received += text;
      this.#wake();
    });
    this.socket.on('error', () => {});
    for (const event of ['end', 'close']) {
      this.socket.on(event, () => {
        this.closed = true;
        this.socket.destroy();
        this.#wake();
      });
    }
  }

  send(text: string): void {
    this.socket.write(text, 'latin1');
  }

  /** Waits until `bytes` bytes have arrived or the server has closed the connection, and returns the data. */
  async take(bytes: number): Promise<string> {
    while (this.received.length < bytes && !this.closed) await this.#waitForChange();
    const text = this.received.slice(0, bytes);
    this.received = this.received.slice(bytes);
    return text;
  }

  /** Sends `text`, waits for as many bytes as `expected` has, and returns the actual reply. */
  async ask(text: string, expected: string): Promise<string> {
    this.send(text);
    return await this.take(expected.length);
  }

  /** Returns everything received until the server closes the connection. */
  async rest(): Promise<string> {
    while (!this.closed) await this.#waitForChange();
    return this.received;
  }

  /**
   * Sends inline commands in one pipeline, followed by `QUIT`, and returns the replies before that to `QUIT`.
   */
  async sendAndQuit(lines: readonly string[]): Promise<string> {
    this.send(`${lines.join('\r\n')}\r\nQUIT\r\n`);
    return (await this.rest()).replace(/\+OK\r\n$/, '');
  }

  /**
   * Sends encoded requests in one pipeline, followed by `PING`, and returns all that arrives before the reply
   * to `PING`.
   */
  async exchange(requests: readonly string[]): Promise<string[]> {
    this.send([...requests, encodeCommand('PING', 'the-end')].join(''));
    let text = '';
    while (!text.endsWith('the-end\r\n') && !this.closed) text += await this.take(this.received.length || 1);
    return readReplies(text).slice(0, -1);
  }

  #waitForChange(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  #wake(): void {
    for (const wake of this.#waiters.splice(0)) wake();
  }
}

/** Encodes a request in the form that clients send. */
export const request = encodeCommand;
