import { boundedReads } from './bounded-reads.ts';
import { bulk } from './bulk.ts';
import { bursts } from './bursts.ts';
import { cancelledCalls } from './cancelled-calls.ts';
import { collections } from './collections.ts';
import { contention } from './contention.ts';
import { duplicateCommands } from './duplicate-commands.ts';
import { eventListeners } from './event-listeners.ts';
import { feeds } from './feeds.ts';
import { flood } from './flood.ts';
import { gracefulRestarts } from './graceful-restarts.ts';
import { handles } from './handles.ts';
import { idleGroupWrites } from './idle-group-writes.ts';
import { invalidMemberChanges } from './invalid-member-changes.ts';
import { largeValues } from './large-values.ts';
import { members } from './members.ts';
import { memory } from './memory.ts';
import { misplacedCheckpoints } from './misplaced-checkpoints.ts';
import { poison } from './poison.ts';
import { refusals } from './refusals.ts';
import { standaloneCheckpoints } from './standalone-checkpoints.ts';
import { standaloneSessions } from './standalone-sessions.ts';
import { standaloneStores } from './standalone-stores.ts';
import { trickle } from './trickle.ts';
import { weakReads } from './weak-reads.ts';
import type { Workload } from './workload.ts';

/** All client and operator workloads. `bursts` generates most of the load. */
export const WORKLOADS: readonly Workload[] = [
  bursts,
  trickle,
  bulk,
  contention,
  weakReads,
  flood,
  boundedReads,
  members,
  poison,
  duplicateCommands,
  feeds,
  cancelledCalls,
  handles,
  largeValues,
  refusals,
  gracefulRestarts,
  eventListeners,
  memory,
  idleGroupWrites,
  collections,
  standaloneStores,
  standaloneCheckpoints,
  standaloneSessions,
  misplacedCheckpoints,
  invalidMemberChanges,
];

export function findWorkload(name: string): Workload {
  const workload = WORKLOADS.find((each) => each.name === name);
  if (workload === undefined) throw new Error(`workload not found: ${name}`);
  return workload;
}
