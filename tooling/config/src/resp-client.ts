import { connect, type Socket } from 'node:net';

/** An error reply, `-CODE text`. */
export class ErrorReply extends Error {
  override readonly name = 'ErrorReply';
  get code(): string {
    return this.message.split(' ')[0] ?? '';
  }
}

/**
 * Bulk strings are latin1, one character per byte. An integer is a bigint if a number cannot represent it
 * exactly.
 */
export type Reply = string | number | bigint | null | ErrorReply | readonly Reply[];

interface PendingCall {
  resolve(reply: Reply): void;
  reject(error: Error): void;
}

const CRLF = Buffer.from('\r\n');

/** Encodes a command as clients send it. Write the result as latin1, one byte per character. */
export function encodeCommand(...words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

/**
 * A minimal Redis client with one connection and no retries. Every call ends with its reply or with the loss
 * of the connection.
 */
export class RespClient {
  /** The replies that arrived while no call was waiting, such as the messages of a subscription. */
  readonly messages: Reply[] = [];
  readonly #socket: Socket;
  readonly #pendingCalls: PendingCall[] = [];
  #unparsed: Buffer = Buffer.alloc(0);
  #closeError: Error | null = null;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', (error) => this.#failPendingCalls(error));
    socket.on('close', () => this.#failPendingCalls(new Error('the connection was closed')));
  }

  static connect(address: string, timeoutMs = 1_000): Promise<RespClient> {
    const [host, port] = address.split(':');
    return new Promise((resolve, reject) => {
      const socket = connect({ host, port: Number(port) });
      const timer = setTimeout(() => socket.destroy(new Error('no connection in time')), timeoutMs);
      socket.once('error', reject);
      socket.once('connect', () => {
        clearTimeout(timer);
        socket.off('error', reject);
        resolve(new RespClient(socket));
      });
      socket.once('close', () => clearTimeout(timer));
    });
  }

  get open(): boolean {
    return this.#closeError === null;
  }

  /**
   * Sends a command of latin1 strings. Rejects if the connection is lost before the reply, in which case the
   * outcome is unknown.
   */
  call(...words: readonly string[]): Promise<Reply> {
    if (this.#closeError !== null) return Promise.reject(this.#closeError);
    this.#socket.write(encodeCommand(...words), 'latin1');
    return new Promise((resolve, reject) => this.#pendingCalls.push({ resolve, reject }));
  }

  /** Sends the commands in one write, and returns their replies. */
  pipeline(commands: readonly (readonly string[])[]): Promise<Reply[]> {
    this.#socket.cork();
    const replies = commands.map((words) => this.call(...words));
    this.#socket.uncork();
    return Promise.all(replies);
  }

  close(): void {
    this.#socket.destroy();
    this.#failPendingCalls(new Error('closed here'));
  }

  #failPendingCalls(error: Error): void {
    this.#closeError ??= error;
    for (const { reject } of this.#pendingCalls.splice(0)) reject(this.#closeError);
  }

  #onData(chunk: Buffer): void {
    this.#unparsed = this.#unparsed.length === 0 ? chunk : Buffer.concat([this.#unparsed, chunk]);
    let at = 0;
    for (;;) {
      const read = readReply(this.#unparsed, at);
      if (read === null) break;
      at = read.end;
      const waiting = this.#pendingCalls.shift();
      if (waiting === undefined) this.messages.push(read.reply);
      else waiting.resolve(read.reply);
    }
    this.#unparsed = this.#unparsed.subarray(at);
  }
}

interface ParsedReply {
  readonly reply: Reply;
  readonly end: number;
}

/** Parses the RESP2 reply at offset `at`. Returns null if it is incomplete. */
export function readReply(input: Buffer, at: number): ParsedReply | null {
  const lineEnd = input.indexOf(CRLF, at);
  if (lineEnd < 0) return null;
  const text = input.toString('latin1', at + 1, lineEnd);
  const end = lineEnd + 2;
  switch (input[at]) {
    case 0x2b: // +
      return { reply: text, end };
    case 0x2d: // -
      return { reply: new ErrorReply(text), end };
    case 0x3a: // :
      return { reply: Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text), end };
    case 0x24: // $
      return readBulk(input, Number(text), end);
    case 0x2a: // *
      return readArray(input, Number(text), end);
    default:
      throw new Error(`not a reply: ${input.toString('latin1', at, at + 40)}`);
  }
}

function readBulk(input: Buffer, length: number, at: number): ParsedReply | null {
  if (length < 0) return { reply: null, end: at };
  const end = at + length + 2;
  return input.length < end ? null : { reply: input.toString('latin1', at, at + length), end };
}

function readArray(input: Buffer, count: number, at: number): ParsedReply | null {
  if (count < 0) return { reply: null, end: at };
  const replies: Reply[] = [];
  let end = at;
  for (let i = 0; i < count; i++) {
    const read = readReply(input, end);
    if (read === null) return null;
    replies.push(read.reply);
    end = read.end;
  }
  return { reply: replies, end };
}
