import { setTimeout as pause } from 'node:timers/promises';
import { ErrorReply, RespClient } from '@smalti/integration-tests/processes';
import type { ChaosNode } from '../cluster/chaos-node.ts';

const KEY_COUNT = 10_000;
const VALUE_BYTES = 200;
const BACK_OFF_MS = 100;
const DEADLINE_MS = 5_000;

/** The load at one node. Three of four commands are writes. */
export interface Pace {
  readonly clients: number;
  /** The pipeline depth. */
  readonly depth: number;
  readonly pauseMs: number;
}

const BUSY_PACE: Pace = { clients: 2, depth: 8, pauseMs: 20 };

/** Clients at each node that endlessly write and read the same keys, so that the state does not grow. */
export class BoundedLoad {
  readonly counts = { done: 0, refused: 0, lost: 0 };
  readonly #pace: Pace;
  readonly #stopController = new AbortController();
  readonly #clientLoops: readonly Promise<void>[];

  constructor(nodes: readonly ChaosNode[], pace = BUSY_PACE) {
    this.#pace = pace;
    this.#clientLoops = nodes.flatMap((node) =>
      Array.from({ length: pace.clients }, () => this.#runClient(node)),
    );
  }

  async stop(): Promise<void> {
    this.#stopController.abort();
    await Promise.all(this.#clientLoops);
  }

  async #runClient(node: ChaosNode): Promise<void> {
    while (!this.#stopController.signal.aborted) {
      try {
        await this.#sendPipelines(await RespClient.connect(node.server.resp));
      } catch {
        this.counts.lost += 1;
        await pause(BACK_OFF_MS);
      }
    }
  }

  async #sendPipelines(client: RespClient): Promise<void> {
    const { depth, pauseMs } = this.#pace;
    try {
      for (let turn = 0; !this.#stopController.signal.aborted; turn++) {
        const timer = setTimeout(() => client.close(), DEADLINE_MS);
        const replies = await Promise.all(
          Array.from({ length: depth }, (_, i) => this.#sendCommand(client, turn * depth + i)),
        ).finally(() => clearTimeout(timer));
        const refused = replies.filter((reply) => reply instanceof ErrorReply).length;
        this.counts.refused += refused;
        this.counts.done += replies.length - refused;
        await pause(refused > 0 ? BACK_OFF_MS : pauseMs);
      }
    } finally {
      client.close();
    }
  }

  #sendCommand(client: RespClient, number: number): Promise<unknown> {
    const key = `key:${(number * 7_919) % KEY_COUNT}`;
    return number % 4 === 0
      ? client.call('GET', key)
      : client.call('SET', key, String(number).padEnd(VALUE_BYTES, '.'));
  }
}
