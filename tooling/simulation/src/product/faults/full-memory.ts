import type { Fault } from '../plan.ts';

/** Some or all durable members are out of memory for a while, whatever is deleted. */
export const fault: Fault = {
  suits: () => false,
  isMandatoryFor: ({ hasMemoryLimit }) => hasMemoryLimit === true,
  async inject(cluster) {
    const { random } = cluster.world;
    const free = cluster.fillMemory(random.chance(0.5) ? cluster.durable : [random.pick(cluster.durable)]);
    await cluster.hold(1_000, 20_000);
    free();
  },
};
