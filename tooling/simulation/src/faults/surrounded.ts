import type { Lie } from '../world/liar.ts';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';
import { DRAWN_LIES, letLie } from './liar.ts';

/** The fraction of the other nodes that send false sync responses. It does not apply if all nodes send the same kind of false response. */
const LYING = 0.8;
/** The kinds of false sync response that do the most harm when all peers send them. */
const ALL: readonly Lie[] = ['empty', 'empty', 'damaged', 'silent', 'never pruned'];

/** A node was down or lost its disk, and has to catch up. Most of its peers lie in their sync responses. */
export const surrounded: Fault = {
  name: 'surrounded by liars',
  lasts: [4_000, 14_000],
  draw: (random, nodes) => {
    const same = random.chance(0.5) ? random.pick(ALL) : null;
    return {
      order: random.shuffle(nodes),
      lies: nodes.map(() => same ?? (random.chance(LYING) ? random.pick(DRAWN_LIES) : '')),
      awayMs: Math.round(random.between(300, 2_000)),
      isEmpty: random.chance(0.5),
    };
  },
  inject: (world, { order, lies, awayMs, isEmpty }) => {
    const member = followerOf(world, order as readonly string[]);
    if (member === null) return null;
    const ends = world.members.flatMap((other, i) => {
      const lie = (lies as readonly string[])[i] ?? '';
      return other === member || lie === '' ? [] : (letLie(world, other, lie as Lie) ?? []);
    });
    member.heldDown = true;
    world.kill(member);
    let isAway = true;
    const back = (): void => {
      if (!isAway) return;
      isAway = false;
      member.heldDown = false;
      if (isEmpty === true && !member.lost && world.budget.spend(member.id)) world.wipe(member);
      else world.boot(member);
    };
    world.sim.schedule(Number(awayMs), `${member.id} is back`, back);
    return () => {
      back();
      for (const end of ends) end();
    };
  },
};

function followerOf(world: World, order: readonly string[]): Member | null {
  const { leader } = world;
  const members = order.map((id) => world.member(id));
  return members.find((member) => member.live !== null && member !== leader && !member.heldDown) ?? null;
}
