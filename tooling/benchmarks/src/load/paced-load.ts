import { Histogram, quantile } from '../distribution.ts';
import type { Client } from './client.ts';
import type { Endpoint } from './load-task.ts';
import { openClient } from './open-client.ts';
import { KEY_STRIDE } from './prepared.ts';

const SECOND_MS = 1_000;

/**
 * The latencies of a load over a period, in milliseconds. The samples are never sorted, because sorting would
 * delay the load generator.
 */
export class LatencyStats {
  readonly #totalHistogram = new Histogram();
  readonly #p99PerSecond: number[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  get p50(): number {
    return this.#totalHistogram.quantile(0.5);
  }

  get p99(): number {
    return this.#totalHistogram.quantile(0.99);
  }

  /**
   * The median of the per-second p99 values, so that a stall of the machine affects only one or two samples.
   */
  get typicalP99(): number {
    return quantile(this.#p99PerSecond, 0.5);
  }

  /** @param steps the latency histogram of one second. A partial second contributes no p99. */
  addSecond(steps: Histogram, isWhole: boolean): void {
    const count = steps.counts.reduce((sum, each) => sum + (each ?? 0), 0);
    this.#totalHistogram.add(steps.counts, 0);
    this.#count += count;
    if (isWhole && count > 0) this.#p99PerSecond.push(steps.quantile(0.99));
  }

  add(other: LatencyStats): void {
    this.#totalHistogram.add(other.#totalHistogram.counts, 0);
    this.#count += other.#count;
    this.#p99PerSecond.push(...other.#p99PerSecond);
  }
}

export interface Pace {
  /** The total over all connections. */
  readonly perSecond: number;
  /** The combined size of key and value. */
  readonly bytes: number;
  /** The number of keys that the load cycles through. */
  readonly keys: number;
}

/**
 * Writes at a steady rate until stopped, however long each write takes (an open-loop load). Latency is
 * measured from each write's scheduled time, so a stall counts for every write that it delayed.
 */
export class PacedLoad {
  readonly #clients: readonly Client[];
  readonly #idleClients: Client[];
  readonly #pace: Pace;
  readonly #timer: NodeJS.Timeout;
  readonly #startedAt = performance.now();
  #sentCount = 0;
  #failure: Error | null = null;
  #latencyStats = new LatencyStats();
  #secondHistogram = new Histogram();
  #secondEndsAt = this.#startedAt + SECOND_MS;

  /** @param clients idle connections, which are closed when the load stops. */
  constructor(clients: readonly Client[], pace: Pace) {
    this.#clients = clients;
    this.#idleClients = [...clients];
    this.#pace = pace;
    this.#timer = setInterval(() => this.#sendDueWrites(), 1);
  }

  /**
   * @param connections must exceed the number of writes in flight at this rate, or writes wait for a free
   * connection.
   */
  static async start(endpoint: Endpoint, pace: Pace, connections: number): Promise<PacedLoad> {
    const task = { endpoint, operation: 'set', depth: 1, together: false, bytes: pace.bytes } as const;
    let load: PacedLoad | null = null;
    const open = (): Promise<Client> => openClient(task, (error) => load?.fail(error));
    const clients = await Promise.all(Array.from({ length: connections }, open));
    load = new PacedLoad(clients, pace);
    return load;
  }

  /**
   * Returns the latencies since the previous call.
   *
   * @throws Error if a write has failed.
   */
  takeLatencies(): LatencyStats {
    if (this.#failure !== null) throw this.#failure;
    this.#endSecond(performance.now(), false);
    const seen = this.#latencyStats;
    this.#latencyStats = new LatencyStats();
    return seen;
  }

  stop(): void {
    clearInterval(this.#timer);
    for (const client of this.#clients) client.close();
    this.#idleClients.length = 0;
  }

  /** Records a failed write or connection, which ends the load. */
  fail(error: Error): void {
    this.#failure ??= error;
    this.stop();
  }

  /** Sends the writes that are due, while connections are free. */
  #sendDueWrites(): void {
    const { perSecond, keys } = this.#pace;
    while (this.#idleClients.length > 0) {
      const due = this.#startedAt + (this.#sentCount * SECOND_MS) / perSecond;
      if (due > performance.now()) return;
      const client = this.#idleClients.pop() as Client;
      client.prepared.setKeyNumber(0, (this.#sentCount * KEY_STRIDE) % keys);
      this.#sentCount += 1;
      client.send(() => {
        this.#recordLatency(due);
        this.#idleClients.push(client);
        this.#sendDueWrites();
      });
    }
  }

  #recordLatency(due: number): void {
    const now = performance.now();
    if (now >= this.#secondEndsAt) this.#endSecond(now, true);
    this.#secondHistogram.record(now - due);
  }

  #endSecond(now: number, isWhole: boolean): void {
    this.#latencyStats.addSecond(this.#secondHistogram, isWhole);
    this.#secondHistogram = new Histogram();
    this.#secondEndsAt = now + SECOND_MS;
  }
}
