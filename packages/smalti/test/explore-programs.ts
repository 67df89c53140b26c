/**
 * Programs with a bug that `explore` must find, each written in several ways, and each with its correction.
 */
import assert from 'node:assert/strict';
import type { Collections, Held } from '../src/index.ts';
import { type Exploration, ExploreError, type ExploreOptions, explore } from '../src/testing.ts';

type Sleep = (ms: number) => Promise<void>;

interface Style {
  /** `connect` starts the workers on clients of `cluster.connect()`. */
  readonly on: 'nodes' | 'clients' | 'connect';
  readonly sleep?: 'cluster';
  readonly faultsMs?: number;
}

export interface LockStyle extends Style {
  readonly by: 'run' | 'acquire' | 'elect';
  readonly checksSignal?: boolean;
  readonly ttlMs?: number;
  /** How often each worker takes the lock. Default: until the faults are over. */
  readonly rounds?: number;
  /** The time between two rounds. */
  readonly restMs?: number;
}

export interface JobStyle extends Style {
  readonly jobs: number;
  readonly workMs: number;
  readonly leaseMs?: number;
  readonly concurrency?: number;
}

async function startWorkers(
  { cluster, onEachNode, onEachClient }: Exploration,
  style: Style,
  worker: (smalti: Collections, sleep: Sleep) => Promise<unknown>,
): Promise<void> {
  const shared: Sleep = (ms) => cluster.sleep(ms);
  if (style.on === 'connect')
    for (const client of [await cluster.connect(), await cluster.connect()]) void worker(client, shared);
  else
    (style.on === 'nodes' ? onEachNode : onEachClient)((smalti, { sleep }) =>
      worker(smalti, style.sleep === 'cluster' ? shared : sleep),
    );
}

/**
 * Workers write to a resource under a lock. Unless the resource checks tokens, an earlier holder can
 * overwrite a later one.
 */
export const writers = (style: LockStyle, isCorrect: boolean) => async (run: Exploration) => {
  const { by, checksSignal, ttlMs, rounds = Infinity, restMs = 1_000 } = style;
  const options = ttlMs === undefined ? {} : { ttlMs };
  const tokens: number[] = [];
  let isOver = false;
  await startWorkers(run, style, async (smalti, sleep) => {
    const lock = smalti.lock('report', options);
    const work = async ({ token, signal }: Held) => {
      if (checksSignal && signal.aborted) return;
      await sleep(200);
      if (!isCorrect || token >= (tokens.at(-1) ?? 0)) tokens.push(token);
    };
    if (by === 'elect') {
      const lead = async (held: Held) => {
        for (; !held.signal.aborted; await sleep(restMs)) await work(held);
      };
      return await smalti.elect('report', lead, options);
    }
    const acquire = async () => {
      const held = await lock.acquire();
      await work(held);
      await held.release();
    };
    for (let round = 0; round < rounds && !isOver; round++) {
      await (by === 'run' ? lock.run(work) : acquire()).catch(() => {});
      await sleep(restMs);
    }
  });
  await run.injectFaults(style.faultsMs);
  isOver = true;
  await run.cluster.advance(1_000);
  assert.deepEqual(
    tokens,
    tokens.toSorted((a, b) => a - b),
    'an earlier holder wrote after a later one',
  );
};

/** Workers charge each order. Unless the charge is idempotent, a job that runs again charges twice. */
export const payments = (style: JobStyle, isCorrect: boolean) => async (run: Exploration) => {
  const { jobs, workMs, leaseMs, concurrency = 1 } = style;
  const orders = Array.from({ length: jobs }, (_, order) => order);
  const charges: number[] = [];
  const queue = (await run.cluster.connect()).queue<number>('payments');
  await queue.putAll(orders);
  // The faults begin first, because workers that the scenario starts itself would finish while it connects.
  const faults = run.injectFaults(style.faultsMs);
  await startWorkers(run, style, (smalti, sleep) =>
    smalti.queue<number>('payments', leaseMs === undefined ? {} : { leaseMs }).work(
      async ({ value }) => {
        if (workMs > 0) await sleep(workMs);
        if (!isCorrect || !charges.includes(value)) charges.push(value);
      },
      { concurrency },
    ),
  );
  await faults;
  await run.cluster.advance(60_000 + jobs * workMs);
  assert.equal((await queue.stats()).dead, 0, 'a healthy job is dead');
  assert.equal(new Set(charges).size, jobs, 'an order was not charged');
  assert.equal(charges.length, jobs, 'an order was charged twice');
};

export const LOCK_STYLES: readonly LockStyle[] = [
  { on: 'clients', by: 'run' },
  { on: 'nodes', by: 'run' },
  { on: 'clients', by: 'acquire', sleep: 'cluster', checksSignal: true, ttlMs: 2_000 },
  { on: 'nodes', by: 'acquire', sleep: 'cluster', rounds: 1 },
  { on: 'nodes', by: 'run', checksSignal: true, ttlMs: 500, rounds: 3, faultsMs: 5_000 },
  { on: 'clients', by: 'run', rounds: 3, ttlMs: 60_000, faultsMs: 180_000 },
  { on: 'nodes', by: 'elect', checksSignal: true },
  { on: 'clients', by: 'elect', sleep: 'cluster', restMs: 5_000 },
  { on: 'connect', by: 'run', checksSignal: true },
  { on: 'connect', by: 'acquire' },
];

export const JOB_STYLES: readonly JobStyle[] = [
  { on: 'clients', jobs: 2, workMs: 200 },
  { on: 'nodes', jobs: 2, workMs: 200 },
  { on: 'clients', jobs: 1, workMs: 0 },
  { on: 'nodes', jobs: 1, workMs: 0 },
  { on: 'clients', jobs: 50, workMs: 200, sleep: 'cluster', concurrency: 4 },
  { on: 'nodes', jobs: 20, workMs: 200, sleep: 'cluster', leaseMs: 1_000 },
  { on: 'clients', jobs: 2, workMs: 20_000, leaseMs: 2_000, faultsMs: 300_000 },
  { on: 'connect', jobs: 2, workMs: 200 },
];

/** Returns the error of the first seed that fails, or null. */
export function findFailure(
  options: ExploreOptions,
  scenario: (run: Exploration) => unknown,
): Promise<ExploreError | null> {
  return explore(options, scenario).then(
    () => null,
    (error) => (error instanceof ExploreError ? error : Promise.reject(error)),
  );
}
