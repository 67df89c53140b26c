import { SESSION_IDLE_MS, SESSION_STEP_MS } from '@smalti/core-internal';
import type { Cluster } from '../cluster.ts';
import type { Fault, Shape } from '../plan.ts';
import { probesOf } from '../probes.ts';

/** The nodes would take every ticket for expired. */
const suitsShape = ({ credential }: Shape) => credential !== 'ticket';

function setClocks(cluster: Cluster, offset: number): void {
  cluster.maxClockErrorMs = Math.max(cluster.maxClockErrorMs, offset);
  for (const { host } of cluster.nodes) cluster.world.clocks.set(host, offset);
}

/**
 * Sets the wall clocks of all nodes `ms` ahead of group time, and waits until a write has carried group time
 * there.
 */
async function jumpClocksAhead(cluster: Cluster, ms: number): Promise<void> {
  const { world } = cluster;
  const target = Math.max(cluster.groupTime ?? 0, world.wallNow) + ms;
  setClocks(cluster, Math.ceil(target - world.wallNow));
  await world.eventually('majority-makes-progress', 60_000, async () => {
    const api = cluster.leader?.process?.api;
    await (api && probesOf(api))
      ?.cell('probe')
      .set(target)
      .catch(() => {});
    return (cluster.machines.get(cluster.leader?.id ?? '')?.time ?? 0) >= target
      ? null
      : 'group time has not jumped';
  });
}

/** Leaves group time `ms` further ahead of the clocks, which are right again afterwards. */
export function pushGroupTimeAhead(cluster: Cluster, ms: number): Promise<void> {
  cluster.world.note('clocks', `are ${ms / 1_000} s ahead for a moment`);
  return cluster.calm.suspend(() => jumpClocksAhead(cluster, ms).then(() => setClocks(cluster, 0)));
}

/** The wall clocks of all nodes jump ahead several times, and are then corrected. */
export const faults: Record<string, Fault> = {
  /** Each jump is longer than a lease, but ends none. */
  'clock-jump': {
    solo: 'gentle',
    suits: suitsShape,
    async inject(cluster) {
      for (let i = 0; i < 3; i++) {
        cluster.world.note('clocks', 'jump ahead by 10 s');
        await jumpClocksAhead(cluster, 10_000);
        await cluster.hold(1_000, 3_000);
      }
      await cluster.calm.suspend(async () => setClocks(cluster, 0));
    },
  },
  /** The jumps add up to the life of a client session, while one process is cut off with writes in flight. */
  'session-expiry': {
    solo: 'rough',
    suits: (shape) => suitsShape(shape) && shape.durable > 0,
    async inject(cluster) {
      const { world, liveApps, leader } = cluster;
      const { host } = world.random.pick(liveApps.filter((app) => app.host !== leader?.host));
      world.note('network', `separates ${host.name} from the rest for an hour of group time`);
      world.sim.network.partition([[host.name]]);
      for (let ms = 0; ms <= SESSION_IDLE_MS + 2 * SESSION_STEP_MS; ms += SESSION_STEP_MS)
        await jumpClocksAhead(cluster, SESSION_STEP_MS);
      setClocks(cluster, 0);
      world.sim.network.heal();
    },
  },
};
