import type { MemberChange } from '@smalti/raft';
import { drawCancellation } from './cancellation.ts';
import type { Clients } from './clients.ts';
import type { Workload } from './workload.ts';

/** The timeout of a membership request, in milliseconds. */
const TIMEOUT_MS = 3_000;
/** How long after its timeout the request may still take effect. */
const LATE_EFFECT_MS = 4_000;

/**
 * Operators make concurrent membership changes through any node: join, promote, demote, remove, rejoin as a
 * new incarnation, and transfer leadership. They never request a change that exceeds the group's fault
 * tolerance.
 */
export const members: Workload = {
  name: 'members',
  always: true,
  everyMs: [150, 1_500],
  act: (clients) => {
    const { random } = clients;
    const act = random.pick(ACTIONS);
    act(clients);
    // Concurrent requests are refused or wait for each other.
    if (random.chance(0.2)) random.pick(ACTIONS)(clients);
  },
};

type Action = (clients: Clients) => void;

/** Starts a new node. */
const join: Action = ({ world, random }) => {
  const sleepers = world.members.filter(({ notStarted }) => notStarted);
  if (sleepers.length === 0) return;
  const member = random.pick(sleepers);
  member.notStarted = false;
  world.note(`${member.id} joins`);
  world.boot(member);
};

/** A removed node returns with an empty disk, as a new incarnation. */
const rejoinWiped: Action = ({ world, random }) => {
  const removed = world.members.filter((member) => member.removed && !member.lost && member.live !== null);
  if (removed.length === 0) return;
  const member = random.pick(removed);
  if (!world.budget.tryLoseDisk(member.id)) return;
  world.note(`${member.id} comes back as another`);
  world.wipe(member);
};

/** A node loses its disk, and the entries it needs have been compacted on its peers. */
const loseDisk: Action = ({ world, random }) => {
  const running = world.members.filter((member) => member.live !== null && !member.lost && !member.heldDown);
  if (running.length === 0) return;
  const member = random.pick(running);
  if (!world.budget.tryLoseDisk(member.id)) return;
  world.note(`${member.id} loses its disk`);
  world.wipe(member);
};

/** A recently joined node crashes and restarts. */
const killJoiner: Action = ({ world, random }) => {
  const joiners = world.members.filter((each) => !each.isInitial && each.live !== null && !each.heldDown);
  if (joiners.length === 0) return;
  const member = random.pick(joiners);
  if (random.chance(0.5)) world.kill(member);
  else world.powerLoss(member);
  world.bootAfter(member, random.between(50, 2_000), `restart ${member.id}`);
};

const promote: Action = (clients) => {
  const { world, random } = clients;
  const learners = world.learners.filter((id) => !world.member(id).observer);
  if (learners.length > 0) requestChanges(clients, [{ type: 'promote', node: random.pick(learners) }]);
};

const demote: Action = (clients) => {
  const { world, random } = clients;
  if (world.voters.length > 0) requestChanges(clients, [{ type: 'demote', node: random.pick(world.voters) }]);
};

const remove: Action = (clients) => {
  const { world, random } = clients;
  const all = [...world.voters, ...world.learners];
  if (all.length > 0) requestChanges(clients, [{ type: 'remove', node: random.pick(all) }]);
};

/** Replaces one voter, or several at once. */
const replace: Action = (clients) => {
  const { world, random } = clients;
  const learners = random.shuffle(world.learners.filter((id) => !world.member(id).observer));
  const voters = random.shuffle(world.voters);
  const count = 1 + random.below(2);
  const changes = [
    ...learners.slice(0, count).map((node) => ({ type: 'promote', node }) as const),
    ...voters
      .slice(0, count)
      .map((node) => ({ type: random.chance(0.7) ? 'demote' : 'remove', node }) as const),
  ];
  if (changes.length > 0) requestChanges(clients, changes);
};

/** Removes the leader without transferring leadership first. */
const removeLeader: Action = (clients) => {
  const { world } = clients;
  const { leader, voters } = world;
  const isWhole = voters.every((id) => world.member(id).live !== null);
  if (leader !== null && isWhole) requestChanges(clients, [{ type: 'remove', node: leader.id }], true);
};

const transferLeadership: Action = (clients) => {
  const { world, random } = clients;
  const group = clients.pickNode()?.live;
  if (!group) return;
  const to = random.chance(0.7) && world.voters.length > 0 ? random.pick(world.voters) : undefined;
  clients.memberChanges.asked += 1;
  group.members.transfer(to, { timeoutMs: TIMEOUT_MS }).then(
    () => {
      clients.memberChanges.made += 1;
    },
    () => {},
  );
};

const ACTIONS: readonly Action[] = [
  join,
  join,
  rejoinWiped,
  loseDisk,
  killJoiner,
  promote,
  promote,
  demote,
  remove,
  replace,
  replace,
  removeLeader,
  transferLeadership,
  transferLeadership,
];

/** Fewer than three voters tolerate no failure, so such a small group is requested only occasionally. */
const MIN_SAFE_VOTERS = 3;

function requestChanges(clients: Clients, changes: readonly MemberChange[], force = false): void {
  const { world, random } = clients;
  const group = clients.pickNode()?.live;
  if (!group) return;
  const leavers = changes.flatMap((change) =>
    change.type === 'demote' || change.type === 'remove' ? [change.node] : [],
  );
  const staying = world.voters.filter((id) => !leavers.includes(id)).length;
  if (leavers.length > 0 && staying < MIN_SAFE_VOTERS && !random.chance(0.1)) return;
  if (!world.budget.mayLeave(leavers)) return;
  const over = world.budget.leave(leavers);
  clients.memberChanges.asked += 1;
  world.note(`wished: ${changes.map(formatChange).join(', ')}${force ? ', by force' : ''}`);
  // The change may still take effect after the request has timed out.
  world.sim.schedule(TIMEOUT_MS + LATE_EFFECT_MS, 'a wish is over', over);
  group.members
    .change(changes, { timeoutMs: TIMEOUT_MS, force, ...drawCancellation(clients, 0.1, TIMEOUT_MS) })
    .then(
      () => {
        clients.memberChanges.made += 1;
      },
      () => {},
    );
}

function formatChange(change: MemberChange): string {
  return `${change.type} ${change.type === 'add' ? change.member.id : change.node}`;
}
