import type { Job } from 'smalti';
import type { App } from '../app.ts';
import type { Workload } from '../plan.ts';

/**
 * What a job's handler does. `frees` is the manual's handler, `writes` stores a value outside a transaction,
 * and `grows` completes a tiny job with a large write.
 */
interface Task {
  readonly kind: 'frees' | 'writes' | 'grows';
  readonly padding?: string;
}

const FREEING_TASK: Task = { kind: 'frees', padding: 'x'.repeat(3_000) };
const LARGE_VALUE = 'x'.repeat(100_000);
const RESERVE_BYTES = 4 * 1024 * 1024;
/** A single counted failure kills a job. */
const SINGLE_ATTEMPT = { attempts: 1, maxLostLeases: 1_000, leaseMs: 30_000 };

/** Runs jobs through full memory and outages. In the end, a backlog must drain while one voter stays full. */
export const workload: Workload = {
  situations: ['drained backlog'],
  // The loss of a client session is no refusal, so it would cost a job its only attempt.
  excludes: ['session-eviction', 'session-expiry'],
  isDemandedBy: ({ hasMemoryLimit }) => hasMemoryLimit === true,
  create(cluster) {
    const { world, prefix } = cluster;
    const ordersOf = ({ smalti }: App) => smalti.queue<Task>(`${prefix}orders`, SINGLE_ATTEMPT);
    const statusOf = ({ smalti }: App) => smalti.map<string>(`${prefix}status`);
    let large = LARGE_VALUE;
    const handle = async (app: App, job: Job<Task>): Promise<void> => {
      const { kind } = job.value;
      await app.sleep(app.random.between(0, 200));
      if (kind === 'writes') return void (await statusOf(app).set(job.id, 'paid'));
      await app.smalti.transaction((tx) => {
        tx.on(statusOf(app)).set(job.id, kind === 'grows' ? large : 'paid');
        tx.on(app.smalti.queue(`${prefix}mails`)).put(job.id);
        tx.done(job);
      });
    };
    /** Waits until only `allowed` jobs are left, and fails at once if a job has died. */
    const drain = (app: App, allowed: (order: Task | undefined) => boolean) =>
      world.eventually('full-memory-drains', 120_000, async () => {
        await world.sleep(1_000);
        for await (const { id, reason } of ordersOf(app).dead)
          world.fail('refusals-cost-no-attempt', `the job ${id} has died of ${reason}`);
        for (const state of ['delayed', 'waiting', 'running'] as const)
          for await (const { id, value } of ordersOf(app).list(state))
            if (!allowed(value)) return `the job ${id} is ${state}`;
        return null;
      });
    return {
      run: (app) =>
        Promise.all([
          ordersOf(app).work((job) => handle(app, job), { concurrency: 2 }),
          app.loop(2_000, () =>
            ordersOf(app).put(app.random.pick([FREEING_TASK, { kind: 'writes' }]), {
              delayMs: app.random.pick([0, 5_000]),
            }),
          ),
        ]),
      async check(app) {
        const orders = ordersOf(app);
        await drain(app, () => false);
        await orders.pause();
        await orders.putAll(Array(70).fill({ kind: 'grows' }), { priority: 1 });
        await orders.putAll([{ kind: 'writes' }, ...Array(50).fill(FREEING_TASK)]);
        const full = world.random.pick(cluster.durable);
        const sizeOf = () => (full.process?.member.machine as { memory?: number } | undefined)?.memory ?? 0;
        const free = cluster.fillMemory([full]);
        await world.sleep(2_000);
        const before = sizeOf();
        await orders.resume();
        await drain(app, (order) => order?.kind !== 'frees');
        if (sizeOf() - before > RESERVE_BYTES)
          world.fail(
            'reserve-is-bounded',
            `the state has grown by ${sizeOf() - before} bytes while it was full`,
          );
        world.count('drained backlog');
        large = 'paid';
        free();
        await drain(app, () => false);
        await statusOf(app).clear();
      },
    };
  },
};
