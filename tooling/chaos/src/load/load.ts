import { SimRandom } from '@smalti/simulator';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import { OperationRecorder } from './client-record.ts';
import { runHttpWorker } from './http-worker.ts';
import { KeyRing } from './key-ring.ts';
import { runRespWorker } from './resp-worker.ts';

export interface LoadOptions {
  /** The number of keys in use at a time, and the approximate lifetime of each in milliseconds. */
  readonly keys: number;
  readonly keyLifeMs: number;
  /** The range of pauses between a client's requests, in milliseconds. */
  readonly pauseMs: readonly [number, number];
}

/** Runs four clients per node, including one that pipelines and one that uses HTTP. */
export class Load {
  readonly record = new OperationRecorder();
  readonly keys: KeyRing;
  readonly #stopController = new AbortController();
  readonly #workers: readonly Promise<void>[];

  constructor(seed: string, nodes: readonly ChaosNode[], options: LoadOptions) {
    const random = new SimRandom(`load ${seed}`);
    const { keys, keyLifeMs, pauseMs } = options;
    this.keys = new KeyRing(random.fork('keys'), () => performance.now(), keys, keyLifeMs);
    this.#workers = nodes.flatMap(({ id, server }) =>
      ['a', 'b', 'pipeline', 'http'].map((kind) => {
        const name = `${id}.${kind}`;
        const isHttp = kind === 'http';
        const worker = {
          name,
          address: isHttp ? server.http : server.resp,
          depth: kind === 'pipeline' ? 4 : 1,
          pauseMs,
          keys: this.keys,
          record: this.record,
          random: random.fork(name),
        };
        return (isHttp ? runHttpWorker : runRespWorker)(worker, this.#stopController.signal);
      }),
    );
  }

  /** Stops the clients and resolves when no request is in flight. */
  async stop(): Promise<void> {
    this.#stopController.abort();
    await Promise.all(this.#workers);
  }
}
