import { memberOf } from '../cluster.ts';
import type { Fault } from '../plan.ts';

/** The leader hands leadership over. That may fail because of other faults. */
export const fault: Fault = {
  suits: ({ durable }) => durable !== 1,
  async inject(cluster) {
    const leader = memberOf(cluster.leader);
    if (leader === undefined) return false;
    let hasEnded = false;
    void leader.group.members
      .transfer()
      .catch(() => {})
      .then(() => {
        hasEnded = true;
      });
    await cluster.holdUntil(10_000, () => hasEnded);
    return true;
  },
};
