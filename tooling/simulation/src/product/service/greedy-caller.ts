import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import { apiOf, identityOf } from './api.ts';
import type { Deployment } from './deployment.ts';

// Costs are parts of the time limit.
/**
 * The commands of the workload have one of these costs meanwhile, so that their sessions are deferred too.
 */
const USUAL_COSTS = [0, 0, 0.01, 0.02];
/** Each burst has one of these costs. The first is too low for a pause. */
const GREEDY_COSTS = [0.25, 0.8, 0.8];
const BURST_COST = 6;
/**
 * Another caller waits at most for this many time limits and round trips. In arrival order, it would wait for
 * the whole burst and its pauses.
 */
const MAX_WAIT = { limits: 3, roundTrips: 4 };
/**
 * For this many time limits after an overrun, the calls of its caller wait for every pause, without a bound.
 */
const SUSPECT_LIMITS = 40;

/**
 * Gives the handlers a cost in virtual time, while one process sends bursts of slow but legal calls. Its
 * commands must keep their order. If no other fault runs, they must all succeed, and the other processes must
 * not wait for them.
 */
export async function runGreedyCaller(cluster: Cluster, isAlone: boolean): Promise<boolean> {
  const [{ random }, deployment] = [cluster.world, cluster.deployment as Deployment];
  const waitMs = deployment.overrunEndedAt + SUSPECT_LIMITS * deployment.timeLimitMs - cluster.world.sim.now;
  if (isAlone && waitMs > 0) await cluster.hold(waitMs, waitMs);
  const [greedy, ...others] = random.shuffle(
    cluster.liveApps.filter((app) => app.isOpen && app.isRunning && deployment.offersServiceTo(app)),
  );
  if (greedy === undefined || deployment.drawCost !== null) return false;
  deployment.drawCost = () => (cluster.isFrozen ? 0 : random.pick(USUAL_COSTS));
  let isOver = false;
  const burst = sendBurst(cluster, greedy, isAlone).finally(() => {
    isOver = true;
  });
  if (isAlone) await Promise.all([burst, ...others.map((app) => checkWaits(cluster, app, () => isOver))]);
  else await cluster.holdUntil(10_000, () => isOver);
  deployment.drawCost = null;
  return true;
}

async function sendBurst(cluster: Cluster, app: App, isAlone: boolean): Promise<void> {
  const { world } = cluster;
  const { commands, queries } = apiOf(app);
  const options = { ...identityOf(cluster, app).options, timeoutMs: 60_000 };
  const cost = world.random.pick(GREEDY_COSTS);
  const calls: Promise<number | undefined>[] = [];
  for (let spent = 0; spent < BURST_COST; spent += cost)
    calls.push(app.attempt(commands.work(cost, options)), app.attempt(commands.ping(undefined, options)));
  const results = await Promise.all(calls);
  const indexes = results.filter((index) => index !== undefined);
  const hasGap = isAlone && indexes.length < results.length;
  if (hasGap || indexes.some((index, place) => index <= (indexes[place - 1] ?? 0)))
    world.fail('calls-keep-order', `the greedy calls of ${app.id} have the indexes ${results}`);
  if (isAlone) await Promise.all([1, 2, 3].map(() => app.attempt(queries.work(cost, options))));
}

async function checkWaits(cluster: Cluster, app: App, isOver: () => boolean): Promise<void> {
  const { world, callMs } = cluster;
  const maxMs =
    MAX_WAIT.limits * (cluster.deployment as Deployment).timeLimitMs + MAX_WAIT.roundTrips * callMs;
  const [api, { options }] = [apiOf(app), identityOf(cluster, app)];
  while (!isOver() && app.isOpen) {
    const [since, kind] = [world.sim.now, world.random.pick(['commands', 'queries'] as const)];
    if ((await app.attempt(api[kind].ping(undefined, options))) === undefined && app.isOpen)
      world.fail('slow-calls-take-turns', `one of the ${kind} of ${app.id} has failed`);
    const ms = Math.round(world.sim.now - since);
    if (ms > maxMs)
      world.fail(
        'slow-calls-take-turns',
        `one of the ${kind} of ${app.id} has waited ${ms} ms, more than ${maxMs}`,
      );
    world.count('service call beside a greedy caller');
    await world.sleep(world.random.between(100, 600));
  }
}
