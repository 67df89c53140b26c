import type { Socket } from 'node:net';
import { encodeCommand, openSocket, type RedisAccess } from '../requests/redis-socket.ts';

const LF = 10;

/**
 * A Redis connection for generating load. It sends pre-encoded commands, and keeps only the first line of
 * each reply, such as `+OK`, `$100` or `-OOM …`.
 */
export class LoadConnection {
  readonly #socket: Socket;
  /** The callbacks for the outstanding replies, in order. */
  readonly #replyHandlers: ((line: string | null) => void)[] = [];
  /** The part of the current line received so far. */
  #partialLine = '';
  /** The remaining bytes of a bulk value, which are skipped. */
  #bytesToSkip = 0;
  #isLost = false;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#parseChunk(chunk));
    socket.on('error', () => {});
    socket.on('close', () => {
      this.#isLost = true;
      for (const onReply of this.#replyHandlers.splice(0)) onReply(null);
    });
  }

  /** @throws Error if the connection or the authentication fails. */
  static async open(address: string, { password, tls, timeoutMs }: RedisAccess): Promise<LoadConnection> {
    const socket = await openSocket(address, tls, timeoutMs);
    const connection = new LoadConnection(socket);
    if (password === null) return connection;
    const reply = await connection.ask(encodeCommand('AUTH', Buffer.from(password).toString('latin1')));
    // A node without a password replies with `-ERR`, and serves the client anyway.
    if (reply === '+OK' || reply?.startsWith('-ERR')) return connection;
    connection.close();
    throw new Error(reply?.slice(1) ?? 'NO_ANSWER the connection was closed');
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  /**
   * Sends `count` commands at once. `onReply` is called for each reply, or with null if the connection is
   * lost before it arrives.
   */
  send(commands: string, count: number, onReply: (line: string | null) => void): void {
    if (this.#isLost) {
      for (let i = 0; i < count; i++) onReply(null);
      return;
    }
    for (let i = 0; i < count; i++) this.#replyHandlers.push(onReply);
    this.#socket.write(commands, 'latin1');
  }

  ask(one: string): Promise<string | null> {
    return new Promise((resolve) => this.send(one, 1, resolve));
  }

  /** Sends the commands, and returns their replies in order. */
  askAll(commands: readonly string[]): Promise<readonly (string | null)[]> {
    return new Promise((resolve) => {
      const lines: (string | null)[] = [];
      this.send(commands.join(''), commands.length, (line) => {
        lines.push(line);
        if (lines.length === commands.length) resolve(lines);
      });
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #parseChunk(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#bytesToSkip > 0) {
        const passed = Math.min(this.#bytesToSkip, chunk.length - at);
        this.#bytesToSkip -= passed;
        at += passed;
        if (this.#bytesToSkip === 0) this.#finishReply();
        continue;
      }
      const end = chunk.indexOf(LF, at);
      this.#partialLine += chunk.toString('latin1', at, end < 0 ? chunk.length : end);
      if (end < 0) return;
      at = end + 1;
      this.#partialLine = this.#partialLine.trimEnd();
      const length = this.#partialLine.startsWith('$') ? Number(this.#partialLine.slice(1)) : -1;
      if (length < 0) this.#finishReply();
      else this.#bytesToSkip = length + 2;
    }
  }

  #finishReply(): void {
    const line = this.#partialLine;
    this.#partialLine = '';
    this.#replyHandlers.shift()?.(line);
  }
}
