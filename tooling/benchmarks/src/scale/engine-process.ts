/**
 * `node engine-process.ts OPTIONS` opens an engine. It prints a report after its first read, and after each
 * task on its input.
 */
import { mkdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Documents, seededRandom } from './documents.ts';
import type { EngineOptions, MemberStatus } from './engine.ts';
import { type Input, OPERATIONS, type OperationName } from './operations.ts';
import { loadSmalti } from './smalti-engine.ts';

interface LoadTask {
  readonly type: 'load';
  readonly operation: OperationName;
  readonly count: number;
  readonly seed: number;
}

export type EngineTask = LoadTask | { readonly type: 'checkpoint' | 'report' };

export interface LoadFigures {
  /** The size of the keys and values that were written. */
  changedBytes: number;
  longestCallMs: number;
  /** The most CPU time that the main thread used during one call. */
  longestCallCpuMs: number;
}

export interface EngineReport {
  /** The elapsed time and the process's CPU time since its code was loaded. */
  readonly ms: number;
  readonly cpuMs: number;
  readonly status: MemberStatus | null;
  /** The figures of the task, if it was a load. */
  readonly load: LoadFigures | null;
}

const OPERATIONS_PER_CALL = 100;

const toMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1_000;

const options = JSON.parse(process.argv[2] ?? '{}') as EngineOptions;
const documents = new Documents(options.megabytes);
const open =
  options.root === null ? (await import('./sqlite-engine.ts')).openSqlite : await loadSmalti(options.root);
mkdirSync(options.directory, { recursive: true, mode: 0o700 });
const [loadedAt, cpuAtLoad] = [performance.now(), process.cpuUsage()];
const engine = await open(options, documents);

async function runLoad({ operation, count, seed }: LoadTask): Promise<LoadFigures> {
  const random = seededRandom(seed);
  const generate = (): Input => OPERATIONS[operation].generate(documents, random);
  const figures: LoadFigures = { changedBytes: 0, longestCallMs: 0, longestCallCpuMs: 0 };
  for (let left = count; left > 0; left -= OPERATIONS_PER_CALL) {
    const inputs = Array.from({ length: Math.min(OPERATIONS_PER_CALL, left) }, generate);
    const [began, cpuBefore] = [performance.now(), process.threadCpuUsage()];
    await engine.call([operation, inputs]);
    figures.longestCallMs = Math.max(figures.longestCallMs, performance.now() - began);
    figures.longestCallCpuMs = Math.max(figures.longestCallCpuMs, toMs(process.threadCpuUsage(cpuBefore)));
    for (const [key, body, owner = ''] of inputs)
      if (body !== undefined) figures.changedBytes += key.length + body.length + owner.length;
  }
  return figures;
}

function sendReport(load: LoadFigures | null): void {
  const report: EngineReport = {
    ms: performance.now() - loadedAt,
    cpuMs: toMs(process.cpuUsage(cpuAtLoad)),
    status: engine.status(),
    load,
  };
  process.stdout.write(`${JSON.stringify(report)}\n`);
}

await engine.call(['range', [[documents.id(documents.count / 2)]]]);
sendReport(null);
for await (const line of createInterface({ input: process.stdin })) {
  const task = JSON.parse(line) as EngineTask;
  if (task.type === 'checkpoint') await engine.checkpoint();
  sendReport(task.type === 'load' ? await runLoad(task) : null);
}
process.exit();
