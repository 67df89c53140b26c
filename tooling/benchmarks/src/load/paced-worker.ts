import { join } from 'node:path';
import { Worker } from '../systems/child.ts';
import type { Endpoint } from './load-task.ts';
import type { LatencyStats, Pace } from './paced-load.ts';

export interface PacedTask {
  readonly endpoint: Endpoint;
  readonly pace: Pace;
  readonly connections: number;
}

export type Latencies = Pick<LatencyStats, 'count' | 'p50' | 'p99'>;

/**
 * A steady load in a separate process. In the benchmark's own process the load would stall whenever the
 * benchmark starts a member or reads a status, and the delay would count against the system under test.
 */
export class PacedWorker extends Worker {
  constructor(task: PacedTask) {
    super(process.execPath, [join(import.meta.dirname, 'paced-process.ts'), JSON.stringify(task)]);
  }

  /**
   * Returns the latencies since the previous call.
   *
   * @throws Error if a write has failed.
   */
  takeLatencies(): Promise<Latencies> {
    this.send({});
    return this.next<Latencies>();
  }
}
