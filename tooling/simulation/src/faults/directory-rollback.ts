import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { type Fault, noUndo } from './fault.ts';
import { drawLossParams, loseCommit, pickVictim } from './lost-commit.ts';

const POLL_INTERVAL_MS = 100;
const WAIT_TIMEOUT_MS = 10_000;
/**
 * Once a node has been connected to all other voters for this long, they have persisted the generation of its
 * directory.
 */
const GENERATION_SPREAD_MS = 1_500;

/**
 * Rolls a voter's directory back to an older copy, just when the voter has an entry that most other voters
 * lack. Those voters remember a newer generation for the directory.
 */
export const directoryRollback: Fault = {
  name: 'older directory',
  weight: 0.7,
  draw: drawLossParams,
  inject: (world, params) => {
    const voter = pickVictim(world, params);
    if (voter === null) return null;
    const copy = voter.sim.disk.clone();
    const { key } = world.oracle.mirror(voter.id);
    // Each start increments the directory generation, which distinguishes the copy from the original.
    world.restart(voter);
    let end = noUndo;
    let over = false;
    whenGenerationIsKnown(world, voter, () => {
      if (over || world.oracle.mirror(voter.id).key !== key) return;
      end = loseCommit(world, voter, params, () => {
        world.note(`the directory of ${voter.id} is put back from a copy`);
        voter.sim.disk.putBack(copy);
        world.oracle.mirror(voter.id).damaged = true;
      });
    });
    return () => {
      over = true;
      end();
    };
  },
};

/**
 * Calls back once all other voters have been connected to this process for long enough, which may be never.
 */
function whenGenerationIsKnown(world: World, member: Member, known: () => void): void {
  const { sim } = world;
  const began = sim.now;
  let since = sim.now;
  let { process } = member.sim;
  const look = (): void => {
    const bonded = new Set<string>(member.live?.status().bonds.map(({ id }) => id));
    const isKnown = world.voters.every(
      (id) => id === member.id || (bonded.has(id) && world.member(id).live !== null),
    );
    if (!isKnown || process !== member.sim.process) since = sim.now;
    process = member.sim.process;
    if (sim.now - since >= GENERATION_SPREAD_MS) known();
    else if (sim.now - began < WAIT_TIMEOUT_MS) sim.schedule(POLL_INTERVAL_MS, 'look who knows a node', look);
  };
  look();
}
