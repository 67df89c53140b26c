import { setTimeout as pause } from 'node:timers/promises';
import { readAll } from './audit.ts';
import type { ClusterNode } from './cluster-node.ts';
import { type Connection, rawConnection } from './connection.ts';
import { KnownWrites, type SingleWriterKey, valueFor } from './known-writes.ts';

/** A client's timeout for one reply, in milliseconds. */
const DEADLINE_MS = 5_000;
/** A write that has not succeeded within this many milliseconds counts as failed. */
const GIVE_UP_MS = 15_000;
const PAUSE_MS = 2;
const BACK_OFF_MS = 10;

/** The nodes that can currently be written to. */
interface WriteTargets {
  readonly nodes: readonly Pick<ClusterNode, 'alive' | 'resp'>[];
}

/**
 * Clients that write continuously. A write that was definitely not applied is retried on the next node until
 * it succeeds. Every outcome is known, unless the connection or node was lost during the write.
 */
export class SteadyWrites implements AsyncDisposable {
  readonly writes = new KnownWrites();
  /** Writes that never succeeded. */
  readonly failed: string[] = [];
  /** The errors that clients received for failed writes and for writes with an unknown outcome. */
  readonly clientErrors: string[] = [];
  readonly #cluster: WriteTargets;
  readonly #clientLoops: Promise<void>[];
  #stopped = false;
  #lastAckAt = performance.now();
  #longestGapMs = 0;
  #longestWaitMs = 0;

  constructor(cluster: WriteTargets, clients = 4) {
    this.#cluster = cluster;
    this.#clientLoops = Array.from({ length: clients }, (_, i) => this.#runClient(i));
  }

  /**
   * Returns two durations in milliseconds, both measured since the last call: the longest gap between
   * acknowledged writes, and the longest wait of a single client.
   */
  takeLongestDelays(): { readonly gapMs: number; readonly waitMs: number } {
    const longest = { gapMs: Math.round(this.#longestGapMs), waitMs: Math.round(this.#longestWaitMs) };
    this.#longestGapMs = 0;
    this.#longestWaitMs = 0;
    return longest;
  }

  /** Resolves when `count` more writes have been acknowledged. */
  async untilMore(count: number): Promise<void> {
    await this.writes.acknowledgedSince(performance.now(), count);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#clientLoops);
  }

  /** Checks the node's current data, and returns the violations. */
  async audit(node: Pick<ClusterNode, 'resp'>): Promise<string[]> {
    return this.writes.audit(await readAll(node, [...this.writes.keys.map(({ name }) => name)]));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #runClient(client: number): Promise<void> {
    let generation = 0;
    let round = client;
    let connection: Connection | null = null;
    let key = this.writes.key(`s${client}-${generation}`);
    let began = performance.now();
    while (!this.#stopped) {
      if (connection === null || !connection.open) connection = await this.#connect(round++);
      const outcome = connection === null ? 'refused' : await this.#write(connection, key);
      if (outcome === 'done') {
        this.#longestWaitMs = Math.max(this.#longestWaitMs, performance.now() - began);
        await pause(PAUSE_MS);
        began = performance.now();
        continue;
      }
      // If the write was rejected or the connection was lost, the client tries another node.
      connection?.close();
      connection = null;
      // A write with an unknown outcome may still be applied. Switch keys so that this write cannot overwrite
      // a later write.
      if (outcome === 'unknown') key = this.writes.key(`s${client}-${++generation}`);
      if (performance.now() - began > GIVE_UP_MS) {
        this.failed.push(`${key.name} could not be written for ${GIVE_UP_MS} ms`);
        began = performance.now();
      }
      await pause(BACK_OFF_MS);
    }
    connection?.close();
  }

  async #connect(round: number): Promise<Connection | null> {
    const living = this.#cluster.nodes.filter((node) => node.alive);
    const node = living[round % living.length];
    return node === undefined ? null : rawConnection(node.resp).catch(() => null);
  }

  async #write(connection: Connection, key: SingleWriterKey): Promise<'done' | 'refused' | 'unknown'> {
    const number = ++key.sent;
    const began = performance.now();
    const [answer] = await connection.run([['SET', key.name, valueFor(number)]], DEADLINE_MS);
    if (answer?.outcome === 'done') {
      key.acked = number;
      const now = performance.now();
      this.#longestGapMs = Math.max(this.#longestGapMs, now - this.#lastAckAt);
      this.#lastAckAt = now;
      this.writes.recordAck(began);
      return 'done';
    }
    const { outcome = 'unknown', why = 'no answer' } = answer ?? {};
    this.clientErrors.push(why);
    if (outcome === 'refused') {
      key.refused.add(number);
      this.writes.refused++;
    } else {
      key.unknown.add(number);
      this.writes.unknown++;
    }
    return outcome;
  }
}
