/**
 * For each task on its input, this program works through a backlog of no-op jobs.
 * `node job-load.ts member PLACE` runs one of three members, `node job-load.ts client PORT` runs a client of
 * the leader, and `node job-load.ts bullmq PORT` runs BullMQ.
 */
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import { type Collections, connectSmalti, type Smalti } from 'smalti';
import { MeasurementWindow } from '../load/window.ts';
import type { ReadyMessage } from './embedded.ts';
import { send } from './embedded-load.ts';
import { openMember } from './embedded-member.ts';

export interface JobTask {
  readonly concurrency: number;
  /** The number of jobs that are measured. A fifth as many run first, as a warm-up. */
  readonly jobs: number;
  /** The number of jobs that are still waiting at the end. */
  readonly backlog: number;
  /** The jobs are spread over this many keys; 0 for none. */
  readonly keys: number;
  /**
   * If set, the jobs are children of parents, this many for each. One family runs at a time, and its put is
   * timed too.
   */
  readonly children?: number;
}

interface Queue {
  add(values: readonly number[]): Promise<unknown>;
  /** Adds the children, and a job with the value {@link PARENT_JOB_VALUE} that waits for them. */
  addFamily(children: readonly number[]): Promise<unknown>;
  /** Runs a worker until the signal aborts. */
  work(handler: (value: number) => void, signal: AbortSignal): Promise<void>;
}

const JOBS_PER_PUT = 1_000;
const PARENT_JOB_VALUE = -1;

function smaltiQueue(smalti: Collections, name: string, { concurrency, keys }: JobTask): Queue {
  const queue = smalti.queue<number>(name);
  return {
    add: (values) => queue.putAll(values, keys === 0 ? {} : { key: (value) => `tenant ${value % keys}` }),
    addFamily: (children) =>
      smalti.transaction((tx) => {
        tx.on(queue).putAll(children, { batch: name });
        tx.on(queue).put(PARENT_JOB_VALUE, { after: name });
      }),
    work: (handler, signal) => queue.work((job) => handler(job.value), { concurrency, signal }),
  };
}

async function bullmqQueue(port: number, name: string, { concurrency }: JobTask): Promise<Queue> {
  const bullmq = await import('bullmq');
  const connection = { host: '127.0.0.1', port };
  const queue = new bullmq.Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
  const flows = new bullmq.FlowProducer({ connection });
  const flowJob = (data: number) => ({
    name: 'job',
    queueName: name,
    data,
    opts: { removeOnComplete: true },
  });
  return {
    addFamily: (children) => flows.add({ ...flowJob(PARENT_JOB_VALUE), children: children.map(flowJob) }),
    add: (values) => queue.addBulk(values.map((data) => ({ name: 'job', data }))),
    async work(handler, signal) {
      const worker = new bullmq.Worker(name, async (job) => handler(job.data), { connection, concurrency });
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      await Promise.all([worker.close(), queue.close(), flows.close()]);
    },
  };
}

async function run(queue: Queue, { jobs, backlog }: JobTask): Promise<void> {
  const warmUp = Math.ceil(jobs / 5);
  for (let from = 0; from < warmUp + jobs + backlog; from += JOBS_PER_PUT)
    await queue.add(Array.from({ length: JOBS_PER_PUT }, (_, i) => from + i));
  const [window, stop] = [new MeasurementWindow([]), new AbortController()];
  let [started, figures] = [0, {}];
  await queue.work(() => {
    window.record(0, 1);
    if (++started === warmUp) {
      send({});
      window.begin();
    } else if (started === warmUp + jobs) {
      figures = window.end();
      send({});
      stop.abort();
    }
  }, stop.signal);
  send(figures);
}

async function runFamilies(queue: Queue, { jobs, children = 1 }: JobTask): Promise<void> {
  const [window, stop, parents] = [new MeasurementWindow([]), new AbortController(), new EventEmitter()];
  const working = queue.work((value) => {
    window.record(0, 1);
    if (value === PARENT_JOB_VALUE) parents.emit('start');
  }, stop.signal);
  const values = Array.from({ length: children }, (_, i) => i);
  const runJobs = async (count: number): Promise<void> => {
    for (let done = 0; done < count; done += children)
      await Promise.all([once(parents, 'start'), queue.addFamily(values)]);
  };
  await runJobs(jobs / 5);
  send({});
  window.begin();
  await runJobs(jobs);
  const figures = window.end();
  send({});
  stop.abort();
  await working;
  send(figures);
}

const [kind, place = ''] = process.argv.slice(2);
const member: Smalti | null = kind === 'member' ? await openMember(place) : null;
const smalti = kind === 'client' ? await connectSmalti(`127.0.0.1:${place}`) : member;
send({ leads: member?.group.status().role === 'leader' } satisfies ReadyMessage);
let queueCount = 0;
for await (const line of createInterface({ input: process.stdin })) {
  const [task, name] = [JSON.parse(line) as JobTask, `queue-${queueCount++}`];
  const queue = smalti ? smaltiQueue(smalti, name, task) : await bullmqQueue(Number(place), name, task);
  await (task.children === undefined ? run(queue, task) : runFamilies(queue, task));
}
