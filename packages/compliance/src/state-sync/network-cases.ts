import { check, same } from '../suite/expect.ts';
import type { SyncCase } from './case-list.ts';
import type { Scenario, SyncFixture } from './fixture.ts';
import type { Rule } from './tampering.ts';

/** Returns a case in which a node catches up while `rule` tampers with messages. */
function tamperedCase(rule: (scenario: Scenario) => Rule): SyncCase['run'] {
  return async (fixture) => {
    const scenario = await fixture.withGap();
    scenario.cluster.tampering.add(rule(scenario));
    await scenario.boot();
    const { cluster, joiner } = scenario;
    await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
    await scenario.recover();
    scenario.checkCaughtUp('messages');
    check(cluster.tampering.tamperedCount > 0, 'no message was sent');
  };
}

/** Returns a case that drops `share` of the requests, the replies, or both. */
function lossCase(share: number, direction: 'questions' | 'answers' | 'both'): SyncCase['run'] {
  return tamperedCase(({ cluster, joiner }) => ({ from, to, bytes }) => {
    const is = direction !== 'answers' && from === joiner;
    const other = direction !== 'questions' && to === joiner;
    if (!is && !other) return null;
    return cluster.sim.random.chance(share) ? [] : [{ bytes }];
  });
}

/** Cuts network links while a node catches up. */
async function runWithCutLinks(
  fixture: SyncFixture,
  cut: (scenario: Scenario, provider: string) => void,
): Promise<void> {
  const scenario = await fixture.withGap();
  await scenario.untilFetched(0.3);
  cut(scenario, scenario.provider());
  const { cluster, joiner } = scenario;
  if (fixture.has('tolerant')) {
    await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 20_000);
  }
  await scenario.recover();
  scenario.checkCaughtUp('peers');
}

/** Runs a catch-up under load over slow links, and checks that heartbeats still get through. */
async function runOverSlowLinks(fixture: SyncFixture, bytesPerMs: number): Promise<void> {
  const scenario = await fixture.withGap({ entries: 300, bytes: 500 });
  const { cluster, joiner } = scenario;
  const leader = await cluster.untilLeader();
  const { term } = cluster.status(leader.id);
  cluster.sim.network.set({ bytesPerMs });
  scenario.writer.start(20);
  await scenario.boot();
  await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
  scenario.writer.stop();
  await scenario.checkConverges();
  scenario.checkCaughtUp();
  same(cluster.status(leader.id).term, term, 'the term');
}

/** Cases for network faults. */
export const networkCases: readonly SyncCase[] = [
  {
    id: 'questions-lost',
    title: 'retries when half of the requests are lost',
    run: lossCase(0.5, 'questions'),
  },
  { id: 'answers-lost', title: 'retries when half of the responses are lost', run: lossCase(0.5, 'answers') },
  { id: 'both-lost', title: 'a third of all messages are lost', run: lossCase(0.33, 'both') },
  {
    id: 'first-lost',
    title: 'retries when the first three messages to and from each peer are lost',
    run: tamperedCase(({ joiner }) => {
      const passed = new Map<string, number>();
      return ({ from, to, bytes }) => {
        if (from !== joiner && to !== joiner) return null;
        const direction = `${from} ${to}`;
        passed.set(direction, (passed.get(direction) ?? 0) + 1);
        return (passed.get(direction) ?? 0) <= 3 ? [] : [{ bytes }];
      };
    }),
  },
  {
    id: 'twice',
    title: 'every message is duplicated',
    run: tamperedCase(() => ({ bytes }) => [{ bytes }, { bytes }]),
  },
  {
    id: 'late-again',
    title: 'every response is duplicated 700 ms later',
    run: tamperedCase(
      ({ joiner }) =>
        ({ to, bytes }) =>
          to === joiner ? [{ bytes }, { bytes, delayMs: 700 }] : null,
    ),
  },
  {
    id: 'late',
    title: 'every message is delayed by up to 100 ms, and responses are reordered across peers',
    run: tamperedCase(({ cluster }) => ({ bytes }) => [
      { bytes, delayMs: cluster.sim.random.between(0, 100) },
    ]),
  },
  {
    id: 'breaking',
    title: 'connections break continually',
    async run(fixture) {
      const scenario = await fixture.withGap();
      const { cluster, joiner } = scenario;
      await scenario.boot();
      const breaking = (): void => {
        if (cluster.totals(joiner).done > 0) return;
        cluster.sim.network.reset(joiner, cluster.sim.random.pick(scenario.others()));
        cluster.sim.schedule(150, 'break', breaking);
      };
      breaking();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scenario.recover();
      scenario.checkCaughtUp('peers');
    },
  },
  {
    id: 'deaf',
    title: 'messages from the provider are lost, but not those to it',
    run: (fixture) =>
      runWithCutLinks(fixture, ({ cluster, joiner }, provider) =>
        cluster.sim.network.cutOneWay(provider, joiner),
      ),
  },
  {
    id: 'mute',
    title: 'messages to the provider are lost, but not those from it',
    run: (fixture) =>
      runWithCutLinks(fixture, ({ cluster, joiner }, provider) =>
        cluster.sim.network.cutOneWay(joiner, provider),
      ),
  },
  {
    id: 'only-the-leader',
    title: 'only the leader is reachable',
    run: (fixture) =>
      runWithCutLinks(fixture, (scenario) => {
        const { cluster, joiner } = scenario;
        const leader = cluster.leader?.id;
        for (const id of scenario.others()) if (id !== leader) cluster.sim.network.cut(joiner, id);
      }),
  },
  {
    id: 'not-the-leader',
    title: 'all peers except the leader are reachable',
    run: (fixture) =>
      runWithCutLinks(fixture, ({ cluster, joiner }) =>
        cluster.sim.network.cut(joiner, cluster.leader?.id ?? ''),
      ),
  },
  {
    id: 'nobody-for-a-while',
    title: 'no peer is reachable for five seconds',
    async run(fixture) {
      const scenario = await fixture.withGap();
      await scenario.untilFetched(0.3);
      const { cluster, joiner } = scenario;
      cluster.sim.network.partition([[joiner]]);
      await cluster.sim.runFor(5000);
      cluster.sim.network.heal();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scenario.recover();
      // A session may fail while no peer is reachable.
      scenario.checkCaughtUp('the node');
    },
  },
  {
    id: 'leaders-come-and-go',
    title: 'the leader changes every second, and fetched entries are kept (H24)',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 800 });
      const { cluster, joiner } = scenario;
      cluster.sim.network.set({ bytesPerMs: 100 });
      await scenario.untilFetched(0.02);
      const terms = new Set<number>();
      for (let i = 0; i < 12 && cluster.totals(joiner).done === 0; i++) {
        const leader = await cluster.untilLeader();
        terms.add(cluster.status(leader.id).term);
        cluster.sim.network.partition([[leader.id]]);
        await cluster.sim.runFor(700);
        cluster.sim.network.heal();
        await cluster.sim.runFor(300);
      }
      check(terms.size >= 3, `the leader changed ${terms.size} times`);
      await scenario.recover();
      scenario.checkCaughtUp('peers');
      const { entries } = cluster.totals(joiner);
      check(entries <= 900, `${entries} entries were appended, and 800 were missing`);
    },
  },
  {
    id: 'slow-line',
    title: 'a slow link under load does not depose the leader',
    // At this bandwidth, a reply takes half an election timeout.
    run: (fixture) => runOverSlowLinks(fixture, 128),
  },
  {
    id: 'very-slow-line',
    title:
      'a link on which a response takes several election timeouts suffices, and does not depose the leader',
    requires: ['slow-lines'],
    run: (fixture) => runOverSlowLinks(fixture, 12),
  },
];
