import type { SmaltiError } from '@smalti/core';
import { DirectoryCopy } from '../world/directory-copy.ts';
import type { Member } from '../world/member.ts';
import { appendFutureRecords, MISPLACEMENTS, replaceCheckpoint } from '../world/misplaced-checkpoints.ts';
import type { World } from '../world/world.ts';
import type { Workload } from './workload.ts';

/** The fraction of copies whose log was written by a later release. */
const FUTURE_LOG_SHARE = 1 / 6;

/**
 * Copies a node's directory, replaces the copy's checkpoint, and starts an isolated node on the copy. The
 * replacement comes from another state machine, cluster, release or buggy program. The node must reject that
 * checkpoint with the right error code and never load it.
 */
export const misplacedCheckpoints: Workload = {
  name: 'checkpoints mixed up',
  share: 1 / 8,
  onlyIf: ({ checkpoints }) => checkpoints !== undefined,
  everyMs: [1_500, 5_000],
  act: ({ world, random }) => {
    const whole = world.members.filter((member) => isIntact(world, member));
    if (whole.length === 0) return;
    const member = random.pick(whole);
    const what = random.chance(FUTURE_LOG_SHARE) ? null : random.pick(Object.keys(MISPLACEMENTS));
    world.starting += 1;
    tryCopy(world, member, what)
      .catch(({ name, message }: Error) => {
        const text = `a copy of ${member.id} with a checkpoint ${what}: ${name}: ${message}`;
        world.oracle.violate('a foreign checkpoint is refused', text);
      })
      .finally(() => {
        world.starting -= 1;
      });
  },
};

function isIntact({ oracle }: World, { id, live, mayExit, sim: { disk } }: Member): boolean {
  const isDamaged = oracle.mirror(id).damaged || oracle.checkpoints.hasDamage(id) || mayExit;
  return live !== null && !isDamaged && disk.plannedFaults === 0;
}

/**
 * @param what a key of {@link MISPLACEMENTS}, or null to append a later release's checkpoint records, which
 * must be ignored.
 * @throws Error if the node behaves differently than expected.
 */
export async function tryCopy(world: World, member: Member, what: string | null): Promise<void> {
  const copy = new DirectoryCopy(world, member);
  try {
    const stores = await copy.open();
    if (what === null) {
      const last = await appendFutureRecords(stores);
      const error = await copy.start();
      if (error !== null) throw error;
      if (!(await copy.waitForApplied(last))) throw new Error(`it does not apply entry ${last}`);
      return;
    }
    const mixed = MISPLACEMENTS[what] as (typeof MISPLACEMENTS)[string];
    if (!(await replaceCheckpoint(stores, mixed, world.random))) return;
    world.note(`a copy of ${member.id} gets a checkpoint ${what}`);
    checkOutcome(await copy.start(), mixed.code);
    if (copy.hasForgedState) throw new Error('it was believed');
  } finally {
    copy.end();
  }
}

/** An incomplete checkpoint is skipped if there is another to start from. */
function checkOutcome(error: SmaltiError | null, code: SmaltiError['code'] | null): void {
  const found = error?.code ?? null;
  if (found === code || (code === null && found === 'STORAGE_CORRUPT')) return;
  throw new Error(`${found ?? 'it starts'}, and not ${code ?? 'that it starts'}: ${error?.message}`);
}
