import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as api from '@opentelemetry/api';
import { freePort, until } from '@smalti/integration-tests/processes';
import { KvMachine } from '@smalti/keyspace';
import * as today from 'smalti';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findRelease, releasedPackage } from '../../src/released.ts';

type Job = today.Job<string>;

const TRACEPARENT = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`;
const telemetry: today.JobTelemetry = {
  ...api,
  propagation: {
    inject: (_, carrier) => Object.assign(carrier, { traceparent: TRACEPARENT }),
    extract: Object,
  },
};
const logger = { info() {}, warn() {}, error() {} };

let scratch: string;
let released: typeof today;
let addresses: { readonly listen: string; readonly http: string };
let node: today.Smalti;
let clients: Record<'old' | 'new', today.SmaltiClient>;

/** Starts the group's only node, and a client of each release. */
async function start(code: typeof today, machineVersion: number): Promise<void> {
  const options = { data: join(scratch, 'data'), key: 'the key of the upgraded queues', logger };
  node = await code.openSmalti({ ...options, ...addresses });
  await until('the version is in force', () => node.group.status().machineVersion.inForce === machineVersion);
  clients = {
    old: await released.connectSmalti(addresses.http, { logger }),
    new: await today.connectSmalti(addresses.http, { logger }),
  };
}

async function stop(): Promise<void> {
  await Promise.all([clients.old.close(), clients.new.close()]);
  await node.close();
}

function queuesOf(name: string) {
  return { old: clients.old.queue<string>(name), queue: clients.new.queue<string>(name, { telemetry }) };
}

/** Runs a worker until the end of the test. */
function work(queue: today.WorkQueue<string>, handler: (job: Job) => unknown, options = {}): void {
  const stopping = new AbortController();
  const working = queue.work(handler, { concurrency: 3, retryMs: 0, ...options, signal: stopping.signal });
  onTestFinished(() => {
    stopping.abort();
    return working;
  });
}

const take = async (queue: today.WorkQueue<string>) => (await queue.take()) as Job;
const untilEmpty = (queue: today.WorkQueue<string>) =>
  until('no job is left', async () => (await queue.size()) === 0);

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), 'smalti-queues-'));
  released = createRequire(import.meta.url)(
    join(releasedPackage(findRelease('0.3.0'), scratch), 'dist/index.js'),
  );
  addresses = { listen: `127.0.0.1:${await freePort()}`, http: `127.0.0.1:${await freePort()}` };
  await start(released, 4);
}, 60_000);

afterAll(async () => {
  await stop();
  rmSync(scratch, { recursive: true });
});

describe("today's client on a node of 0.3.0", () => {
  it('puts and retries jobs, without their trace context and errors', async () => {
    const { queue } = queuesOf('traced');
    const jobs: Job[] = [];
    work(queue, (job) => {
      if (jobs.push(job) === 1) throw new Error('no');
      return job.signal.throwIfAborted();
    });
    const { jobIds } = await clients.new.transaction((tx) => tx.on(queue).put('job'));
    await untilEmpty(queue);
    expect(jobs.map(({ id, attempt, errors, traceContext }) => [id, attempt, errors, traceContext])).toEqual(
      [1, 2].map((attempt) => [jobIds?.[0], attempt, [], {}]),
    );
  });

  it('learns that the newer calls need version 5, and they change nothing', async () => {
    const { queue } = queuesOf('refused');
    const { id } = await queue.put('job', { dedupKey: 'k' });
    const calls = [
      () => queue.put('job', { runAt: new Date() }),
      () => clients.new.transaction((tx) => tx.on(queue).put('job', { dedupKey: 'd', debounceMs: 1 })),
      () => queue.get({ dedupKey: 'k' }),
      () => queue.cancel(id, { running: true }),
      () => queue.pause({ forMs: 1_000 }),
      () => queue.configure({ queueConcurrency: 1, keyConcurrency: 2 }),
      () => queue.drain(),
      () => queue.destroy(),
    ];
    const refusal = { code: 'REJECTED', message: expect.stringContaining('needs version 5') };
    for (const call of calls) await expect(call(), String(call)).rejects.toMatchObject(refusal);
    expect(await queue.stats()).toMatchObject({ waiting: 1, paused: false, keyConcurrency: 1 });
  });
});

describe('after the upgrade', () => {
  beforeAll(async () => {
    await queuesOf('stored').old.put('delayed', { delayMs: 2_000 });
    await stop();
    await start(today, new KvMachine().version);
  }, 60_000);

  it('a delayed job of 0.3.0 counts as waiting when it is due, although nobody writes', async () => {
    const { old, queue } = queuesOf('stored');
    await until('the job is due', async () => (await old.stats()).waiting === 1);
    expect((await take(queue)).value).toBe('delayed');
    await queue.destroy();
  });

  it('a job keeps its trace context and errors through the hands of a worker of 0.3.0', async () => {
    const { old, queue } = queuesOf('noted');
    await queue.put('job', { attempts: 4 });
    await (await take(queue)).retry(0, { reason: 'new' });
    await (await take(old)).retry(0, { reason: 'old' });
    const job = await take(queue);
    expect([job.errors, job.traceContext]).toMatchObject([[{ reason: 'new' }], { traceparent: TRACEPARENT }]);
    await job.retry();
    await (await take(old)).retry(0, { reason: 'last' });
    expect(await old.get(job.id)).toMatchObject({ state: 'dead', value: 'job', reason: 'last', attempts: 4 });
  });

  it('a worker of 0.3.0 gets the last debounced value, and not while its predecessor runs', async () => {
    const { old, queue } = queuesOf('debounced');
    const put = (value: string) => queue.put(value, { dedupKey: 'k', debounceMs: 0 });
    await put('first');
    const started = await take(queue);
    await put('replaced');
    await put('last');
    expect(await old.take({ timeoutMs: 1 })).toBeUndefined();
    await started.done();
    const next = await take(old);
    await next.done();
    expect(next.value).toBe('last');
  });

  it('a job that is cancelled under a worker of 0.3.0 does not run again, and a drain spares it', async () => {
    const { old, queue } = queuesOf('cancelled');
    await queue.putAll(['running', 'waiting'], { keepResultMs: 60_000 });
    const job = await take(old);
    expect(await queue.drain()).toMatchObject({ removed: 1 });
    expect(await queue.cancel(job.id, { running: true })).toMatchObject({ changed: true });
    await job.retry();
    expect([(await old.status(job.id))?.state, await old.size()]).toEqual(['cancelled', 0]);
  });

  it('workers of both releases share the limits, and obey a timed pause', async () => {
    const { old, queue } = queuesOf('limited');
    const [windowMs, forMs] = [100, 300];
    await queue.configure({ queueConcurrency: 2, keyRateLimit: { limit: 1, windowMs }, keyConcurrency: 9 });
    // The group time of a put is part of the job's id, and that of a start is the lease's token, both in
    // microseconds.
    const { ids } = await queue.putAll([...'aaaabbbbcccc'], { key: String });
    await queue.pause({ forMs });
    const starts: { by: string; key: string; at: number }[] = [];
    const running = new Set<Job>();
    let maxRunning = 0;
    const handler = (by: string) => async (job: Job) => {
      starts.push({
        by,
        key: job.value,
        at: Math.floor(Number('token' in job.held && job.held.token) / 1_000),
      });
      maxRunning = Math.max(maxRunning, running.add(job).size);
      await until('two jobs have started', () => starts.length >= 2);
      await queue.size();
      running.delete(job);
    };
    work(old, handler('old'), { concurrency: 1 });
    work(queue, handler('new'), { concurrency: 1 });
    await until('both releases have a job', () => starts.length >= 2);
    work(old, handler('old'));
    await untilEmpty(queue);
    expect([starts.length, maxRunning, new Set(starts.map(({ by }) => by)).size]).toEqual([12, 2, 2]);
    const putAt = Math.floor(Number.parseInt(ids?.[0] ?? '', 10) / 1_000);
    for (const start of starts) {
      expect(start.at).toBeGreaterThanOrEqual(putAt + forMs);
      const near = starts.filter(({ key, at }) => key === start.key && Math.abs(at - start.at) < windowMs);
      expect(near).toEqual([start]);
    }
  });
});
