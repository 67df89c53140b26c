import { check, same } from '../suite/expect.ts';
import type { SyncCase } from './case-list.ts';
import type { SyncFixture } from './fixture.ts';

/** Returns a case in which a node catches up without any faults. */
function catchUpCase(options: Parameters<SyncFixture['withGap']>[0]): SyncCase['run'] {
  return async (fixture) => {
    const scenario = await fixture.withGap(options);
    await scenario.boot();
    await scenario.checkConverges();
    scenario.checkCaughtUp();
  };
}

/** Cases for every kind of gap in a lagging node's log, with well-behaved peers. */
export const basicCases: readonly SyncCase[] = [
  { id: 'gap', title: "fetches a node's missing entries in one session", run: catchUpCase({}) },
  {
    id: 'gap-of-one',
    title: 'fetches a gap of two small entries',
    run: catchUpCase({ entries: 2, bytes: 1 }),
  },
  {
    id: 'many-small',
    title: 'fetches 3,000 entries of a few bytes',
    run: catchUpCase({ entries: 3000, bytes: 1 }),
  },
  {
    id: 'large-state',
    title: 'fetches 4 MiB',
    run: catchUpCase({ entries: 1024, bytes: 4096, network: { bytesPerMs: 4096 } }),
  },
  {
    id: 'uneven',
    title: 'fetches entries that nearly fill a message, among small ones',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 30, bytes: 10 });
      for (let i = 0; i < 5; i++) {
        await scenario.writer.write(1, 14 * 1024);
        await scenario.writer.write(7, 50);
      }
      await scenario.boot();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
    },
  },
  {
    id: 'huge-entry',
    title: 'fetches an entry of 2 MiB, among small ones',
    async run(fixture) {
      const scenario = await fixture.withGap({
        entries: 20,
        bytes: 100,
        messageBytes: 4 * 1024 * 1024,
        network: { bytesPerMs: 32_768 },
      });
      await scenario.writer.write(1, 2 * 1024 * 1024);
      await scenario.writer.write(20, 100);
      await scenario.boot();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
    },
  },
  {
    id: 'empty-state',
    title: 'lets an uninitialized node into a group that has no commands yet',
    async run(fixture) {
      const scenario = await fixture.cluster();
      const leader = await scenario.cluster.untilLeader();
      const blank = scenario.cluster.ids.find((id) => id !== leader.id) as string;
      scenario.cluster.wipe(blank);
      await scenario.cluster.boot(blank);
      await scenario.checkConverges();
      same(scenario.cluster.totals(blank).failed, 0, 'sessions that failed');
    },
  },
  {
    id: 'empty-gap',
    title: 'does not delay a node that restarts with a complete log',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 20 });
      await scenario.boot();
      await scenario.checkConverges();
      const { joiner, cluster } = scenario;
      cluster.kill(joiner);
      await cluster.boot(joiner);
      await scenario.checkConverges();
      same(cluster.totals(joiner).failed, 0, 'sessions that failed');
    },
  },
  {
    id: 'blank-node',
    title: 'restores everything on a node that lost its disk',
    async run(fixture) {
      const scenario = await fixture.withGap();
      scenario.cluster.wipe(scenario.joiner);
      await scenario.boot();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
    },
  },
  {
    id: 'under-load',
    title: 'catches up while the group keeps committing',
    async run(fixture) {
      const scenario = await fixture.withGap();
      scenario.writer.start(200);
      await scenario.boot();
      const { cluster, joiner } = scenario;
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 60_000);
      scenario.writer.stop();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
    },
  },
  {
    id: 'ceiling',
    title: 'never writes above the ceiling, even if peers have more',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 50, bytes: 10 });
      const { cluster, joiner } = scenario;
      // Delay the leader's messages, so that followers hold more entries than the lagging node knows about.
      const leader = await cluster.untilLeader();
      cluster.sim.network.setDirection(leader.id, joiner, { delay: [100, 100] });
      scenario.writer.start(10, 5);
      await scenario.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 60_000);
      scenario.writer.stop();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
    },
  },
  {
    id: 'one-after-the-other',
    title: 'catches up three times, each time in a session of its own',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 100 });
      for (let round = 1; round <= 3; round++) {
        await scenario.boot();
        await scenario.checkConverges();
        scenario.checkCaughtUp();
        if (round < 3) await scenario.fallBehind(100 * round, 200);
      }
    },
  },
  {
    id: 'sessions-of-one-process',
    title: 'catches up twice in the life of one process',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 100 });
      await scenario.boot();
      await scenario.checkConverges();
      const { cluster, joiner } = scenario;
      const { done } = cluster.totals(joiner);
      cluster.sim.network.partition([[joiner]]);
      await scenario.writer.write(200, 200);
      cluster.sim.network.heal();
      await cluster.until('a second session is done', () => cluster.totals(joiner).done > done, 60_000);
      await scenario.checkConverges();
      scenario.checkCaughtUp();
    },
  },
  {
    id: 'two-at-once',
    title: 'serves two nodes that catch up at once',
    async run(fixture) {
      const scenario = await fixture.withGap({ joiners: 2 });
      await scenario.boot();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
    },
  },
  {
    id: 'deposed-leader',
    title: 'replaces uncommitted entries of a deposed leader (H1)',
    async run(fixture) {
      const scenario = await fixture.cluster();
      const { cluster } = scenario;
      await scenario.writer.write(5, 100);
      const old = await cluster.untilLeader();
      cluster.sim.network.partition([[old.id]]);
      // These commands will never be committed.
      for (let i = 0; i < 20; i++) {
        old.group.submit({ number: 1_000_000 + i, bytes: 50 }, () => {}, { timeoutMs: 500 });
      }
      await cluster.until('it steps down', () => cluster.status(old.id).role !== 'leader');
      scenario.joiners = [old.id];
      await cluster.until('another node becomes leader', () => cluster.leader !== null);
      await scenario.writer.write(300, 200);
      cluster.sim.network.heal();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
      const phantoms = cluster.member(old.id).machine.numbers.filter((number) => number >= 1_000_000);
      same(phantoms, [], 'commands that were never committed');
    },
  },
  {
    id: 'all-restart',
    title: 'continues after the whole group has restarted',
    async run(fixture) {
      const scenario = await fixture.withGap();
      const { cluster } = scenario;
      for (const id of scenario.others()) cluster.kill(id);
      for (const id of cluster.ids) await cluster.boot(id);
      await scenario.checkConverges();
      scenario.checkCaughtUp('peers');
    },
  },
  {
    id: 'several-sources',
    title: 'fetches from several peers in one session',
    requires: ['several'],
    async run(fixture) {
      let sources: readonly string[] = [];
      // In some runs one peer responds so early that a strategy has no use for another.
      for (let seed = 1; seed <= 5 && sources.length < 2; seed++) {
        const scenario = await fixture.withGap({ seed });
        await scenario.boot();
        await scenario.checkConverges();
        scenario.checkCaughtUp();
        sources = scenario.others().filter((id) => scenario.bytesFrom(id) > 2000);
      }
      check(
        sources.length > 1,
        `in each of five runs, everything came from one peer, last from ${sources.join()}`,
      );
    },
  },
  {
    id: 'spares-leader',
    title: 'fetches nothing from the leader while followers can serve',
    requires: ['spares-leader'],
    async run(fixture) {
      const scenario = await fixture.withGap();
      const leader = await scenario.cluster.untilLeader();
      await scenario.boot();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
      const bytes = scenario.bytesFrom(leader.id);
      check(bytes < 2000, `the leader sent ${bytes} bytes, although followers had everything`);
    },
  },
];
