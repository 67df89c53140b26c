import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';

const TTL_MS = 2_000;

/**
 * Pauses a process for longer than the lease of its `run`, whose work ignores the loss. In half of the cases,
 * another process takes the lock meanwhile. `run` must reject in exactly those cases.
 *
 * @param name a lock that nothing else uses.
 */
export async function blockRun(
  cluster: Cluster,
  name: string,
  [blocked, other]: readonly [App, App],
): Promise<void> {
  const { world, calm } = cluster;
  const lockOf = (app: App) => app.smalti.lock(name, { ttlMs: TTL_MS });
  const [hasRival, host] = [world.random.chance(0.5), cluster.hostOf(blocked)];
  const workEnd = Promise.withResolvers<void>();
  let isWorking = false;
  let outcome: string | undefined;
  lockOf(blocked)
    .run(() => {
      isWorking = true;
      return workEnd.promise;
    })
    .then(
      () => 'resolved',
      (error) => String(error.code),
    )
    .then((ended) => (outcome = ended));
  await world.waitFor('locks-are-fair', `the work under ${name}`, () => isWorking);
  await calm.suspend(async () => {
    cluster.pause(host);
    await world.sleep(2 * TTL_MS);
    // The rival has come and gone, so the lock is free again in both cases.
    if (hasRival) await lockOf(other).run(() => {});
    cluster.resume(host);
  });
  await calm.recover();
  workEnd.resolve();
  await world.waitFor('runs-report-losses', `the end of the run under ${name}`, () => outcome !== undefined);
  world.count(`blocked run ${hasRival ? 'with' : 'without'} a rival`);
  if (hasRival && outcome !== 'LOCK_LOST')
    world.fail('runs-report-losses', `run ended with ${outcome} although ${other.id} has had its lock`);
  if (!hasRival && outcome !== 'resolved')
    world.fail('runs-report-losses', `run ended with ${outcome} although nobody else has had its lock`);
}
