import type { SimRandom } from '@smalti/simulator';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { nothing, type Particulars } from './fault.ts';

const LOOK_MS = 0.5;
const PATIENCE_MS = 1_500;

export function drawForgetting(random: SimRandom, nodes: readonly string[]): Particulars {
  return { order: random.shuffle(nodes), forMs: Math.round(random.between(1_000, 4_000)) };
}

/** Who is to forget something: the first of that order, if all voters are there and its disk may be lost; null if not. */
export function forgetterOf(world: World, particulars: Particulars): Member | null {
  const { voters } = world;
  const [first] = followersOf(world, particulars);
  const isAble = voters.length > 2 && voters.every((id) => world.member(id).live !== null);
  return first !== undefined && isAble && world.budget.spend(first) ? world.member(first) : null;
}

function followersOf({ leader, voters }: World, { order }: Particulars): readonly string[] {
  if (leader === null) return [];
  return (order as readonly string[]).filter((id) => id !== leader.id && voters.includes(id));
}

/**
 * Lets half of the others miss an entry that the rest commits. The voter forgets it, and is left alone with them for a while.
 * All of these lack it, and they are a majority: its vote must not be enough.
 *
 * @param forget the process of the voter has ended; what is done to its disk.
 * @returns what ends it, wherever it is.
 */
export function forgetCommit(
  world: World,
  voter: Member,
  particulars: Particulars,
  forget: () => void,
): () => void {
  const { sim, truth, voters } = world;
  const behind = followersOf(world, particulars)
    .filter((id) => id !== voter.id)
    .slice(0, Math.floor(voters.length / 2));
  if (behind.length === 0 || world.leader === voter) return nothing;
  sim.network.partition([behind]);
  const began = sim.now;
  let over = false;
  const end = (): void => {
    if (!over) sim.network.partition([]);
    over = true;
  };
  const look = (): void => {
    if (over) return;
    const missed = Math.max(...behind.map((id) => truth.mirror(id).last));
    const holds = truth.mirror(voter.id).durableTerms.length - 1 > missed && truth.end > missed;
    if (!holds) {
      if (sim.now - began < PATIENCE_MS) sim.schedule(LOOK_MS, 'look for a commit', look);
      else end();
      return;
    }
    if (!voter.sim.running || voter.heldDown) {
      end();
      return;
    }
    world.powerLoss(voter);
    forget();
    world.boot(voter);
    sim.network.partition([[voter.id, ...behind]]);
    sim.schedule(Number(particulars.forMs), 'together again', end);
  };
  look();
  return end;
}
