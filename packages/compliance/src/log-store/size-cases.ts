import { toIndex } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { blame } from '../suite/expect.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, incompressibleCommands } from './entries.ts';
import type { LogStoreFixture } from './fixture.ts';
import { applyChange, type Change, EMPTY } from './model.ts';

/** A leader writes up to this many entries at once. */
const MAX_WRITE_ENTRIES = 16_384;
/** This is the default of `maxCommandBytes`, and also the size at which a leader ends a batch. */
const MAX_COMMAND_BYTES = 4 * 1024 * 1024;
const IN_PARTS = 'in several requests of one transaction if your storage limits their size';

/** A change, and the bug of a store that fails in it. */
type Stage = readonly [bug: string, change: Change];

/** Cases of the sizes that a real node reaches, at which the limits of a database show. */
export const sizeCases: readonly LogStoreCase[] = [
  {
    id: 'many-entries',
    title: 'writes, reads, truncates and compacts thousands of entries at once',
    run: (fixture) =>
      runStages(fixture, [
        [
          `the store cannot write or read ${MAX_WRITE_ENTRIES} entries at once: handle all of them, ${IN_PARTS}`,
          { kind: 'write', write: { entries: commands(1, MAX_WRITE_ENTRIES, 1, 8) } },
        ],
        [
          `the store cannot truncate thousands of entries at once: remove all of them, ${IN_PARTS}`,
          { kind: 'write', write: { truncateFrom: toIndex(11_001), entries: commands(11_001, 11_001, 2) } },
        ],
        [
          `the store cannot compact thousands of entries at once: remove all of them, ${IN_PARTS}`,
          { kind: 'prune', through: 10_500 },
        ],
      ]),
  },
  {
    id: 'large-entries',
    title: 'stores an entry of 4 MiB, and a write of 4 MiB of smaller entries',
    run(fixture, seed) {
      const random = new SimRandom(`large entries ${seed}`);
      return runStages(fixture, [
        [
          `the store cannot write or read ${MAX_COMMAND_BYTES} bytes of entries at once: handle all of them, ${IN_PARTS}`,
          {
            kind: 'write',
            write: { entries: incompressibleCommands(random, 1, 128, MAX_COMMAND_BYTES / 128) },
          },
        ],
        [
          `the store cannot hold an entry of ${MAX_COMMAND_BYTES} bytes: use a type of value without a lower limit, or split the value`,
          {
            kind: 'write',
            write: {
              truncateFrom: toIndex(2),
              entries: incompressibleCommands(random, 2, 1, MAX_COMMAND_BYTES),
            },
          },
        ],
      ]);
    },
  },
];

/** Applies each change, and compares the log with the model, also after a restart. */
async function runStages(fixture: LogStoreFixture, stages: readonly Stage[]): Promise<void> {
  let { store, log } = await fixture.openLog();
  let state = EMPTY;
  for (const [bug, change] of stages) {
    state = applyChange(state, change);
    await blame(bug, async () => {
      await fixture.apply(log, change);
      await fixture.expect(log, state);
    });
    if (!fixture.canReopen) continue;
    await blame(
      `${bug}. It must also load all entries, beyond one page of a query. After a restart`,
      async () => {
        await fixture.close(store);
        ({ store, log } = await fixture.openLog());
        await fixture.expect(log, state);
      },
    );
  }
}
