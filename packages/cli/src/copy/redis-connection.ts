import type { Socket } from 'node:net';
import { encodeCommand, openSocket, type RedisAccess } from '../requests/redis-socket.ts';

/** A RESP2 reply. Strings are latin1, with one character for each byte. */
export type Reply = string | number | null | readonly Reply[];

/** An error reply. Its message starts with a code such as `ERR`. */
export class ReplyError extends Error {}

/**
 * Returns true for an error reply that a retry would get too: the server lacks the command, forbids it, or
 * rejects its arguments.
 */
export function isRefusal(error: unknown): error is ReplyError {
  return error instanceof ReplyError && /^(?:ERR|NOPERM)/.test(error.message);
}

/** The address of a server, and the credentials for it. */
export interface RedisEndpoint extends RedisAccess {
  readonly address: string;
  readonly user: string | null;
}

/** A connection to Redis or to a node. The calls made in one event loop turn are sent as one pipeline. */
export class RedisConnection {
  readonly address: string;
  readonly #socket: Socket;
  readonly #pending: { resolve(reply: Reply): void; reject(error: Error): void }[] = [];
  #connectionError: Error | null = null;
  /** The unparsed input, and the length that it must reach before parsing can go on. */
  #input = '';
  #neededLength = 0;
  /** The arrays that are incomplete, outermost first. */
  readonly #incompleteArrays: { readonly items: Reply[]; readonly length: number }[] = [];

  private constructor(socket: Socket, { address, timeoutMs }: RedisEndpoint) {
    this.address = address;
    this.#socket = socket;
    let reason = 'the connection was closed';
    socket.setNoDelay(true).setEncoding('latin1').setTimeout(timeoutMs);
    socket.on('data', (text: string) => this.#receive(text));
    socket.on('timeout', () => {
      if (this.#pending.length > 0) socket.destroy(new Error(`timed out after ${timeoutMs} ms`));
    });
    socket.on('error', ({ message }) => {
      reason = message;
    });
    socket.on('close', () => {
      this.#connectionError = new Error(`NO_ANSWER ${address}: ${reason}`);
      for (const { reject } of this.#pending.splice(0)) reject(this.#connectionError);
    });
  }

  /** @throws Error if the connection or the authentication fails. */
  static async open(endpoint: RedisEndpoint): Promise<RedisConnection> {
    const { address, tls, timeoutMs, user, password } = endpoint;
    const connection = new RedisConnection(await openSocket(address, tls, timeoutMs), endpoint);
    try {
      const login = [user ?? [], password ?? []].flat().map(toLatin1);
      if (password !== null) await connection.call('AUTH', ...login).catch(ignoreUnneededPassword);
      await connection.call('PING');
      return connection;
    } catch (error) {
      connection.close();
      throw error instanceof ReplyError ? new Error(`${error.message} (${address})`) : error;
    }
  }

  /**
   * Sends a command, whose words are latin1 strings. Rejects with a {@link ReplyError}, or with an `Error` if
   * the connection is lost.
   */
  call<Result extends Reply = Reply>(...words: readonly string[]): Promise<Result> {
    if (this.#connectionError !== null) return Promise.reject(this.#connectionError);
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      setImmediate(() => this.#socket.uncork());
    }
    this.#socket.write(encodeCommand(...words), 'latin1');
    return new Promise((resolve, reject) =>
      this.#pending.push({ resolve: resolve as (reply: Reply) => void, reject }),
    );
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(text: string): void {
    this.#input += text;
    if (this.#input.length < this.#neededLength) return;
    const input = this.#input;
    let at = 0;
    this.#neededLength = 0;
    for (let end = input.indexOf('\r\n'); end >= 0; end = input.indexOf('\r\n', at)) {
      const [kind, line] = [input.charAt(at), input.slice(at + 1, end)];
      const length = kind === '$' || kind === '*' ? Number(line) : 0;
      const next = end + 2 + (kind === '$' && length >= 0 ? length + 2 : 0);
      if (!'$*:+-'.includes(kind) || !Number.isInteger(length)) {
        this.#socket.destroy(new Error('it does not speak the Redis protocol'));
        return;
      }
      if (next > input.length) {
        this.#neededLength = next - at;
        break;
      }
      at = next;
      if (kind === '-') this.#pending.shift()?.reject(new ReplyError(line));
      else if (length < 0) this.#addReply(null);
      else if (kind === '$') this.#addReply(input.slice(end + 2, next - 2));
      else if (kind !== '*') this.#addReply(kind === ':' ? Number(line) : line);
      else if (length === 0) this.#addReply([]);
      else this.#incompleteArrays.push({ items: [], length });
    }
    this.#input = input.slice(at);
  }

  #addReply(reply: Reply): void {
    const array = this.#incompleteArrays.at(-1);
    if (array === undefined) this.#pending.shift()?.resolve(reply);
    else if (array.items.push(reply) === array.length)
      this.#addReply(this.#incompleteArrays.pop()?.items ?? []);
  }
}

/** Returns the UTF-8 bytes of a text as a latin1 string. */
export function toLatin1(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/** A server without a password replies with `-ERR`, and serves the client anyway. */
function ignoreUnneededPassword(error: Error): void {
  if (!error.message.startsWith('ERR')) throw error;
}
