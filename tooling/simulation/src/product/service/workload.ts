import { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import type { Workload } from '../plan.ts';
import { waitForAllMembers } from '../recovery.ts';
import { MAX_RECOVERY_MS } from '../world.ts';
import { apiOf, hasServiceApi, type ServiceApi } from './api.ts';
import { Callers } from './callers.ts';
import type { Deployment } from './deployment.ts';
import { Pages } from './pages.ts';
import { Readers } from './readers.ts';

const LIVE_QUERIES_PER_PROCESS = 3;

/**
 * Calls the service, reads it, and retries its failed tasks. It is the only workload of its cluster, and the
 * default seeds reach all of its situations.
 */
export const SERVICE_WORKLOAD: Workload = {
  situations: [
    ...['member', 'ticket holder'].map((each) => `call of a ${each}`),
    ...['success', 'REFUSED', 'CAUGHT', 'exception', 'invalid-input', 'time-limit'].map(
      (each) => `outcome ${each}`,
    ),
    ...['unknown-command', 'time-limit'].map((each) => `outcome ${each} without a run`),
    ...['the watchdog', 'a read'].map((each) => `handler that ${each} ends`),
    ...['write set', 'internal command', 'action', 'command without a grant'].map((each) => `denied ${each}`),
    ...['member', 'client'].map((each) => `live result on a ${each}`),
    ...['with a new view', 'that shows its own command'].map((each) => `page ${each}`),
    'handler that runs again',
    'restart with edited code',
    'scheduled command',
    'action that runs again',
    'retried task',
    'call of an action',
    'call of an aborted action',
    'edited repetition',
    'occurrence after a failed one',
    'occurrence on a new leader',
    'failed read in a handler',
    'unversioned switch',
    'query that times out',
    'call beside a greedy caller',
    'logged call on an upgraded node',
    'call of an old client after the switch',
  ].map((each) => `service ${each}`),
  create(cluster) {
    const deployment = cluster.deployment as Deployment;
    const [callers, readers] = [new Callers(cluster, deployment), new Readers(cluster, deployment.ledger)];
    const pages = new Pages(cluster);
    // The indexes and the mails add calls of their own, and a run must not cost more for that.
    const pipelinePauseMs =
      (deployment.indexes === null ? 2_000 : 2_800) * (deployment.mails === null ? 1 : 1.5);
    return {
      async run(app) {
        while (!deployment.isReady) await app.sleep(100);
        const repeat = (pauseMs: number, step: () => Promise<unknown>) =>
          app.loop(
            () => cluster.scalePause(pauseMs),
            () => app.attemptStrictly(step()),
          );
        const repeatOnService = (pauseMs: number, step: () => Promise<unknown>) =>
          repeat(pauseMs, () => (deployment.offersServiceTo(app) ? step() : Promise.resolve()));
        await Promise.all([
          repeat(pipelinePauseMs, () => callers.sendPipeline(app)),
          repeatOnService(20_000, () => callers.sendInvalidInput(app)),
          repeatOnService(6_000, () =>
            app.isMember ? retryFailedTasks(cluster, app) : callers.sendForbidden(app),
          ),
          repeat(3_000, () => readers.query(app, app.random.pick(['strong', 'weak'] as const))),
          app.loop(1_000, async () => readers.checkDelays(app)),
          ...Array.from({ length: hasServiceApi(app) ? LIVE_QUERIES_PER_PROCESS : 0 }, () =>
            app.runThroughOutages('live-queries-follow', readers.follow(app)),
          ),
          pages.run(app),
        ]);
      },
      async check(app) {
        await pages.checkRecovery();
        await finishTasks(cluster, deployment, app);
        await deployment.ledger.occurrences.waitForNext(apiOf(app), () => deployment.leaderRepeats);
        await readers.waitForFinalResults();
        await pages.waitForFinalViews();
        for (const { host, process } of cluster.nodes) {
          const reader = new App(cluster, host, process?.api as never, true);
          for (const map of ['records', 'recent'] as const)
            await readers.query(reader, 'strong', { map, range: { from: '', to: '~' } });
        }
      },
    };
  },
};

/**
 * Stores the initial records. An unversioned switch follows at once, whereas a rolling one is left to a
 * fault.
 */
export async function setUpService(cluster: Cluster, deployment: Deployment): Promise<void> {
  const { world, shape, nodes } = cluster;
  const leader = () => cluster.leader?.process?.api as ServiceApi;
  await leader().commands.fill(undefined);
  if (deployment.startsPredecessor && shape.service?.origin === 'unversioned switch') {
    deployment.startsPredecessor = false;
    world.count('service unversioned switch');
    for (const node of nodes) cluster.crash(node);
    for (const node of nodes) await cluster.start(node);
    await waitForAllMembers(cluster);
  }
  const version = deployment.startsPredecessor ? 1 : deployment.version;
  await world.eventually('members-recover', MAX_RECOVERY_MS, () =>
    cluster.version === version ? null : `version ${version} is not in force`,
  );
  await leader().group.checkpoints.take();
  deployment.isReady = true;
}

async function retryFailedTasks({ world }: Cluster, app: App): Promise<void> {
  const { scheduled } = apiOf(app);
  for (const { key } of await scheduled.list({ state: 'failed' }))
    if (await scheduled.retry(key)) world.count('service retried task');
}

/**
 * Waits until the service has no task left. By then, each task that was neither replaced nor cancelled must
 * have succeeded.
 */
async function finishTasks(cluster: Cluster, { ledger }: Deployment, app: App): Promise<void> {
  const { world } = cluster;
  for (const [name, promise] of [
    ['expire', 'scheduled-commands-run-once'],
    ['notify', 'actions-run'],
  ] as const) {
    await world.eventually(promise, MAX_RECOVERY_MS, async () => {
      await world.sleep(500);
      await retryFailedTasks(cluster, app);
      const left = (await apiOf(app).scheduled.list({ limit: 1_000 })).find((task) => task.name === name);
      return left === undefined ? null : `the task ${JSON.stringify(left)} is left`;
    });
    const lost = ledger.unfinishedTasks.find((task) => task.name === name);
    if (lost !== undefined)
      world.fail(promise, `the task of "${lost.origin}" is gone, but has never succeeded`);
  }
}
