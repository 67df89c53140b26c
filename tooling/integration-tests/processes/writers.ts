import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterNode } from './cluster-node.ts';
import {
  type Answer,
  type Connect,
  type Connection,
  ioredisConnection,
  rawConnection,
} from './connection.ts';
import { KnownWrites, parseNumber, type SingleWriterKey, valueFor } from './known-writes.ts';

/** A client closes its connection after this many milliseconds without a reply. */
const DEADLINE_MS = 3_000;
const BACK_OFF_MS = 20;
const KEYS_PER_WRITER = 3;

/** A client that writes continuously, to each node in turn, and records the outcomes. */
class Writer {
  readonly #name: string;
  readonly #nodes: readonly ClusterNode[];
  readonly #connect: Connect;
  readonly #pipelineDepth: number;
  readonly #knownWrites: KnownWrites;
  readonly #keys: SingleWriterKey[];
  #keyGeneration = 0;
  #nextNodeIndex: number;
  #stopped = false;

  constructor(
    number: number,
    nodes: readonly ClusterNode[],
    connect: Connect,
    depth: number,
    writes: KnownWrites,
  ) {
    this.#name = `w${number}`;
    this.#nextNodeIndex = number;
    this.#nodes = nodes;
    this.#connect = connect;
    this.#pipelineDepth = depth;
    this.#knownWrites = writes;
    this.#keys = Array.from({ length: KEYS_PER_WRITER }, () => this.#newKey());
  }

  stop(): void {
    this.#stopped = true;
  }

  async run(): Promise<void> {
    let connection: Connection | null = null;
    while (!this.#stopped) {
      if (connection === null || !connection.open) connection = await this.#reconnect();
      if (connection === null) continue;
      const key = this.#keys[this.#nextNodeIndex++ % KEYS_PER_WRITER];
      if (key === undefined) throw new Error('there are keys');
      const known = await this.#write(connection, key).catch((error: unknown) => {
        this.#knownWrites.faults.push(`${this.#name}: ${String(error)}`);
        return false;
      });
      if (known) continue;
      // Never write a key again after an unknown outcome, so that its final value has only one explanation.
      this.#keys[this.#keys.indexOf(key)] = this.#newKey();
      connection.close();
      connection = null;
    }
    connection?.close();
  }

  async #reconnect(): Promise<Connection | null> {
    const node = this.#nodes[this.#nextNodeIndex++ % this.#nodes.length];
    try {
      return await this.#connect(node?.resp ?? '');
    } catch {
      await pause(BACK_OFF_MS);
      return null;
    }
  }

  #newKey(): SingleWriterKey {
    return this.#knownWrites.key(`${this.#name}-${this.#keyGeneration++}`);
  }

  /** Sends one pipeline. Returns false if the outcome of any command is unknown. */
  async #write(connection: Connection, key: SingleWriterKey): Promise<boolean> {
    const sets = Array.from({ length: this.#pipelineDepth }, () => ++key.sent);
    const acked = key.acked;
    const began = performance.now();
    const commands = [
      ...sets.map((number) => ['SET', key.name, valueFor(number)]),
      ['INCR', this.#knownWrites.counter],
      ['GET', key.name],
    ];
    const answers = await connection.run(commands, DEADLINE_MS);
    for (const [i, number] of sets.entries()) this.#recordSet(key, number, answers[i], began);
    const [increment, read] = answers.slice(sets.length);
    this.#recordIncrement(increment, began);
    this.#recordRead(key, Math.max(acked, key.acked), read);
    const refused = answers.some(({ outcome }) => outcome === 'refused');
    if (refused) await pause(BACK_OFF_MS);
    return answers.every(({ outcome }) => outcome !== 'unknown');
  }

  #recordSet(key: SingleWriterKey, number: number, answer: Answer | undefined, began: number): void {
    if (answer?.outcome === 'done') {
      if (answer.reply !== 'OK')
        this.#knownWrites.faults.push(`SET was answered with ${String(answer.reply)}`);
      key.acked = number;
      this.#knownWrites.recordAck(began);
    } else if (answer?.outcome === 'refused') {
      key.refused.add(number);
      this.#knownWrites.refused++;
    } else {
      key.unknown.add(number);
      this.#knownWrites.unknown++;
    }
  }

  #recordIncrement(answer: Answer | undefined, began: number): void {
    if (answer?.outcome === 'done') this.#knownWrites.recordIncrement(began, Number(answer.reply));
    else if (answer?.outcome === 'unknown') this.#knownWrites.unknownIncrement();
    else this.#knownWrites.refused++;
  }

  /** A linearizable read must see every write that was acknowledged to the same client before it. */
  #recordRead(key: SingleWriterKey, atLeast: number, answer: Answer | undefined): void {
    if (answer?.outcome !== 'done') return;
    const seen = typeof answer.reply === 'string' ? parseNumber(answer.reply) : null;
    const fault = key.checkRead(seen, atLeast);
    if (fault !== null) this.#knownWrites.faults.push(`a strong read: ${fault}`);
  }
}

/**
 * A set of running clients. Half use ioredis and half use the minimal `RespClient`, and some use pipelines.
 */
export class Load implements AsyncDisposable {
  readonly writes = new KnownWrites();
  readonly #writers: readonly Writer[];
  readonly #writerLoops: Promise<void>[];

  constructor(nodes: readonly ClusterNode[], clients = 8) {
    this.#writers = Array.from({ length: clients }, (_, i) => {
      const connect = i % 2 === 0 ? rawConnection : ioredisConnection;
      return new Writer(i, nodes, connect, i % 4 < 2 ? 1 : 8, this.writes);
    });
    this.#writerLoops = this.#writers.map((writer) => writer.run());
  }

  /** Resolves when no client has a request in flight. */
  async stop(): Promise<KnownWrites> {
    for (const writer of this.#writers) writer.stop();
    await Promise.all(this.#writerLoops);
    return this.writes;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}
