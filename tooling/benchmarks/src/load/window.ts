import { Steps } from '../distribution.ts';
import { processorTime } from '../processor-time.ts';
import type { LoadFigures } from './load-task.ts';

/** Measures the responses and the CPU time within a time window. */
export class Window {
  readonly #pids: readonly number[];
  readonly #steps = new Steps();
  #operations = 0;
  #began = 0;
  #cpuMs = 0;
  #own: NodeJS.CpuUsage = process.cpuUsage();
  #open = false;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
  }

  begin(): void {
    this.#open = true;
    this.#cpuMs = processorTime(this.#pids);
    this.#own = process.cpuUsage();
    this.#began = performance.now();
  }

  /** Records that `operations` commands were answered `ms` after they were sent. */
  note(ms: number, operations: number): void {
    if (!this.#open) return;
    this.#operations += operations;
    this.#steps.note(ms);
  }

  end(): LoadFigures {
    const ms = performance.now() - this.#began;
    const own = process.cpuUsage(this.#own);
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
