/**
 * Generates a steady load until killed, and prints the latencies whenever it reads a line from stdin:
 * `node paced-process.ts TASK`.
 */
import { createInterface } from 'node:readline';
import { PacedLoad } from './paced-load.ts';
import type { Latencies, PacedTask } from './paced-worker.ts';

const { endpoint, pace, connections } = JSON.parse(process.argv[2] ?? '{}') as PacedTask;

try {
  const load = await PacedLoad.start(endpoint, pace, connections);
  for await (const _ of createInterface({ input: process.stdin })) {
    const { count, p50, p99 } = load.takeLatencies();
    process.stdout.write(`${JSON.stringify({ count, p50, p99 } satisfies Latencies)}\n`);
  }
  load.stop();
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exit(1);
}
