import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { type Fault, nothing } from './fault.ts';
import { drawForgetting, forgetCommit, forgetterOf } from './forgotten-commit.ts';

const LOOK_MS = 100;
const PATIENCE_MS = 10_000;
/** After so long with all other voters, these have on disk what they remember of a directory. */
const KNOWN_MS = 1_500;

/**
 * The directory of a voter is copied, the node goes on, and later the copy is put in its place: just when the node has an
 * entry that most others lack, and those who lack it remember more of the directory than there is.
 */
export const olderDirectory: Fault = {
  name: 'older directory',
  weight: 0.7,
  draw: drawForgetting,
  strike: (world, particulars) => {
    const voter = forgetterOf(world, particulars);
    if (voter === null) return null;
    const copy = voter.sim.disk.clone();
    const { key } = world.truth.mirror(voter.id);
    // Directories are marked at each start: by that a copy can be told from what it was made of.
    world.kill(voter);
    world.boot(voter);
    let end = nothing;
    let over = false;
    whenKnown(world, voter, () => {
      if (over || world.truth.mirror(voter.id).key !== key) return;
      end = forgetCommit(world, voter, particulars, () => {
        world.tell(`the directory of ${voter.id} is put back from a copy`);
        voter.sim.disk.putBack(copy);
        world.truth.mirror(voter.id).damaged = true;
      });
    });
    return () => {
      over = true;
      end();
    };
  },
};

/** Calls back once all other voters have been with that process of the node for long enough, unless they never are. */
function whenKnown(world: World, member: Member, known: () => void): void {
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
    if (sim.now - since >= KNOWN_MS) known();
    else if (sim.now - began < PATIENCE_MS) sim.schedule(LOOK_MS, 'look who knows a node', look);
  };
  look();
}
