import { SmaltiError } from '@smalti/core';
import type { TestNode } from 'smalti/internal';
import { type Cluster, isEphemeral, memberOf } from '../../cluster.ts';
import type { Fault, Workload } from '../../plan.ts';
import { MAX_RECOVERY_MS } from '../../world.ts';
import { apiOf, type ServiceApi } from '../api.ts';
import type { Deployment } from '../deployment.ts';
import { MAIL_OPTIONS } from './declaration.ts';
import { ENDLESS_DELAY_MS } from './provider.ts';

/** Mails replace each other under these keys, which bounds the backlog. */
const KEYS = Array.from({ length: 8 }, (_, i) => `mail ${i}`);

type Mails = NonNullable<Deployment['mails']>;

/**
 * Keeps more mails waiting than the rate lets through. It runs beside the workload of the service.
 */
export const MAIL_WORKLOAD: Workload = {
  situations: [
    ...['with a retry', 'with runNow', 'across a failover'].map((each) => `window that is full ${each}`),
    ...['an exception', 'a timeout', 'an UnrecoverableError', 'a lost last attempt'].map(
      (each) => `that fails with ${each}`,
    ),
    'that fills the concurrency',
    'claim that is refunded',
    'failure that is not final',
    'that fails again after a retry',
    'that fails at the time of another',
    'that fails after its cancellation',
    'that is replaced while it runs',
    'whose last attempt is given back',
    'hook',
    'id',
  ].map((each) => `mail ${each}`),
  create(cluster) {
    const { world } = cluster;
    const { provider, log } = (cluster.deployment as Deployment).mails as Mails;
    return {
      prepare: async () => void keepQueueing(cluster),
      run: async () => {},
      async check(app) {
        const { scheduled } = apiOf(app);
        provider.isHealthy = true;
        await world.eventually('actions-run', MAX_RECOVERY_MS, async () => {
          await world.sleep(500);
          const tasks = await scheduled.list({ limit: 1_000 });
          const left = tasks.filter(({ name }) => name === 'mail' || name === 'bounce');
          for (const { key, state, dueAt } of left)
            if (state === 'failed') await scheduled.retry(key);
            else if (dueAt > (cluster.groupTime ?? dueAt) + MAX_RECOVERY_MS) await scheduled.runNow(key);
          return left.length === 0 ? null : `the task ${JSON.stringify(left[0])} is left`;
        });
        const [lost] = log.failures.unreported;
        if (lost !== undefined)
          world.fail('failures-are-reported', `the hook has never received ${JSON.stringify(lost)}`);
      },
    };
  },
};

/**
 * The leader is paused, or its links become slow, just as it logs the claim of a mail. Mostly, its term ends
 * soon afterwards, so that its successor must judge when that attempt has started.
 */
export const SLOW_CLAIM: Fault = {
  suits: ({ service }) => service?.hasMails === true,
  async inject(cluster) {
    const mails = cluster.deployment?.mails as Mails;
    if (mails.onClaim !== null) return false;
    let injected: Promise<boolean> | undefined;
    mails.onClaim = (node, attempt) => {
      if (injected !== undefined || cluster.isFrozen) return;
      // Few last attempts would be lost by chance.
      if (attempt < MAIL_OPTIONS.maxAttempts && cluster.world.random.chance(0.7)) return;
      injected = cluster.withHosts([node], 1, async ([leader]) => leader && delayCommit(cluster, leader));
    };
    await cluster.holdUntil(10_000, () => injected !== undefined);
    mails.onClaim = null;
    return (await injected) ?? false;
  },
};

async function delayCommit(cluster: Cluster, leader: TestNode): Promise<void> {
  const { world, nodes } = cluster;
  const { random, sim } = world;
  if (nodes.length === 1 || random.chance(0.4)) {
    cluster.pause(leader);
    await cluster.hold(500, 8_000);
    cluster.resume(leader);
  } else {
    const [delayMs, peers] = [random.between(200, 900), nodes.filter((node) => node !== leader)];
    const set = (conditions: { delay?: readonly [number, number] }): void => {
      world.note('network', `sets the links of ${leader.id} to ${JSON.stringify(conditions)}`);
      for (const { id } of peers) {
        sim.network.setDirection(leader.id, id, conditions);
        sim.network.setDirection(id, leader.id, conditions);
      }
    };
    set({ delay: [delayMs, delayMs] });
    await cluster.hold(2 * delayMs, 4_000);
    set({});
  }
  await cluster.hold(50, 1_500);
  if (random.chance(0.2)) return;
  if (isEphemeral(leader) || (nodes.length > 1 && random.chance(0.5))) {
    memberOf(leader)
      ?.group.members.transfer()
      .catch(() => {});
  } else {
    cluster.crash(leader);
    await cluster.start(leader);
  }
}

/** An operator queues mails through any member, retries the failed ones, and runs or cancels some. */
async function keepQueueing(cluster: Cluster): Promise<void> {
  const [{ world, nodes }, deployment] = [cluster, cluster.deployment as Deployment];
  const { random } = world;
  const ignoreRefusal = (error: unknown): void => {
    if (!(error instanceof SmaltiError)) throw error;
  };
  for (;;) {
    await world.sleep(random.between(0, 12_000));
    if (cluster.isChecking) return;
    const node = nodes[random.below(nodes.length || 1)];
    const api = node?.process?.api as ServiceApi | undefined;
    if (api === undefined || node?.host.process.paused || !deployment.hasSwitched) continue;
    const keys = random.shuffle(KEYS).slice(0, 1 + random.below(4));
    const mails = keys.map((key) => ({ key, delayMs: random.pick([0, 0, 0, ENDLESS_DELAY_MS]) }));
    const calls = [
      api.commands.queueMails(mails),
      ...KEYS.map((key) => api.scheduled.retry(key)),
      ...mails.filter(({ delayMs }) => delayMs > 0).map(({ key }) => api.scheduled.runNow(key)),
      api.scheduled[random.pick(['runNow', 'cancel'] as const)](random.pick(KEYS)),
    ];
    for (const call of calls) call.catch(ignoreRefusal);
  }
}
