import { join, relative } from 'node:path';
import type { LoadFigures } from '../load/load-task.ts';
import { EmbeddedCluster, runLoadInWorker } from '../systems/embedded.ts';
import type { JobTask } from '../systems/job-load.ts';
import { programPath, withProgram } from '../systems/program.ts';
import { type Server, startRedis } from '../systems/server.ts';
import { ROOT, SmaltiMembers } from '../systems/smalti.ts';
import { REDIS } from './peers.ts';
import type { Build, Contender, Measured, Row, RunSize } from './row.ts';
import { toThroughput } from './throughput.ts';

type Tasks = Readonly<Record<string, JobTask>>;

const PROGRAM = 'job-load.ts';
const BUSY_TASK: JobTask = { concurrency: 100, jobs: 60_000, backlog: 0, keys: 0 };
const CONCURRENCY_TASKS: Tasks = {
  'concurrency 1': { ...BUSY_TASK, concurrency: 1, jobs: 3_000 },
  'concurrency 10': { ...BUSY_TASK, concurrency: 10, jobs: 15_000 },
  'concurrency 100': BUSY_TASK,
};
/** The load program of another checkout may not know families, so only this checkout and BullMQ run them. */
const TASKS_WITH_FAMILIES: Tasks = {
  ...CONCURRENCY_TASKS,
  'a parent with 1,000 children': { ...BUSY_TASK, jobs: 20_000, children: 1_000 },
};
/** Queues from earlier measurements stay in memory, so the small sizes are measured first. */
const BACKLOG_TASKS: Tasks = {
  'no backlog': BUSY_TASK,
  '10,000 keys': { ...BUSY_TASK, keys: 10_000 },
  '1,000,000 waiting': { ...BUSY_TASK, backlog: 1_000_000 },
  '1,000,000 waiting, 10,000 keys': { ...BUSY_TASK, backlog: 1_000_000, keys: 10_000 },
};

async function measureAll(
  tasks: Tasks,
  { share }: RunSize,
  loadIsApart: boolean,
  load: (task: JobTask) => Promise<LoadFigures>,
): Promise<Map<string, Measured>> {
  const scaled = (task: JobTask): JobTask => ({
    ...task,
    jobs: Math.ceil(task.jobs * share),
    backlog: Math.ceil(task.backlog * share),
    keys: Math.ceil(task.keys * share),
  });
  // The first run lets V8 compile the hot code.
  await load(scaled({ ...BUSY_TASK, concurrency: 10, jobs: 20_000 }));
  const measured = new Map<string, Measured>();
  for (const [line, task] of Object.entries(tasks))
    measured.set(line, { ...toThroughput(await load(scaled(task)), loadIsApart), latency: null });
  return measured;
}

/** @param other another checkout, whose own load program is then run. */
function embeddedContender(tasks: Tasks, other?: Build): Contender {
  const root = other?.root ?? ROOT;
  const program = join(root, relative(ROOT, programPath(PROGRAM)));
  const measure: Contender['measure'] = async (size) => {
    const embedded = await EmbeddedCluster.start([process.execPath, program, 'member'], root);
    try {
      return await measureAll(tasks, size, false, (task) => embedded.load(task));
    } finally {
      await embedded.close();
    }
  };
  const { name, about } = other ?? { name: 'openSmalti', about: "the worker runs in the leader's process" };
  return { name, about, needs: [], measure };
}

/** Measures a worker in a process of its own. */
function measureWorkerProcess<S extends Server>(
  start: () => Promise<S>,
  argsOf: (server: S) => readonly unknown[],
): Contender['measure'] {
  return (size) =>
    withProgram(start(), PROGRAM, argsOf, async (worker, { pids }) => {
      await worker.next();
      return measureAll(TASKS_WITH_FAMILIES, size, true, (task) => runLoadInWorker(worker, pids, task));
    });
}

export function jobsRow([, ...others]: readonly Build[]): Row {
  const client = measureWorkerProcess(
    () => SmaltiMembers.start(),
    ({ httpPort }) => ['client', httpPort],
  );
  const bullmq = measureWorkerProcess(startRedis, ({ endpoint }) => ['bullmq', endpoint.port]);
  return {
    name: 'jobs',
    title: 'Jobs that do nothing, one worker, three processes',
    unit: 'a second',
    each: 'job',
    lines: Object.keys(TASKS_WITH_FAMILIES),
    contenders: [
      embeddedContender(TASKS_WITH_FAMILIES),
      ...others.map((build) => embeddedContender(CONCURRENCY_TASKS, build)),
      { name: 'connectSmalti', about: 'the worker is a client of the leader', needs: [], measure: client },
      { ...REDIS, name: 'BullMQ on redis', measure: bullmq },
    ],
  };
}

export function jobBacklogRow(): Row {
  return {
    name: 'job-backlog',
    title: 'Jobs that do nothing, with a backlog and with keys, concurrency 100, three processes',
    unit: 'a second',
    each: 'job',
    lines: Object.keys(BACKLOG_TASKS),
    contenders: [embeddedContender(BACKLOG_TASKS)],
    slow: true,
  };
}
