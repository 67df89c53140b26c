import type { SimRandom } from '@smalti/simulator';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { type FaultParams, noUndo } from './fault.ts';

const POLL_INTERVAL_MS = 0.5;
const WAIT_TIMEOUT_MS = 1_500;

export function drawLossParams(random: SimRandom, nodes: readonly string[]): FaultParams {
  return { order: random.shuffle(nodes), forMs: Math.round(random.between(1_000, 4_000)) };
}

/**
 * Picks the voter that will lose an entry: the first in the given order. Returns null unless all voters are
 * up and the fault budget allows that voter's disk to be lost.
 */
export function pickVictim(world: World, params: FaultParams): Member | null {
  const { voters } = world;
  const [first] = followersOf(world, params);
  const isAble = voters.length > 2 && voters.every((id) => world.member(id).live !== null);
  return first !== undefined && isAble && world.budget.tryLoseDisk(first) ? world.member(first) : null;
}

function followersOf({ leader, voters }: World, { order }: FaultParams): readonly string[] {
  if (leader === null) return [];
  return (order as readonly string[]).filter((id) => id !== leader.id && voters.includes(id));
}

/**
 * Makes half of the other voters miss an entry that the rest commit. The chosen voter then loses the entry
 * and is partitioned with that half for a while. Together they form a majority that lacks the entry, so they
 * must not be able to elect a leader with that voter's vote.
 *
 * @param forget damages the voter's disk after its process has stopped.
 * @returns a function that cancels the scenario at any stage.
 */
export function loseCommit(world: World, voter: Member, params: FaultParams, forget: () => void): () => void {
  const { sim, oracle, voters } = world;
  const behind = followersOf(world, params)
    .filter((id) => id !== voter.id)
    .slice(0, Math.floor(voters.length / 2));
  if (behind.length === 0 || world.leader === voter) return noUndo;
  sim.network.partition([behind]);
  const began = sim.now;
  let over = false;
  const end = (): void => {
    if (!over) sim.network.partition([]);
    over = true;
  };
  const look = (): void => {
    if (over) return;
    const missed = Math.max(...behind.map((id) => oracle.mirror(id).last));
    const holds = oracle.mirror(voter.id).durableTerms.length - 1 > missed && oracle.commitIndex > missed;
    if (!holds) {
      if (sim.now - began < WAIT_TIMEOUT_MS) sim.schedule(POLL_INTERVAL_MS, 'look for a commit', look);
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
    sim.schedule(Number(params.forMs), 'together again', end);
  };
  look();
  return end;
}
