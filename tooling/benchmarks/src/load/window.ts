import { Histogram } from '../distribution.ts';
import { processorTime } from '../processor-time.ts';
import type { LoadFigures } from './load-task.ts';

/** Measures the responses and the CPU time within a time window. */
export class MeasurementWindow {
  readonly #pids: readonly number[];
  readonly #steps = new Histogram();
  #operations = 0;
  #startedAt = 0;
  #cpuMs = 0;
  #ownCpuAtStart: NodeJS.CpuUsage = process.cpuUsage();
  #open = false;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
  }

  begin(): void {
    this.#open = true;
    this.#cpuMs = processorTime(this.#pids);
    this.#ownCpuAtStart = process.cpuUsage();
    this.#startedAt = performance.now();
  }

  /** Records that `operations` commands were answered `ms` after they were sent. */
  record(ms: number, operations: number): void {
    if (!this.#open) return;
    this.#operations += operations;
    this.#steps.record(ms);
  }

  end(): LoadFigures {
    const ms = performance.now() - this.#startedAt;
    const own = process.cpuUsage(this.#ownCpuAtStart);
    this.#open = false;
    return {
      operations: this.#operations,
      ms,
      steps: this.#steps.counts,
      cpuMs: processorTime(this.#pids) - this.#cpuMs,
      ownCpuMs: (own.user + own.system) / 1_000,
    };
  }
}
