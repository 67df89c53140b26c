import {
  failuresOf,
  logStoreSuite,
  simulatedLogStore,
  simulatedSnapshotStore,
  snapshotStoreSuite,
} from '@smalti/compliance';
import { toGroupId, toIncarnation } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { LOG_SCENARIOS } from '../standalone/logs/catalogue.ts';
import { OWNER, SMALL_LIMITS } from '../standalone/logs/modelled-logs.ts';
import { StandaloneProgram } from '../standalone/logs/standalone-program.ts';
import { SMALL_PACKS } from '../world/open-stores.ts';
import type { Workload } from './workload.ts';

/** The number of compliance cases in such a run. */
const CASES_PER_RUN = 12;
const INVARIANT_NAME = 'a standalone component keeps its contract';

const owner = { node: OWNER, incarnation: toIncarnation('0f'.repeat(16)), group: toGroupId('a1'.repeat(32)) };
const logStoreFactory = simulatedLogStore({
  open: (ports, node) => openWal({ ...ports, node, options: SMALL_LIMITS }),
});
const snapshotStoreFactory = simulatedSnapshotStore({
  open: (ports) => openChunks({ ...ports, owner, options: SMALL_PACKS }),
});

/**
 * Programs outside the cluster use a store on its own, each with its own machine and clock. They corrupt
 * logs, and run cases of the compliance suites under the limits that the run has drawn.
 */
export const standaloneStores = {
  name: 'lone programs',
  share: 1 / 3,
  everyMs: [1_000, 4_000],
  act: ({ world: { settings, sim, oracle } }) => {
    const program = new StandaloneProgram(`lone program ${settings.seed} ${sim.now}`);
    const { name, run } = program.random.pick(LOG_SCENARIOS);
    try {
      run(program);
    } catch (error) {
      oracle.violate(INVARIANT_NAME, `${name}: ${(error as Error).message}`);
    }
  },
  async finish({ settings, oracle }) {
    const random = new SimRandom(`compliance ${settings.seed}`);
    const options = { seeds: 1, firstSeed: 1 + random.below(1e9) };
    const cases = random.shuffle([
      ...logStoreSuite(logStoreFactory, options),
      ...snapshotStoreSuite(snapshotStoreFactory, options),
    ]);
    for (const { error } of await failuresOf(cases.slice(0, CASES_PER_RUN)))
      oracle.violate(INVARIANT_NAME, String(error));
  },
} satisfies Workload;
