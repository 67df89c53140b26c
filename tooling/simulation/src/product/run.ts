import type { Smalti } from 'smalti';
import type { TestNode } from 'smalti/internal';
import { setLimits } from '../limits/adjustable.ts';
import { App, formatError } from './app.ts';
import {
  auditOriginal,
  checkReplay,
  pickPoint,
  restore,
  verifyBackups,
  waitForBackup,
  waitForFirstBackup,
} from './archive/backups.ts';
import { runCopy } from './archive/copied-directories.ts';
import { runArchivePlan } from './archive/seeds.ts';
import { canBeCalm } from './calm.ts';
import { Cluster, statusOf } from './cluster.ts';
import { withstandGreedyHolder } from './greedy-holder.ts';
import { checkForLeaks, possibleOrphans } from './leak-check.ts';
import { FAULTS, type Fault, type Plan, WORKLOADS, type Workload } from './plan.ts';
import { expectMajorityProgress, healAll, waitForAllMembers } from './recovery.ts';
import { SERVICE_FAULTS } from './service/faults.ts';
import { restoreIndexes } from './service/indexes/restores.ts';
import { INDEX_WORKLOAD } from './service/indexes/workload.ts';
import { MAIL_WORKLOAD } from './service/mails/workload.ts';
import { SERVICE_WORKLOAD, setUpService } from './service/workload.ts';
import { runSlowLoads } from './slow-loads.ts';
import { preload, withVirtualGlobals } from './virtual-globals.ts';
import { MAX_RECOVERY_MS, World } from './world.ts';

/** Overlapping faults are injected until both of these are reached. */
const MIN_FAULT_PHASE_MS = 60_000;
const MIN_FAULTS = 3;
/** How long the applications go on after the faults. */
const CALM_MS = 5_000;
/** Even the longest run ends well within this much virtual time, unless something waits forever. */
const MAX_RUN_MS = 3_600_000;

// A node imports this module when it starts with an archive.
await preload('@smalti/node', 'archive/node-archive');

/** Runs a plan until its end or the first violation. Only one run may be in progress in a process. */
export async function runPlan(plan: Plan): Promise<World> {
  setLimits(plan.shape.service?.indexLimits ?? {});
  const world = new World(plan);
  const { sim, hosts } = world;
  sim.network.set({ delay: [0.1, plan.shape.maxDelayMs] });
  void world.eventually('members-recover', MAX_RUN_MS, () => 'the run has not ended');
  const thrown = (error: unknown) => world.fail('no-unexpected-error', `uncaught: ${formatError(error)}`);
  process.on('unhandledRejection', thrown);
  await withVirtualGlobals(world, async () => {
    const ended = Promise.race([runClusters(world).catch(thrown), world.failed]);
    void hosts.time.drive(ended);
    await ended;
    world.end();
  });
  // Node.js reports an unhandled rejection only when it returns to its event loop, which a run need not do.
  await new Promise(setImmediate);
  process.off('unhandledRejection', thrown);
  return world;
}

async function runClusters(world: World): Promise<void> {
  const { shape, restores, archive } = world.plan;
  if (archive !== undefined) return await runArchivePlan(world, archive);
  const workloads = shape.service
    ? [
        SERVICE_WORKLOAD,
        ...(shape.service.indexLimits ? [INDEX_WORKLOAD] : []),
        ...(shape.service.hasMails ? [MAIL_WORKLOAD] : []),
      ]
    : world.plan.workloads.map((name) => WORKLOADS.get(name) as Workload);
  const first = new Cluster(world, '', workloads);
  const ids = Array.from(
    { length: shape.durable || 3 },
    (_, i) => `${shape.durable === 0 ? 'e' : 'n'}${i + 1}`,
  );
  for (const id of ids) first.addNode(id, ids, shape.durable === 0);
  await runCluster(first);
  if (!shape.hasArchive) return;
  await verifyBackups(world);
  const history = await auditOriginal(first);
  if (!restores) return;

  const point = await pickPoint(world, history);
  world.note('operator', `restores index ${point.index} from the checkpoint at ${point.checkpoint.index}`);
  world.count('fault restore');
  const second = new Cluster(world, 'r', workloads);
  for (const id of ids) second.addNode(`r${id}`, second.nodes.length === 0 ? [`r${id}`] : []);
  if (first.deployment !== null) second.deployment?.ledger.restore(first.deployment.ledger, point.index);
  if (first.deployment?.mails) second.deployment?.mails?.log.restore(first.deployment.mails.log, point.index);
  await restoreIndexes(first, second, point, await restore(world, point, second.nodes[0] as TestNode));
  await runCluster(second);
  checkReplay(first, second, point);
}

async function runCluster(cluster: Cluster): Promise<void> {
  const { world, shape, calm } = cluster;
  const { plan } = world;
  for (const node of cluster.nodes) await cluster.start(node);
  await waitForAllMembers(cluster);
  if (cluster.deployment !== null) await setUpService(cluster, cluster.deployment);
  // The archive seeds inject faults into the switch, so these seeds wait for it.
  if (shape.hasArchive) await waitForFirstBackup(world);
  if (shape.hasGreedyHolder) await withstandGreedyHolder(cluster);
  for (let i = 1; i <= shape.clients; i++) await cluster.start(cluster.addClient(`${cluster.prefix}c${i}`));

  void calm.watch();
  for (const workload of cluster.workloads) await workload.prepare?.();
  // A restored cluster is spared the solo faults, to keep the run short.
  const solos = cluster.prefix === '' ? orderSoloFaults(world) : [];
  // Liveness mode freezes the overlapping faults, so they come last.
  const earlyCount = plan.isLiveness ? solos.length : world.random.below(solos.length + 1);
  // The overlapping faults of a service need the service to run.
  const early = solos.splice(0, Math.max(earlyCount, shape.service ? solos.indexOf('upgrade') + 1 : 0));
  for (const name of early) await injectSolo(cluster, name);
  if (early.length > 0) await calm.recover();
  await injectOverlapping(cluster);
  if (plan.isLiveness) await expectMajorityProgress(cluster);
  await healAll(cluster);
  await waitForAllMembers(cluster);
  for (const name of solos) await injectSolo(cluster, name);
  await calm.recover();
  if (plan.hasSlowLoads && cluster.prefix === '') await runSlowLoads(cluster);
  if (plan.copies && cluster.prefix === '') await runCopy(cluster);

  const orphans = possibleOrphans(cluster);
  await world.sleep(CALM_MS);
  for (const workload of cluster.workloads) await workload.checkProgress?.();
  await checkForLeaks(cluster, await checkWorkloads(cluster), orphans);
  for (const host of [...cluster.clients, ...cluster.nodes]) host.crash();
}

/** Returns the plan's solo faults in random order. An upgrade comes halfway. */
function orderSoloFaults({ plan, random }: World): string[] {
  const names = random.shuffle(
    plan.faults.filter((name) => name !== 'upgrade' && findFault(name).solo !== undefined),
  );
  const place = names.findIndex((_, at) => 2 * at >= names.length);
  return plan.faults.includes('upgrade') ? names.toSpliced(Math.max(0, place), 0, 'upgrade') : names;
}

async function injectSolo(cluster: Cluster, name: string): Promise<void> {
  const { world, calm } = cluster;
  await calm.recover();
  await world.sleep(world.random.between(1_000, 4_000));
  cluster.hasSoloFault = true;
  // The expiry of a session takes many writes in a row, and so lasts longer where each of them can stall.
  const limitMs = (name === 'session-expiry' && !canBeCalm(cluster.shape) ? 6 : 2) * MAX_RECOVERY_MS;
  await world.within('members-recover', limitMs, `the end of ${name}`, inject(cluster, name));
  cluster.hasSoloFault = false;
}

/**
 * Injects the other faults in parallel lanes, each at least once. In liveness mode, it returns while some of
 * them last.
 */
async function injectOverlapping(cluster: Cluster): Promise<void> {
  const { world, shape } = cluster;
  const { plan, random, sim } = world;
  // A restored cluster starts with the service, and has nothing to switch.
  const names = plan.faults.filter(
    (name) => findFault(name).solo === undefined && (name !== 'switch' || cluster.prefix === ''),
  );
  if (names.length === 0) return;
  const [end, due] = [sim.now + MIN_FAULT_PHASE_MS + random.between(0, 20_000), random.shuffle(names)];
  let injected = 0;
  const isEnough = () => sim.now >= end && injected >= MIN_FAULTS && due.length === 0;
  const lanes = Array.from({ length: plan.lanes }, async () => {
    while (plan.isLiveness || !isEnough()) {
      await cluster.hold(500, 10_000);
      const isDue = due.length > 0;
      const name = due.shift() ?? random.pick(names);
      injected += 1;
      if (!(await inject(cluster, name)) && isDue) due.push(name);
      // A second fault could take the majority of the ephemeral voters for good.
      if (shape.durable === 0) await waitForAllMembers(cluster);
    }
  });
  if (plan.isLiveness) while (!isEnough()) await world.sleep(random.between(0, 1_000));
  else await Promise.all(lanes);
  cluster.isFrozen = plan.isLiveness;
}

/**
 * Returns false if the fault has found nothing to do. It is counted first, because a frozen fault never
 * returns.
 */
async function inject(cluster: Cluster, name: string): Promise<boolean> {
  const [{ world, calm }, fault] = [cluster, findFault(name)];
  world.note('fault', name);
  world.count(`fault ${name}`);
  const run = () => fault.inject(cluster);
  const wasInjected = (await (fault.solo === 'gentle' ? run() : calm.suspend(run))) !== false;
  if (!wasInjected) world.count(`fault ${name}`, -1);
  return wasInjected;
}

function findFault(name: string): Fault {
  return (FAULTS.get(name) ?? SERVICE_FAULTS[name]) as Fault;
}

/** Returns the process that has run the checks. */
async function checkWorkloads(cluster: Cluster): Promise<App> {
  const { world } = cluster;
  cluster.isChecking = true;
  // Among many processes, a workload's pause between two calls can outlast the time for a recovery.
  const pausesMs = cluster.liveApps.map(({ pausesUntil }) => pausesUntil - world.sim.now + 1_000);
  await world.eventually('members-recover', Math.max(MAX_RECOVERY_MS, ...pausesMs), () => {
    const isServed = (app?: App) => app?.isAlive && app.state === 'connected';
    const unserved = cluster.clients.find(({ id }) => !isServed(cluster.apps.get(id)));
    if (unserved !== undefined) return `${unserved.id} is not connected`;
    const stuck = [...cluster.apps.values()].find(({ isAlive, loops }) => isAlive && loops > 0);
    return stuck === undefined ? null : `a call of ${stuck.id} is still pending`;
  });
  const node = world.random.pick(cluster.nodes);
  const smalti = node.process?.api as Smalti;
  const app = new App(cluster, node.host, smalti, true);
  for (const workload of cluster.workloads) await workload.check(app);
  // The voters compare their roots at a checkpoint, and a replica that differs logs an error.
  const { at } = await app.probes.cell('last').set(world.wallNow);
  await smalti.group.checkpoints.take();
  await world.sleep(1_000);
  if (cluster.shape.hasArchive) await waitForBackup(world, statusOf(node)?.cluster ?? '', at);
  return app;
}
