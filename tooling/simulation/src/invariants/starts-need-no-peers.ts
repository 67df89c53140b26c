import type { CheckerFactory, LoadSample } from '../observe/checker.ts';
import { TIMING } from '../world/settings.ts';

/** The first fetch may drop a load, and so may the first install. */
const MAX_DROPS = 2;
/** Each of the three attempts reads the state once, and the repair of the genesis entry reads it again. */
const MAX_READS_OF_STATE = 4;
/** The time allowed for the other reads of a load, and for an install, in milliseconds. */
const SLACK_MS = 1_500;

/** The times are sums of heartbeat intervals, so a pause of the process does not count. */
interface Load {
  source: LoadSample['source'];
  drops: number;
  /** The time that the node has spent on its own checkpoint. */
  ownMs: number;
  /** The time for which the node has been waiting for its peers, without receiving any data. */
  silentMs: number;
}

/**
 * A deferred load waits only for a fetch that receives data. Apart from that time it ends within a bound,
 * even if its peers or links fail.
 */
export const startsNeedNoPeers: CheckerFactory = (oracle) => {
  const name = 'a start does not depend on peers';
  const loads = new Map<string, Load>();
  return {
    name,
    loading: (node, { source, loadMs, hasSyncDataArrived, isHealthy }) => {
      const load = loads.get(node) ?? { source, drops: 0, ownMs: 0, silentMs: 0 };
      loads.set(node, load);
      if (source === 'peers' && load.source === 'disk') load.drops += 1;
      load.source = source;
      if (source === 'disk' && isHealthy) load.ownMs += TIMING.heartbeatMs;
      const isWaiting = source === 'peers' && isHealthy && !hasSyncDataArrived;
      load.silentMs = isWaiting ? load.silentMs + TIMING.heartbeatMs : 0;
      if (load.drops > MAX_DROPS) oracle.violate(name, `${node} has dropped its load ${load.drops} times`);
      if (load.ownMs > MAX_READS_OF_STATE * loadMs + SLACK_MS)
        oracle.violate(name, `${node} has spent ${load.ownMs} ms on a load that takes ${loadMs} ms`);
      // A fetch or an install may read the slow chunk too.
      if (load.silentMs > TIMING.electionMaxMs + loadMs + SLACK_MS)
        oracle.violate(name, `${node} has waited ${load.silentMs} ms for a fetch that receives nothing`);
    },
    ended: (node) => {
      loads.delete(node);
    },
  };
};
