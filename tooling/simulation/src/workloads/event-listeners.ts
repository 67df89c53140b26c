import type { Group } from '@smalti/raft';
import type { KvCommand, KvResult } from '../world/kv-machine.ts';
import { drawCancellation } from './cancellation.ts';
import type { Clients } from './clients.ts';
import type { Workload } from './workload.ts';

type LiveGroup = Group<KvCommand, string, KvResult>;
type Inspection = (
  group: LiveGroup,
  clients: Clients,
  options: { readonly timeoutMs: number; readonly signal?: AbortSignal },
) => Promise<unknown>;

/** How many items a client waits for from a stream. */
const ITEMS_TO_READ = 4;

/** The fraction of clients that cancel. */
const CANCEL_SHARE = 0.2;

/** Read-only programs that observe a group by waiting for conditions and listening to events. */
export const eventListeners: Workload = {
  name: 'onlookers',
  everyMs: [50, 500],
  act: (clients) => {
    const group = clients.pickNode()?.live;
    if (!group) return;
    const { random } = clients;
    const timeoutMs = random.pick([20, 500, 5_000]);
    random
      .pick(INSPECTIONS)(group, clients, { timeoutMs, ...drawCancellation(clients, CANCEL_SHARE, timeoutMs) })
      .catch(() => {});
  },
};

const POSITIONS = ['log', 'committed', 'applied'] as const;

const INSPECTIONS: readonly Inspection[] = [
  ({ when }, _, options) => when.leaderElected(options),
  ({ when }, _, options) => when.leaderChanged(options),
  ({ when }, { random, world }, options) => when.leaderIs(random.pick(world.members).id as never, options),
  ({ when }, _, options) => when.isLeader(options),
  ({ when }, _, options) => when.isFollower(options),
  ({ when }, _, options) => when.online(options),
  ({ when }, _, options) => when.offline(options),
  ({ when }, { random }, options) => when.changed(random.pick(POSITIONS), options),
  ({ when }, { random }, options) => when.advanced(random.pick(POSITIONS), options),
  ({ when }, _, options) => when.reverted(options),
  async (group, { random, world }, options) => {
    const position = random.pick(POSITIONS);
    const wanted = group.status().applied.index + random.below(20);
    const { index } = await group.when.reaches(position, wanted, options);
    if (index < wanted)
      world.oracle.violate('every waiter is notified', `${position} is at ${index}, not ${wanted}`);
  },
  async (group, { random, world }, options) => {
    const wanted = group.status().applied.index + random.below(5);
    const index = await group.at(wanted, (_, at) => at.index, options);
    if (index !== wanted) world.oracle.violate('every waiter is notified', `${index} was shown as ${wanted}`);
  },
  ({ when }, _, options) => readItems(when.leaders(options)),
  ({ when }, _, options) => readItems(when.roles(options)),
  ({ when }, _, options) => readItems(when.onlineChanges(options)),
  ({ when }, { random }, options) => readItems(when.changes(random.pick(POSITIONS), options)),
  ({ when }, { random }, options) => readItems(when.advances(random.pick(POSITIONS), options)),
  ({ when }, _, options) => readItems(when.reverts(options)),
  (group, { random }, { signal }) =>
    readItems(group.events({ buffer: random.pick([2, 100]), ...(signal && { signal }) })),
  ({ checkpoints }, _, { signal }) => checkpoints.take(signal),
  async ({ id, time, members, memory, checkpoints }) => [
    id,
    time,
    members.list(),
    memory.full,
    checkpoints.list(),
  ],
];

async function readItems(stream: AsyncIterable<unknown>): Promise<void> {
  let count = 0;
  for await (const _ of stream) {
    count += 1;
    if (count === ITEMS_TO_READ) return;
  }
}
