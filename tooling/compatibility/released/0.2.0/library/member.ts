/**
 * A program that uses what 0.2.0 added to the library. It runs on the last release and on today's code. Its parent process calls
 * the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { type Held, type Job, openSmalti, type Smalti, type SmaltiOptions } from 'smalti';
import { tour } from '../../0.9.0/library/tour/index.ts';
import { collect, take } from './helpers.ts';
import { LEASE_MS, Load } from './load.ts';
import { check, type Stored, store } from './stored.ts';

let smalti: Smalti;
let load: Load | undefined;
const holding = new Map<string, { readonly held: Held; readonly job: Job<string> }>();

const api = {
  async open(options: SmaltiOptions) {
    smalti = await openSmalti(options);
  },
  async close() {
    await load?.stop();
    await smalti.close();
  },
  async status() {
    const { id, leader, machineVersion } = smalti.group.status();
    return { id, leader, machineVersion };
  },
  async lead() {
    await smalti.group.members.transfer(smalti.group.status().id);
  },
  tour: (prefix: string) => tour(smalti, prefix),
  store: (prefix: string) => store(smalti, prefix),
  check: (stored: Stored) => check(smalti, stored),

  async startLoad(name: string, journal: string) {
    load = new Load(smalti, name, journal);
  },
  async stopProducing() {
    await load?.stopProducing();
  },
  async put(queue: string, value: string) {
    await smalti.queue<string>(queue).put(value);
  },
  /** Waits for the lock `name` and for a job of the queue `name`, and keeps both until `finish`. Returns the job's value. */
  async hold(name: string) {
    const held = await smalti.lock(name, { ttlMs: LEASE_MS }).acquire();
    load?.record({ type: 'acquired', lock: name, token: held.token });
    const job = await take(smalti.queue<string>(name, { leaseMs: LEASE_MS }).take());
    holding.set(name, { held, job });
    // `work` extends a job's lease, but `take` leaves that to its caller. A lost lease makes `finish` fail.
    const extending = setInterval(() => {
      if (holding.has(name)) job.extend().catch(() => {});
      else clearInterval(extending);
    }, LEASE_MS / 6);
    return job.value;
  },
  /** Acknowledges the job, provided that the lock and the lease are still held, and releases the lock. */
  async finish(name: string) {
    const { held, job } = holding.get(name) ?? assert.fail(`${name} is not held`);
    await job.extend();
    holding.delete(name);
    const { applied } = await smalti.transaction((tx) => tx.done(job), { if: [held.held] });
    assert.ok(applied, `the lock or the job lease of ${name} was lost`);
    load?.record({ type: 'releasing', lock: name, token: held.token });
    await held.release();
  },
  /** Returns whether the lock `name` and the job of the queue `name` are both unavailable to this process. */
  async isExcluded(name: string) {
    const held = await smalti.lock(name).tryAcquire();
    const job = await smalti.queue(name).take({ timeoutMs: 100 });
    return held === undefined && job === undefined;
  },
  async queueSizes(name: string) {
    const queue = smalti.queue(name);
    return { jobs: await queue.size(), dead: await queue.dead.size() };
  },
  async results() {
    const writes = await collect(smalti.map<string>('writes').entries());
    return { writes: writes.map(([, id]) => id), done: await collect(smalti.vec<string>('done').values()) };
  },
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: never[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], undefined, args) });
  } catch (error) {
    process.send?.({ id, error: error instanceof Error ? error.stack : String(error) });
  }
});
process.on('disconnect', () => process.exit());
