/** Runs the real Redis server of a node over in-memory sockets, and a minimal client for it. */

import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import type { ClientSocket } from '@smalti/client/internal';
import { encodeCommand, type Reply, readReply } from '@smalti/config/resp-client';
import { SmaltiError, silentLogger } from '@smalti/core';
import {
  type PausableEngine,
  type Script,
  type ScriptEngine,
  ScriptOverLimit,
} from '@smalti/keyspace/internal';
import type { Protocols } from '@smalti/node/internal';
import { protocols } from '@smalti/server';
import type { RespServer } from '@smalti/server/internal';
import type { TestHosts } from 'smalti/internal';
import type { App } from './app.ts';
import type { Cluster } from './cluster.ts';
import { SERVICE_PASSWORD } from './credentials.ts';
import { preload } from './virtual-globals.ts';

const REPLY_TIMEOUT_MS = 15_000;

// The server's and the interpreter's code is loaded now, because a run must not wait for real I/O.
await preload('@smalti/server', 'resp/resp-server');
await protocols.scripts?.(silentLogger);

/** The part of a `net.Socket` that the server uses. */
class ServerSocket extends EventEmitter {
  readonly remoteAddress = '127.0.0.1';
  readonly writableLength = 0;
  destroyed = false;
  readonly #socket: ClientSocket;
  /** The chunks that have arrived while reading is paused; null while it is not. */
  #unread: Buffer[] | null = null;

  constructor(socket: ClientSocket) {
    super();
    this.#socket = socket;
  }

  receive(chunk: Buffer): void {
    if (this.#unread !== null) this.#unread.push(chunk);
    else if (!this.destroyed) this.emit('data', chunk);
  }

  write(text: string): boolean {
    this.#socket.send(Buffer.from(text, 'latin1'));
    return true;
  }

  isPaused(): boolean {
    return this.#unread !== null;
  }

  pause(): void {
    this.#unread ??= [];
  }

  resume(): void {
    const unread = Buffer.concat(this.#unread ?? []);
    this.#unread = null;
    if (unread.length > 0) queueMicrotask(() => this.receive(unread));
  }

  end(): void {
    this.#socket.close();
  }

  destroy(): void {
    this.destroyed = true;
    this.#socket.close();
  }

  setNoDelay(): void {}
  setKeepAlive(): void {}
}

/**
 * Computing takes no virtual time, so a script that starts with a comment such as `-- takes 300 ms` is given
 * that duration. Its first run exceeds the time limit at its end, and its run as a slow script pauses once
 * for each millisecond.
 */
function withScriptDurations(engine: ScriptEngine): ScriptEngine {
  let shared: PausableEngine | undefined;
  const durationOf = ({ source }: Script) => Number(/^-- takes (\d+) ms/.exec(source)?.[1] ?? 0);
  return {
    compile: (script, host) => engine.compile(script, host),
    run(script, host) {
      const reply = engine.run(script, host);
      if (durationOf(script) > host.maxMs)
        throw new ScriptOverLimit('time', `it timed out after ${host.maxMs} ms`);
      return reply;
    },
    pausable() {
      // A slice never ends on virtual time, so no script is abandoned in the interpreter, and the costly
      // start of another is saved.
      shared ??= (engine as Required<ScriptEngine>).pausable(() => false);
      const pausable = shared;
      return {
        compile: pausable.compile,
        *run(script, host) {
          const reply = yield* pausable.run(script, host);
          for (let ms = durationOf(script); ms > 0; ms--) yield;
          return reply;
        },
      };
    },
  };
}

/** Returns the Redis server and the script interpreter for the node `id`. */
export function redisProtocols({ sockets, time }: TestHosts, id: string): Partial<Protocols> {
  return {
    ...protocols,
    scripts: async (logger) => withScriptDurations(await (protocols as Required<Protocols>).scripts(logger)),
    async resp(deps) {
      const server = (await protocols.resp(deps)) as RespServer;
      let isDraining = false;
      sockets.listen(time.simulation.node(id), `${id}:6379`, (end) => {
        if (isDraining) return new Error('the node is stopping');
        const socket = new ServerSocket(end);
        server.serve(socket as unknown as Socket);
        return {
          received: (bytes) => socket.receive(Buffer.from(bytes)),
          closed() {
            socket.destroyed = true;
            socket.emit('close');
          },
        };
      });
      return {
        boundTo: '127.0.0.1',
        counts: server.counts,
        listen: async () => 6379,
        drain(timeoutMs) {
          isDraining = true;
          return server.drain(timeoutMs);
        },
        close: () => server.close(),
      };
    },
  };
}

/** Throws an error reply, with the outcome that the manual gives it. */
export function throwIfErrorReply<T extends Reply>(reply: Reply | undefined): T {
  if (!(reply instanceof Error)) return reply as T;
  const [kind] = reply.message.split(' ');
  if (kind === 'UNKNOWN') throw new SmaltiError('TIMEOUT', reply.message, { outcome: 'unknown' });
  if (kind === 'TRYAGAIN' || kind === 'LOADING')
    throw new SmaltiError('OFFLINE', reply.message, { outcome: 'not-applied' });
  // The only error that can make a `MULTI` of the workloads abort is the lack of memory.
  if (kind === 'OOM' || kind === 'EXECABORT')
    throw new SmaltiError('OUT_OF_MEMORY', reply.message, { outcome: 'not-applied' });
  throw reply;
}

/** A connection of an application to a random node. After it has failed, the next command opens another. */
export class RedisClient {
  readonly #cluster: Cluster;
  readonly #app: App;
  #socket: ClientSocket | null = null;
  #received: Buffer = Buffer.alloc(0);
  #wakeReader = (): void => {};

  constructor(cluster: Cluster, app: App) {
    this.#cluster = cluster;
    this.#app = app;
  }

  /**
   * Sends commands in one pipeline, and returns their replies. Call it again only after it has settled.
   * @throws SmaltiError `OFFLINE` if the connection breaks or stays silent.
   */
  async send(...commands: readonly (readonly (string | number)[])[]): Promise<Reply[]> {
    if (this.#socket === null && this.#cluster.shape.credential !== undefined) {
      this.#dial();
      return (await this.send(['AUTH', SERVICE_PASSWORD], ...commands)).slice(1);
    }
    const socket = this.#socket ?? this.#dial();
    socket.send(Buffer.from(commands.map((words) => encodeCommand(...words.map(String))).join('')));
    const timer = this.#app.host.process.post(REPLY_TIMEOUT_MS, 'redis timeout', () =>
      this.#dropSocket(socket),
    );
    const replies: Reply[] = [];
    while (replies.length < commands.length) {
      const parsed = readReply(this.#received, 0);
      if (parsed !== null) {
        replies.push(parsed.reply);
        this.#received = this.#received.subarray(parsed.end);
      } else if (this.#socket !== socket) throw new SmaltiError('OFFLINE', 'the connection has ended');
      else
        await new Promise<void>((resolve) => {
          this.#wakeReader = resolve;
        });
    }
    timer.cancel();
    return replies;
  }

  /** The identity of the current connection, on which `WATCH` and `SELECT` depend. */
  get connection(): object | null {
    return this.#socket;
  }

  #dial(): ClientSocket {
    const { id } = this.#app.random.pick(this.#cluster.nodes);
    const socket: ClientSocket = this.#cluster.world.hosts.sockets.dial(this.#app.host, `${id}:6379`, {
      opened() {},
      received: (bytes) => {
        if (this.#socket !== socket) return;
        this.#received = Buffer.concat([this.#received, bytes]);
        this.#wakeReader();
      },
      closed: () => this.#dropSocket(socket),
    });
    this.#received = Buffer.alloc(0);
    this.#socket = socket;
    return socket;
  }

  #dropSocket(socket: ClientSocket): void {
    if (this.#socket !== socket) return;
    this.#socket = null;
    socket.close();
    this.#wakeReader();
  }
}
