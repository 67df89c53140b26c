import type { Platform } from '@smalti/raft';
import type { AnyGroup } from '../machine/node-machine.ts';
import type { KvCheckpoints } from '../service/kv-checkpoints.ts';
import { takeCheckpoint } from '../service/take-checkpoint.ts';
import type { WatchedLeases } from './watched-leases.ts';

/** The checkpoints of a group on this node, as its servers use them. */
export function servedCheckpoints(
  group: AnyGroup,
  watched: WatchedLeases,
  platform: Platform,
): KvCheckpoints {
  const { clock, hasher } = platform;
  return {
    store: watched.store,
    clock,
    hasher,
    get leases() {
      return watched.leases;
    },
    take: (options) => takeCheckpoint(group, clock, options),
  };
}
