import { bigTexts } from './big-texts.ts';
import { boundedReads } from './bounded-reads.ts';
import { bulk } from './bulk.ts';
import { bursts } from './bursts.ts';
import { checkpointsByThemselves } from './checkpoints-by-themselves.ts';
import { checkpointsMixedUp } from './checkpoints-mixed-up.ts';
import { clientSessionsByThemselves } from './client-sessions-by-themselves.ts';
import { closing } from './closing.ts';
import { collections } from './collections.ts';
import { contention } from './contention.ts';
import { feeds } from './feeds.ts';
import { flood } from './flood.ts';
import { handles } from './handles.ts';
import { impatience } from './impatience.ts';
import { impossibleMembers } from './impossible-members.ts';
import { lonePrograms } from './lone-programs.ts';
import { members } from './members.ts';
import { memory } from './memory.ts';
import { onlookers } from './onlookers.ts';
import { poison } from './poison.ts';
import { quiet } from './quiet.ts';
import { refusals } from './refusals.ts';
import { repeats } from './repeats.ts';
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
  repeats,
  feeds,
  impatience,
  handles,
  bigTexts,
  refusals,
  closing,
  onlookers,
  memory,
  quiet,
  collections,
  lonePrograms,
  checkpointsByThemselves,
  clientSessionsByThemselves,
  checkpointsMixedUp,
  impossibleMembers,
];

export function workloadOf(name: string): Workload {
  const workload = WORKLOADS.find((each) => each.name === name);
  if (workload === undefined) throw new Error(`workload not found: ${name}`);
  return workload;
}
