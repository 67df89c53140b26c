import { until } from '@smalti/config/until';
import Bull from 'bull';
import { FlowProducer, type Processor, Queue, QueueEvents, Worker, type WorkerOptions } from 'bullmq';
import { expect } from 'vitest';
import type { LibraryClients, Workload } from './workload.ts';

/** Opens a queue and its events on one node, and a worker on another. */
async function openQueue(
  setup: LibraryClients,
  name: string,
  processor: Processor,
  options: Partial<WorkerOptions> = {},
) {
  const close = (client: { close(): Promise<void> }): Promise<void> => client.close();
  const queue = setup.track(new Queue(name, { connection: setup.first }), close);
  const events = setup.track(new QueueEvents(name, { connection: setup.first, lastEventId: '0' }), close);
  const worker = setup.track(
    new Worker(name, processor, { connection: setup.second, concurrency: 10, ...options }),
    close,
  );
  await Promise.all([queue, events, worker].map((each) => each.waitUntilReady()));
  return { queue, events };
}

export const bullmq: Workload = async (setup) => {
  const ticks = new Map<number, number>();
  const { queue, events } = await openQueue(setup, 'jobs', async (job) => {
    switch (job.name) {
      case 'flaky':
        if (job.attemptsMade < 2) throw new Error('not yet');
        return job.attemptsMade;
      case 'tick':
        return ticks.set(job.data.round, (ticks.get(job.data.round) ?? 0) + 1).size;
      case 'sum':
        return Object.values<number>(await job.getChildrenValues()).reduce((sum, each) => sum + each);
      case 'report':
        return job.updateProgress(50);
      default:
        return job.data.value;
    }
  });
  const limited = await openQueue(setup, 'limited', async () => {}, { limiter: { max: 2, duration: 200 } });
  const flows = setup.track(new FlowProducer({ connection: setup.second }), (client) => client.close());
  const seen: string[] = [];
  for (const name of ['waiting', 'active', 'progress', 'completed'] as const)
    events.on(name, ({ jobId }: { jobId: string }) => seen.push(`${jobId} ${name}`));
  return {
    'BullMQ: delays': async (value) => {
      const job = await queue.add('echo', { value }, { delay: 300 });
      expect(await job.waitUntilFinished(events)).toBe(value);
      expect((await queue.getJob(job.id ?? ''))?.processedOn).toBeGreaterThanOrEqual(job.timestamp + 300);
    },
    'BullMQ: retries': async () => {
      const job = await queue.add('flaky', {}, { attempts: 3, backoff: { type: 'exponential', delay: 50 } });
      expect(await job.waitUntilFinished(events)).toBe(2);
    },
    'BullMQ: repeat': async (round) => {
      await queue.upsertJobScheduler(
        `every-${round}`,
        { every: 100, limit: 3 },
        { name: 'tick', data: { round } },
      );
      await until('the job has run three times', () => ticks.get(round) === 3);
      expect(await queue.removeJobScheduler(`every-${round}`)).toBe(true);
    },
    'BullMQ: flows': async (round) => {
      const children = [1, 2, round].map((value) => ({ name: 'echo', queueName: 'jobs', data: { value } }));
      const { job } = await flows.add({ name: 'sum', queueName: 'jobs', children });
      expect(await job.waitUntilFinished(events)).toBe(3 + round);
    },
    'BullMQ: rate limits': async () => {
      const start = performance.now();
      const jobs = await limited.queue.addBulk(Array.from({ length: 8 }, () => ({ name: 'job', data: {} })));
      await Promise.all(jobs.map((job) => job.waitUntilFinished(limited.events)));
      // Eight jobs need four rate limit windows. Only two must pass in full: the first may be nearly over,
      // and the last has just begun.
      expect(performance.now() - start).toBeGreaterThanOrEqual(400);
    },
    'BullMQ: events': async () => {
      const { id } = await queue.add('report', {});
      await until('the job has completed', () => seen.includes(`${id} completed`));
      const own = seen.filter((event) => event.startsWith(`${id} `));
      expect(own).toEqual(['waiting', 'active', 'progress', 'completed'].map((name) => `${id} ${name}`));
    },
  };
};

export const bull: Workload = async (setup) => {
  const [producer, consumer] = [setup.first, setup.second].map((redis) =>
    setup.track(new Bull<{ value: number }>('mails', { redis }), (queue) => queue.close()),
  ) as [Bull.Queue, Bull.Queue];
  void consumer.process((job, done) =>
    job.attemptsMade === 0 ? done(new Error('not yet')) : done(null, job.data.value + 1),
  );
  const results = new Map<string, string>();
  producer.on('global:completed', (id: string, result: string) => results.set(id, result));
  await Promise.all([producer.isReady(), consumer.isReady()]);
  return {
    'bull: delays, retries and global events': async (value) => {
      const job = await producer.add({ value }, { delay: 100, attempts: 2, backoff: 50 });
      expect(await until('the producer receives the event', () => results.get(String(job.id)))).toBe(
        String(value + 1),
      );
    },
  };
};
