import { setTimeout as pause } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';

const CLIENTS_PER_NODE = 3;
const PAUSE_MS = 2;
/** The number of writes between two restarts, so that clients are reconnected and busy. */
const WRITES_PER_PHASE = 20;

/**
 * A program that increments a counter through one node. Its client library has the default settings, so it
 * reconnects and resends unanswered commands.
 */
class CountingClient implements AsyncDisposable {
  count = 0;
  readonly problems: string[] = [];
  readonly #redis: Redis;
  readonly #run: Promise<void>;
  #stopped = false;

  constructor(node: ClusterNode, key: string, pauseMs: number) {
    const { host, ports } = node.location;
    this.#redis = new Redis({ host, port: ports.resp });
    // The client emits an error for each failed connection attempt.
    this.#redis.on('error', () => {});
    this.#run = this.#count(key, pauseMs);
  }

  async #count(key: string, pauseMs: number): Promise<void> {
    while (!this.#stopped) {
      try {
        const now = await this.#redis.incr(key);
        if (now !== this.count + 1)
          this.problems.push(`${key} was ${this.count}, and is ${now} after one more`);
        this.count = now;
      } catch (error) {
        this.problems.push(String(error));
      }
      if (pauseMs > 0) await pause(pauseMs);
    }
  }

  async untilMore(): Promise<void> {
    const enough = this.count + WRITES_PER_PHASE;
    while (this.count < enough) await pause(PAUSE_MS);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped = true;
    await this.#run;
    this.#redis.disconnect();
  }
}

it('a rolling restart refuses no client request, and repeats none', { timeout: 180_000 }, async () => {
  await using cluster = await Cluster.start();
  await using clients = new AsyncDisposableStack();
  const counting = cluster.nodes.flatMap((node) =>
    Array.from({ length: CLIENTS_PER_NODE }, (_, i) =>
      clients.use(new CountingClient(node, `${node.id}-${i}`, i === 0 ? 0 : PAUSE_MS)),
    ),
  );
  const left = new Set(cluster.nodes);
  while (left.size > 0) {
    await Promise.all(counting.map((each) => each.untilMore()));
    // Prefer the current leader, because it has the most to hand over when it shuts down.
    const leader = await cluster.leader();
    const [node = leader] = left.has(leader) ? [leader] : left;
    left.delete(node);
    expect(await node.stop()).toEqual({ code: 0, signal: null });
    node.launch();
    await node.ready();
  }
  await Promise.all(counting.map((each) => each.untilMore()));
  expect(counting.flatMap(({ problems }) => problems)).toEqual([]);
});
