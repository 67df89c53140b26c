import { check } from '../suite/expect.ts';
import type { SyncCase } from './case-list.ts';
import type { Scenario, SyncFixture } from './fixture.ts';

/** A fault that is injected once the lagging node has fetched a given fraction of its missing entries. */
interface Fault {
  readonly id: string;
  readonly title: string;
  /**
   * Whether the fault hits the peers or the lagging node itself. In the second case the node's sync session
   * ends.
   */
  readonly target: 'peers' | 'the node';
  readonly inject: (scenario: Scenario, provider: string) => Promise<void> | void;
}

const FAULTS: readonly Fault[] = [
  {
    id: 'provider-killed',
    title: 'the provider is killed, and comes back',
    target: 'peers',
    async inject({ cluster }, provider) {
      cluster.kill(provider);
      await cluster.sim.runFor(1000);
      await cluster.boot(provider);
    },
  },
  {
    id: 'provider-gone',
    title: 'the provider is killed, and stays down',
    target: 'peers',
    inject: ({ cluster }, provider) => cluster.kill(provider),
  },
  {
    id: 'provider-paused',
    title: 'the provider is paused, and resumes late',
    target: 'peers',
    async inject({ cluster }, provider) {
      const { sim } = cluster.member(provider);
      sim.pause();
      await cluster.sim.runFor(3000);
      sim.resume();
    },
  },
  {
    id: 'provider-wiped',
    title: 'the provider loses its disk',
    target: 'peers',
    async inject({ cluster }, provider) {
      cluster.wipe(provider);
      await cluster.boot(provider);
    },
  },
  {
    id: 'provider-pruned',
    title: 'the provider prunes its log during the session',
    target: 'peers',
    inject: ({ cluster }, provider) => cluster.prune(provider),
  },
  {
    id: 'provider-silent',
    title: 'the provider stays connected, but stops responding',
    target: 'peers',
    inject: ({ cluster, joiner }, provider) => {
      cluster.tampering.add(({ from, to }) => (from === provider && to === joiner ? [] : null));
    },
  },
  {
    id: 'leader-killed',
    title: 'the leader is killed, and comes back (H24)',
    target: 'peers',
    async inject({ cluster }) {
      const { id } = await cluster.untilLeader();
      cluster.kill(id);
      await cluster.sim.runFor(1500);
      await cluster.boot(id);
    },
  },
  {
    id: 'node-killed',
    title: 'the node itself is killed, and comes back',
    target: 'the node',
    async inject({ cluster, joiner }) {
      cluster.kill(joiner);
      await cluster.sim.runFor(300);
      await cluster.boot(joiner);
    },
  },
  {
    id: 'node-paused',
    title: 'the node itself is paused, and resumes',
    target: 'peers',
    async inject({ cluster, joiner }) {
      const { sim } = cluster.member(joiner);
      sim.pause();
      await cluster.sim.runFor(3000);
      sim.resume();
    },
  },
  {
    id: 'node-wiped',
    title: 'the node itself loses its disk',
    target: 'the node',
    async inject({ cluster, joiner }) {
      cluster.wipe(joiner);
      await cluster.boot(joiner);
    },
  },
];

/**
 * Checks that fetched entries survive a restart, so that only the entries still missing are fetched
 * afterwards.
 */
async function checkProgressKept(fixture: SyncFixture, share: number): Promise<void> {
  const scenario = await fixture.withGap();
  const { cluster, joiner, entries } = scenario;
  await scenario.untilFetched(share);
  const before = cluster.totals(joiner).entries;
  cluster.kill(joiner);
  await cluster.boot(joiner);
  await scenario.checkConverges();
  scenario.checkCaughtUp('the node');
  const again = cluster.totals(joiner).entries;
  check(
    again <= entries - before + 10,
    `${again} entries were received, but only ${entries - before} were missing`,
  );
}

/** Cases that inject each fault near the start, in the middle and near the end of a session. */
export const interruptionCases: readonly SyncCase[] = [0.1, 0.5, 0.9].flatMap((share) => [
  ...FAULTS.map(({ id, title, target, inject }): SyncCase => {
    const percent = Math.round(share * 100);
    return {
      id: `${id}-${percent}`,
      title: `at ${percent} %, under load: ${title}`,
      async run(fixture) {
        const scenario = await fixture.withGap();
        await scenario.untilFetched(share);
        scenario.writer.start(50);
        await inject(scenario, scenario.provider());
        await scenario.cluster.sim.runFor(2000);
        scenario.writer.stop();
        const { joiner, cluster } = scenario;
        if (target === 'peers' && fixture.has('tolerant')) {
          // The session must not wait for the failed peer.
          await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 20_000);
        }
        await scenario.recover();
        scenario.checkCaughtUp(target);
      },
    };
  }),
  {
    id: `keeps-${Math.round(share * 100)}`,
    title: `fetches only what is missing when its node was killed at ${Math.round(share * 100)} %`,
    run: (fixture: SyncFixture) => checkProgressKept(fixture, share),
  },
]);
