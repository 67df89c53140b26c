import { processorTime } from '../processor-time.ts';
import { type Server, startRedis } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { REDIS } from './peers.ts';
import type { Build, Contender, Measured, Row } from './row.ts';

const CONCURRENCY = 100;
const JOB_COUNT = 20_000;
const [ADDING, PROCESSING] = [`add, ${CONCURRENCY} at once`, `process, concurrency ${CONCURRENCY}`];

export function bullmqRow(builds: readonly Build[]): Row {
  return {
    name: 'bullmq',
    title: 'BullMQ: jobs that do nothing, with one producer and one worker',
    unit: 'a second',
    each: 'job',
    lines: [ADDING, PROCESSING],
    contenders: [
      ...builds.map(({ name, about, root }) => ({
        name,
        about,
        needs: [],
        measure: measureOn(() => SmaltiMembers.start({ root })),
      })),
      { ...REDIS, measure: measureOn(startRedis) },
    ],
  };
}

function measureOn(start: () => Promise<Server>): Contender['measure'] {
  return async ({ share }) => {
    const server = await start();
    try {
      const jobs = Math.ceil(JOB_COUNT * share);
      await addAndProcess(server, 'warm-up', Math.ceil(jobs / 2));
      return await addAndProcess(server, 'measured', jobs);
    } finally {
      await server.close();
    }
  };
}

async function addAndProcess(server: Server, name: string, jobs: number): Promise<Map<string, Measured>> {
  const { Queue, Worker } = await import('bullmq');
  const connection = { host: '127.0.0.1', port: server.endpoint.port };
  const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
  const worker = new Worker(name, async () => {}, { connection, concurrency: CONCURRENCY, autorun: false });
  try {
    await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
    let [added, completed] = [0, 0];
    const produce = async (): Promise<void> => {
      while (added++ < jobs) await queue.add('job', { to: 'ada' });
    };
    const adding = await measureWork(server, jobs, () =>
      Promise.all(Array.from({ length: CONCURRENCY }, produce)),
    );
    const processing = await measureWork(
      server,
      jobs,
      () =>
        new Promise<void>((resolve, reject) => {
          worker.on('error', reject).on('completed', () => {
            if (++completed === jobs) resolve();
          });
          worker.run().catch(reject);
        }),
    );
    return new Map([
      [ADDING, adding],
      [PROCESSING, processing],
    ]);
  } finally {
    await Promise.all([worker.close(true), queue.close()]);
  }
}

async function measureWork({ pids }: Server, jobs: number, work: () => Promise<unknown>): Promise<Measured> {
  const [start, serverMs, ownMs] = [performance.now(), processorTime(pids), processorTime([process.pid])];
  await work();
  return {
    value: (jobs * 1_000) / (performance.now() - start),
    latency: null,
    cpuUs: ((processorTime(pids) - serverMs) * 1_000) / jobs,
    loadUs: ((processorTime([process.pid]) - ownMs) * 1_000) / jobs,
  };
}
