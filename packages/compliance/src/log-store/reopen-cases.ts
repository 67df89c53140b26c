import { SimRandom } from '@smalti/simulator';
import { same } from '../suite/expect.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, hardState, testGroupId } from './entries.ts';
import { applyChange, type Change, EMPTY, type GroupState } from './model.ts';
import { randomChange } from './workload.ts';

/** Cases for the state of a store after it is closed and reopened. */
export const reopenCases: readonly LogStoreCase[] = [
  {
    id: 'reopen-empty',
    title: 'keeps its incarnation when it is reopened',
    requires: ['reopen'],
    async run(fixture) {
      const store = await fixture.open();
      const { identity } = store;
      await fixture.close(store);
      same((await fixture.open()).identity, identity, 'the identity');
    },
  },
  {
    id: 'reopen',
    title: "keeps each group's log and hard state when it is reopened",
    requires: ['reopen'],
    async run(fixture) {
      const changes: Change[] = [
        { kind: 'write', write: { entries: commands(1, 20, 1), hardState: hardState(2, 'n2', 7) } },
        { kind: 'prune', through: 5 },
      ];
      const { store, log } = await fixture.openLog();
      await fixture.apply(log, ...changes);
      const other: Change = { kind: 'write', write: { hardState: hardState(9, 'n3') } };
      await fixture.apply(await fixture.openGroup(store, testGroupId(2)), other);
      await fixture.close(store);
      const again = await fixture.open();
      same([...again.groups].sort(), [testGroupId(1), testGroupId(2)], 'groups');
      await fixture.expect(
        await fixture.openGroup(again, testGroupId(1)),
        changes.reduce(applyChange, EMPTY),
      );
      await fixture.expect(await fixture.openGroup(again, testGroupId(2)), applyChange(EMPTY, other));
    },
  },
  {
    id: 'random',
    title: "matches the contract's model after random changes and reopenings",
    seeded: true,
    async run(fixture, seed) {
      const random = new SimRandom(`random ${seed}`);
      let store = await fixture.open();
      const states: GroupState[] = [EMPTY, EMPTY];
      for (let round = 0; round < 3; round++) {
        for (const number of states.keys()) {
          const log = await fixture.openGroup(store, testGroupId(number));
          await fixture.expect(log, states[number] ?? EMPTY);
          const completions: Promise<void>[] = [];
          for (let i = random.below(15); i > 0; i--) {
            const change = randomChange(random, states[number] ?? EMPTY);
            states[number] = applyChange(states[number] ?? EMPTY, change);
            const completion = fixture.apply(log, change);
            fixture.expectVisible(log, states[number] ?? EMPTY);
            if (random.chance(0.3)) await completion;
            else completions.push(completion);
          }
          await fixture.harness.drive(Promise.all(completions));
          await fixture.expect(log, states[number] ?? EMPTY);
          await fixture.call((done) => log.close(done));
        }
        if (!fixture.canReopen) continue;
        await fixture.close(store);
        store = await fixture.open();
      }
    },
  },
];
