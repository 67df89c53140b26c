import { Histogram } from '../distribution.ts';
import { processorTime } from '../processor-time.ts';
import type { LoadFigures } from './load-task.ts';

/** Measures the responses and the CPU time within a time window. */
export class MeasurementWindow {
  readonly #pids: readonly number[];
  readonly #latencies = new Histogram();
  #operationCount = 0;
  #startedAt = 0;
  #cpuMsAtStart = 0;
  #ownCpuAtStart: NodeJS.CpuUsage = process.cpuUsage();
  #isOpen = false;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
  }

  begin(): void {
    this.#isOpen = true;
    this.#cpuMsAtStart = processorTime(this.#pids);
    this.#ownCpuAtStart = process.cpuUsage();
    this.#startedAt = performance.now();
  }

  /** Records that `operations` commands were answered `ms` after they were sent. */
  record(ms: number, operations: number): void {
    if (!this.#isOpen) return;
    this.#operationCount += operations;
    this.#latencies.record(ms);
  }

  end(): LoadFigures {
    const ms = performance.now() - this.#startedAt;
    const own = process.cpuUsage(this.#ownCpuAtStart);
    this.#isOpen = false;
    return {
      operations: this.#operationCount,
      ms,
      steps: this.#latencies.counts,
      cpuMs: processorTime(this.#pids) - this.#cpuMsAtStart,
      ownCpuMs: (own.user + own.system) / 1_000,
    };
  }
}
