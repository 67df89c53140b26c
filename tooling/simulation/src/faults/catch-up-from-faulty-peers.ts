import type { Lie } from '../world/faulty-provider.ts';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';
import { falsifyResponses, WEIGHTED_LIES } from './faulty-peer.ts';

/**
 * The fraction of the other nodes that send false sync responses. It does not apply if all nodes send the
 * same kind of false response.
 */
const FAULTY_PEER_SHARE = 0.8;
/** The kinds of false sync response that do the most harm when all peers send them. */
const UNANIMOUS_LIES: readonly Lie[] = ['empty', 'empty', 'damaged', 'silent', 'never pruned'];

/** A node was down or lost its disk, and has to catch up. Most of its peers lie in their sync responses. */
export const catchUpFromFaultyPeers: Fault = {
  name: 'surrounded by liars',
  durationMs: [4_000, 14_000],
  draw: (random, nodes) => {
    const same = random.chance(0.5) ? random.pick(UNANIMOUS_LIES) : null;
    return {
      order: random.shuffle(nodes),
      lies: nodes.map(() => same ?? (random.chance(FAULTY_PEER_SHARE) ? random.pick(WEIGHTED_LIES) : '')),
      awayMs: Math.round(random.between(300, 2_000)),
      isEmpty: random.chance(0.5),
    };
  },
  inject: (world, { order, lies, awayMs, isEmpty }) => {
    const member = pickFollower(world, order as readonly string[]);
    if (member === null) return null;
    const ends = world.members.flatMap((other, i) => {
      const lie = (lies as readonly string[])[i] ?? '';
      return other === member || lie === '' ? [] : (falsifyResponses(world, other, lie as Lie) ?? []);
    });
    member.heldDown = true;
    world.kill(member);
    let isAway = true;
    const back = (): void => {
      if (!isAway) return;
      isAway = false;
      member.heldDown = false;
      if (isEmpty === true && !member.lost && world.budget.tryLoseDisk(member.id)) world.wipe(member);
      else world.boot(member);
    };
    world.sim.schedule(Number(awayMs), `${member.id} is back`, back);
    return () => {
      back();
      for (const end of ends) end();
    };
  },
};

function pickFollower(world: World, order: readonly string[]): Member | null {
  const { leader } = world;
  const members = order.map((id) => world.member(id));
  return members.find((member) => member.live !== null && member !== leader && !member.heldDown) ?? null;
}
