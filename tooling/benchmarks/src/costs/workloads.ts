import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';

/** A Redis request: the command's name and its arguments, as latin1 strings. */
export type Words = readonly string[];

export type Command = { readonly op: string; readonly [field: string]: unknown };
export type Result = {
  readonly kind: string;
  readonly results?: readonly Result[];
  readonly jobs?: readonly { readonly id: string; readonly token: number }[];
};

/**
 * The commands of the typed API whose cost the meter reports in one line. They run at the newest machine
 * version of each build.
 */
export interface TypedWorkload extends Pick<Workload, 'name' | 'operations'> {
  /**
   * Performs `count` operations on an empty state. The meter records the commands, and measures their
   * repetition.
   */
  perform(count: number, execute: (command: Command) => Result): void;
}

/** The Redis requests whose cost the meter reports in one line. */
export interface Workload {
  readonly name: string;
  /** The number of operations in one pass at full size. */
  readonly operations: number;
  /**
   * Returns the requests that fill an empty state for a pass of `count` operations. They are not measured.
   */
  setup(count: number): Words[];
  /** Returns the requests of the operation with this number, counted from 0. */
  requests(number: number): Words[];
}

/** The group time of the first log entry. Times are fixed, so that the counts repeat. */
export const START_TIME = 1_800_000_000_000;
const COMMANDS_PER_PASS = 4_096;
const JOBS_PER_PASS = 256;
/** The number of keys, members or jobs that exist before a pass. */
const EXISTING_ITEMS = 1_000;
const ACTIVE_JOBS = 100;

function generateList<T>(count: number, item: (number: number) => T): T[] {
  return Array.from({ length: count }, (_, number) => item(number));
}

function hset(key: string): Words {
  const fields = {
    name: 'mail',
    data: '{"to":"ada"}',
    opts: '{}',
    time: `${START_TIME}`,
    delay: '0',
    runs: '0',
  };
  return ['HSET', key, ...Object.entries(fields).flat()];
}

function zadd(number: number): Words {
  return ['ZADD', 'scores', `${(number * 7_919) % 100_003}`, `player:${number}`];
}

function commandWorkload(
  name: string,
  request: (number: number) => Words,
  setup: Workload['setup'] = () => [],
): Workload {
  return { name, operations: COMMANDS_PER_PASS, setup, requests: (number) => [request(number)] };
}

/** Returns the scripts that BullMQ 6 runs to add a job, and to complete one job and take the next. */
function bullmqWorkload(): Workload {
  const loadForBullmq = createRequire(import.meta.resolve('bullmq'));
  const { pack } = loadForBullmq('msgpackr') as { pack(value: unknown): Buffer };
  const scripts = loadForBullmq('../cjs/scripts') as Record<string, { content: string }>;
  const sourceOf = (script: string): string => Buffer.from(scripts[script]?.content ?? '').toString('latin1');
  const shas = new Map(
    ['addStandardJob', 'moveToActive', 'moveToFinished'].map((script) => [
      script,
      createHash('sha1').update(sourceOf(script), 'latin1').digest('hex'),
    ]),
  );
  const [prefix, now] = ['bull:mail:', `${START_TIME}`];
  const run = (script: string, names: string, ...args: (string | object)[]): Words => {
    const keys = names.split(' ').map((name) => prefix + name);
    const packed = args.map((arg) => (typeof arg === 'string' ? arg : pack(arg).toString('latin1')));
    return ['EVALSHA', shas.get(script) ?? '', `${keys.length}`, ...keys, ...packed];
  };
  const add = run(
    'addStandardJob',
    'wait paused meta id completed delayed active events marker',
    [prefix, '', 'job', START_TIME, null, null, null, null, null, null],
    '{"to":"ada"}',
    { removeOnComplete: true, attempts: 0 },
  );
  const lock = { token: '0b5c1f0e-7a52-4c1d-9f3e-2d6a8b4c7e19:1', lockDuration: 30_000 };
  const queues = 'wait active prioritized events stalled limiter delayed paused meta pc';
  const take = run('moveToActive', `${queues} marker`, prefix, now, lock);
  const complete = (id: number): Words =>
    run(
      'moveToFinished',
      `${queues} completed ${id} metrics:completed marker`,
      ...[`${id}`, now, 'returnvalue', 'null', 'completed', '1', prefix],
      { ...lock, keepJobs: { count: 0 }, attempts: 0, maxMetricsSize: '' },
      '',
    );
  return {
    name: 'BullMQ job',
    operations: JOBS_PER_PASS,
    setup: () => [
      ...[...shas.keys()].map((script) => ['SCRIPT', 'LOAD', sourceOf(script)]),
      ...generateList(2 * ACTIVE_JOBS, () => add),
      ...generateList(ACTIVE_JOBS, () => take),
    ],
    requests: (number) => [add, complete(number + 1)],
  };
}

/** Puts, takes and completes plain jobs of Smalti's own queue, `atOnce` in each command. */
function queueWorkload(atOnce: number): TypedWorkload {
  const [name, terms] = ['mails', { attempts: 0, leaseMs: 0, maxLostLeases: 0 }];
  const extras = { priority: 0, keepResultMs: 0, timeLimitMs: 0, backoff: null };
  const unkeyed = { dedupUntil: 'finished', dedupMs: null, keys: [], dedupKeys: [] };
  const put = {
    op: 'addjobs',
    name,
    delay: 0,
    terms,
    extras,
    ...unkeyed,
    payloads: generateList(atOnce, () => '{"to":"ada"}'),
  };
  return {
    name: `Smalti job, ${atOnce} at once`,
    operations: 1_000,
    perform(count, execute) {
      let leases: unknown[] = [];
      for (let done = 0; done < count; done += atOnce) {
        execute(put);
        const { results } = execute({ op: 'finishjobs', name, leases, next: [terms, atOnce] });
        leases = (results?.[0]?.jobs ?? []).map(({ id, token }) => [id, token]);
      }
      execute({ op: 'finishjobs', name, leases, next: null });
    },
  };
}

/** Returns all workloads, in the order of the report. */
export function allWorkloads(): (Workload | TypedWorkload)[] {
  return [
    commandWorkload('SET', (number) => ['SET', `key:${number}`, `${number}`.padEnd(112, '.')]),
    commandWorkload('HSET, 6 fields', (number) => hset(`job:${number}`)),
    commandWorkload(
      'HINCRBY',
      (number) => ['HINCRBY', `job:${number % EXISTING_ITEMS}`, 'runs', '1'],
      () => generateList(EXISTING_ITEMS, (number) => hset(`job:${number}`)),
    ),
    commandWorkload(
      'RPOPLPUSH',
      () => ['RPOPLPUSH', 'waiting', 'active'],
      (count) => [['LPUSH', 'waiting', ...generateList(count + EXISTING_ITEMS, String)]],
    ),
    commandWorkload(
      'ZADD',
      (number) => zadd(EXISTING_ITEMS + number),
      () => generateList(EXISTING_ITEMS, zadd),
    ),
    commandWorkload('XADD', (number) => ['XADD', 'events', '*', 'event', 'completed', 'jobId', `${number}`]),
    commandWorkload("EVAL 'return 1'", () => ['EVAL', 'return 1', '0']),
    bullmqWorkload(),
    queueWorkload(1),
    queueWorkload(100),
  ];
}
