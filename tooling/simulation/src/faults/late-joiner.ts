import { keyOf, membersOf } from '@smalti/core/internal';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';

const POLL_INTERVAL_MS = 20;
/**
 * The timeout of an operator's request, and how much longer the request may still take effect, in
 * milliseconds.
 */
const TIMEOUT_MS = 2_000;
const LATE_EFFECT_MS = 4_000;

/**
 * A node joins over a slow link. An operator removes the node as soon as it is a member, while its join
 * requests are still arriving. The node may then be restarted with its directory, and the operator may add it
 * again.
 */
export const lateJoiner: Fault = {
  name: 'late joiner',
  durationMs: [2_000, 8_000],
  draw: (random, nodes) => ({
    target: random.pick(nodes),
    lateMs: Math.round(random.between(50, 1_500)),
    pauseMs: Math.round(random.between(0, 300)),
    restarts: random.chance(0.5),
    returns: random.chance(0.3),
  }),
  inject: (world, { target, lateMs, pauseMs, restarts, returns }) => {
    const member = pickJoiner(world, String(target));
    if (member === null) return null;
    const late = (conditions: { readonly delay?: readonly [number, number] }): void => {
      for (const other of world.ids)
        if (other !== member.id) world.sim.network.setDirection(member.id, other, conditions);
    };
    late({ delay: [Number(lateMs) / 2, Number(lateMs)] });
    let over = false;
    const later = (ms: number, what: string, act: () => void): void => {
      world.sim.schedule(ms, what, () => {
        if (!over) act();
      });
    };
    const once = (isMember: boolean, act: () => void): void => {
      if (isInConfiguration(world, member) === isMember) act();
      else later(POLL_INTERVAL_MS, 'look who is a member', () => once(isMember, act));
    };
    const isAway = (): void => {
      if (restarts === true) world.restart(member);
      if (returns !== true) return;
      later(Number(lateMs), `${member.id} is wanted back`, () => addJoinerAgain(world, member));
    };
    once(true, () => {
      later(Number(pauseMs), `remove ${member.id}`, () => {
        removeJoiner(world, member);
        once(false, isAway);
      });
    });
    return () => {
      over = true;
      late({});
    };
  },
};

/** Returns a node that is not yet a member and is about to join. */
function pickJoiner(world: World, target: string): Member | null {
  const member = [world.member(target), ...world.members].find(
    (each) => !each.lost && !each.heldDown && (each.notStarted || each.removed),
  );
  if (member === undefined) return null;
  if (member.notStarted) {
    member.notStarted = false;
    world.boot(member);
    return member;
  }
  if (!world.budget.tryLoseDisk(member.id)) return null;
  world.wipe(member);
  return member;
}

function isInConfiguration(world: World, { id }: Member): boolean {
  const { key } = world.oracle.mirror(id);
  return world.oracle.activeConfigurations.some(({ configuration }) =>
    membersOf(configuration)
      .map(keyOf)
      .some((each) => each === key),
  );
}

function removeJoiner(world: World, { id }: Member): void {
  const group = world.leader?.live;
  if (!group || !world.budget.mayLeave([id])) return;
  const over = world.budget.leave([id]);
  world.sim.schedule(TIMEOUT_MS + LATE_EFFECT_MS, 'a wish is over', over);
  world.note(`${id} is to be removed`);
  group.members.remove(id, { timeoutMs: TIMEOUT_MS }).catch(() => {});
}

/** An operator adds the node again with its existing directory, and then starts it. */
function addJoinerAgain(world: World, member: Member): void {
  const { key } = world.oracle.mirror(member.id);
  const group = world.leader?.live;
  if (!group || key === null || isInConfiguration(world, member) || member.lost) return;
  const [id = '', incarnation = ''] = key.split('@');
  const preference = member.observer ? 'observer' : 'normal';
  world.note(`${id} is wanted back`);
  world.oracle.addRequested(key);
  const start = (): void => {
    if (!member.heldDown && world.oracle.mirror(id).key === key) world.restart(member);
  };
  // The change can take effect although its call fails or never returns, and a removed process does not
  // resume by itself.
  world.sim.schedule(TIMEOUT_MS + LATE_EFFECT_MS, `look whether ${id} was added`, () => {
    if (member.removed && isInConfiguration(world, member)) start();
  });
  group.members
    .add({ id, incarnation, address: member.address, preference }, { timeoutMs: TIMEOUT_MS })
    .then(start, () => {});
}
