import type { Workload } from './workload.ts';

/**
 * The probability of sending another poison command while a state machine is already stopped by a failure.
 * The state machines reach that command once the earlier failure is resolved.
 */
const REPEAT_PROBABILITY = 0.1;

/** Sends a poison command, sometimes as the first of a batch or just before a checkpoint marker entry. */
export const poison: Workload = {
  name: 'poison',
  onlyIf: ({ poison }) => poison !== undefined,
  everyMs: [1_000, 6_000],
  act: (clients) => {
    const { world, random } = clients;
    if (!clients.sendsPoison) return;
    const failing = world.members.some(({ live }) => (live?.status().machineFailure ?? null) !== null);
    if (failing && !random.chance(REPEAT_PROBABILITY)) return;
    const { leader } = world;
    const member = leader?.live && random.chance(0.7) ? leader : clients.pickNode();
    if (random.chance(0.7)) clients.write(undefined, 'poison', member);
    else clients.writeMany(3, member, 'poison');
    if (random.chance(0.8)) member?.live?.checkpoints.take().catch(() => {});
  },
};
