import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NODE_OPTIONS } from '../node-options.ts';
import { processorTime } from '../processor-time.ts';
import { residentMemory } from '../resident-memory.ts';
import { Worker } from '../systems/child.ts';
import type { EngineOptions, MemberStatus } from './engine.ts';
import type { EngineReport, EngineTask } from './engine-process.ts';

const PROGRAM = join(import.meta.dirname, 'engine-process.ts');
const MIB = 1024 * 1024;
const STATUS_POLL_MS = 250;
/** A process is idle if it stays below these amounts of CPU time and I/O for one window. */
const IDLE_WINDOW_MS = 2_000;
const MAX_IDLE_CPU_MS = 100;
const MAX_IDLE_BYTES = 80_000;

/** Controls an engine's process, and observes it through /proc, which costs that process no CPU time. */
export class EngineWorker extends Worker {
  readonly options: EngineOptions;
  readonly #warnings: Set<string>;

  /** @param warnings receives the warnings of each status. */
  constructor(options: EngineOptions, warnings: Set<string>) {
    super(process.execPath, [PROGRAM, JSON.stringify(options)], { NODE_OPTIONS });
    this.options = options;
    this.#warnings = warnings;
  }

  async nextReport(): Promise<EngineReport> {
    const report = await this.next<EngineReport>();
    for (const warning of report.status?.warnings ?? []) this.#warnings.add(warning);
    return report;
  }

  run(task: EngineTask): Promise<EngineReport> {
    this.send(task);
    return this.nextReport();
  }

  async status(): Promise<MemberStatus> {
    const { status } = await this.run({ type: 'report' });
    if (status === null) throw new Error('SQLite has no status');
    return status;
  }

  /**
   * Polls the status.
   * @throws Error if the process exits, as it does when the benchmark times out.
   */
  async untilStatus(holds: (status: MemberStatus) => boolean): Promise<void> {
    while (!holds(await this.status())) await sleep(STATUS_POLL_MS);
  }

  /** Waits until background work, such as garbage collection, has ended. */
  async untilIdle(): Promise<void> {
    const movedBytes = (): number => this.#readIoCounter('rchar') + this.writtenBytes;
    for (;;) {
      const [cpuMs, bytes] = [this.cpuMs, movedBytes()];
      await sleep(IDLE_WINDOW_MS);
      if (this.cpuMs - cpuMs < MAX_IDLE_CPU_MS && movedBytes() - bytes < MAX_IDLE_BYTES) return;
    }
  }

  get cpuMs(): number {
    return processorTime([this.pid]);
  }

  get writtenBytes(): number {
    return this.#readIoCounter('wchar');
  }

  /** Returns the peak memory since the process started and its open descriptors, by column heading. */
  readResources(): Record<string, number> {
    return {
      'peak MiB': residentMemory(this.pid, 'VmHWM') / MIB,
      descriptors: readdirSync(`/proc/${this.pid}/fd`).length,
    };
  }

  #readIoCounter(name: 'rchar' | 'wchar'): number {
    if (this.hasEnded) throw new Error(`a process has exited: ${this.outputTail}`);
    return Number(new RegExp(`${name}: (\\d+)`).exec(readFileSync(`/proc/${this.pid}/io`, 'latin1'))?.[1]);
  }
}
