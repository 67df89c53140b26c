import { SimRandom } from '@smalti/simulator';
import { same } from '../suite/expect.ts';
import type { MachineCase } from './case-list.ts';
import { randomHistory } from './history.ts';
import { Replica } from './replica.ts';

/** A history of this length outgrows the usual caches and buffers, and a counter of 8 or 12 bits. */
const LONG_HISTORY_STEPS = 5000;
/** The number of entries that a replica applies after it has installed the snapshot. */
const LATER_STEPS = 200;

/** Cases for a history of a realistic length. The factory's commands decide how large the state gets. */
export const sizeCases: readonly MachineCase[] = [
  {
    id: 'long-history',
    title: 'gives the same results on two replicas over 5,000 entries',
    run(factory, seed) {
      const steps = randomHistory(factory, seed, LONG_HISTORY_STEPS);
      const [one, other] = [new Replica(factory), new Replica(factory)];
      const outcomes = one.run(steps);
      const others = factory.abilities.includes('batches')
        ? other.runInBatches(steps, LONG_HISTORY_STEPS, new SimRandom(`long ${seed}`))
        : other.run(steps);
      for (const [i, outcome] of others.entries())
        same(outcome, outcomes[i], `the outcome of entry ${i + 1} on another replica`);
      same(other.render(seed), one.render(seed), 'the state of another replica');
    },
  },
  {
    id: 'snapshot-long-history',
    title: 'puts its whole state into a snapshot, also after 5,000 entries',
    requires: ['snapshot'],
    run(factory, seed) {
      const steps = randomHistory(factory, seed, LONG_HISTORY_STEPS + LATER_STEPS);
      const [original, copy] = [new Replica(factory), new Replica(factory)];
      original.run(steps.slice(0, LONG_HISTORY_STEPS));
      copy.install(original.items(), original.version, new SimRandom(`long ${seed}`));
      const bug = 'a snapshot loses part of a large state, as with a limit on a listing or a narrow counter';
      same(copy.render(seed), original.render(seed), `${bug}: the state after an install`);
      const later = steps.slice(LONG_HISTORY_STEPS);
      same(copy.run(later), original.run(later), `${bug}: the outcomes of later entries`);
    },
  },
];
