import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { encodeCommand } from '@smalti/config/resp-client';
import type { Client, ClientTask, OnFailure } from './client.ts';
import type { LoadTask } from './load-task.ts';
import { KEY, KEY_BYTES, makeValue, PreparedRequest } from './prepared.ts';

/** Encodes a command in the Redis protocol. */
function commandBytes(...words: readonly (string | Buffer)[]): Buffer {
  const texts = words.map((word) => Buffer.from(word).toString('latin1'));
  return Buffer.from(encodeCommand(...texts), 'latin1');
}

/**
 * The Lua script that the benchmark operation `script` runs: a read, a decision and a write. It must be
 * loaded first.
 */
export const SCRIPT = `local before = redis.call('GET', KEYS[1])
if before and #before > #ARGV[1] then
  return redis.error_reply('ERR the value would shrink')
end
return redis.call('SET', KEYS[1], ARGV[1])`;

/** Returns the request for one key and its expected reply. */
export function requestAndReply({ operation, bytes }: Pick<LoadTask, 'operation' | 'bytes'>): {
  readonly request: Buffer;
  readonly reply: Buffer;
} {
  const value = makeValue(bytes - KEY_BYTES);
  if (operation === 'script') {
    const sha = createHash('sha1').update(SCRIPT).digest('hex');
    return { request: commandBytes('EVALSHA', sha, '1', KEY, value), reply: Buffer.from('+OK\r\n') };
  }
  return operation === 'set'
    ? { request: commandBytes('SET', KEY, value), reply: Buffer.from('+OK\r\n') }
    : {
        request: commandBytes('GET', KEY),
        reply: Buffer.concat([Buffer.from(`$${value.length}\r\n`), value, Buffer.from('\r\n')]),
      };
}

/**
 * A Redis client for load. It writes prepared bytes and counts replies of a known length, because parsing
 * would slow the load.
 */
export class RespLoadClient implements Client {
  readonly prepared: PreparedRequest;
  readonly #socket: Socket;
  readonly #expectedReply: Buffer;
  readonly #expectedBytes: number;
  readonly #onFailure: OnFailure;
  #receivedBytes = 0;
  #onAnswered: () => void = () => {};

  private constructor(socket: Socket, task: ClientTask, failed: OnFailure) {
    const { request, reply } = requestAndReply(task);
    this.prepared = new PreparedRequest(Buffer.concat(Array(task.depth).fill(request)), task.depth);
    this.#socket = socket;
    this.#expectedReply = reply;
    this.#expectedBytes = reply.length * task.depth;
    this.#onFailure = failed;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('close', () => failed(new Error('the server has closed the connection')));
    socket.on('error', failed);
  }

  static open(task: ClientTask, failed: OnFailure): Promise<RespLoadClient> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port: task.endpoint.port });
      socket.once('error', reject);
      socket.once('connect', () => resolve(new RespLoadClient(socket, task, failed)));
    });
  }

  send(answered: () => void): void {
    this.#receivedBytes = 0;
    this.#onAnswered = answered;
    this.#socket.write(this.prepared.bytes);
  }

  close(): void {
    this.#socket.removeAllListeners('close');
    this.#socket.destroy();
  }

  #onData(chunk: Buffer): void {
    // Check only the first two bytes of each reply. They are enough to tell an error or a missing key from
    // the expected reply.
    const size = this.#expectedReply.length;
    for (const offset of [0, 1]) {
      const first = (offset + size - (this.#receivedBytes % size)) % size;
      for (let at = first; at < chunk.length; at += size) {
        if (chunk[at] === this.#expectedReply[offset]) continue;
        this.#onFailure(new Error(`it was answered ${JSON.stringify(chunk.toString('latin1', 0, 200))}`));
        return;
      }
    }
    this.#receivedBytes += chunk.length;
    if (this.#receivedBytes === this.#expectedBytes) this.#onAnswered();
  }
}

/**
 * Adds {@link SCRIPT} to a server's cache.
 * @throws Error if the server refuses it.
 */
export async function loadScript({ port }: LoadTask['endpoint']): Promise<void> {
  const socket = connect({ host: '127.0.0.1', port });
  socket.write(commandBytes('SCRIPT', 'LOAD', SCRIPT));
  const [reply] = await once(socket, 'data');
  socket.destroy();
  if (!String(reply).startsWith('$40')) throw new Error(`SCRIPT LOAD failed: ${reply}`);
}
