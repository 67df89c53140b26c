import { blame, check } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { SyncCase } from './case-list.ts';
import type { GapOptions, Scenario, SyncFixture } from './fixture.ts';

/** Creates a scenario in which the lagging node is missing entries that every peer has pruned. */
async function prunedScenario(fixture: SyncFixture, gap: GapOptions = {}): Promise<Scenario> {
  if (!fixture.has('checkpoints') && fixture.factory.create('n1').installs !== true)
    skip('the strategy does not have installs: true');
  const scenario = await fixture.withGap({ checkpoints: true, entries: 300, bytes: 400, ...gap });
  const { cluster } = scenario;
  const last = cluster.member(scenario.joiner).logs[0]?.last.index ?? 0;
  await cluster.until("logs are pruned beyond the node's last entry", () =>
    scenario.others().every((id) => (cluster.member(id).logs[0]?.base.index ?? 0) > last),
  );
  return scenario;
}

function checkInstalled({ cluster, joiner }: Scenario): void {
  const base = cluster.member(joiner).logs[0]?.base.index ?? 0;
  check(base > 0, `${joiner} installed no checkpoint: its log starts at ${base + 1}\n${cluster.describe()}`);
}

/** Cases in which the log has been pruned, so that the lagging node must install a checkpoint. */
export const checkpointCases: readonly SyncCase[] = [
  {
    id: 'pruned',
    title: 'installs a checkpoint when the log was pruned, and continues with the later entries',
    async run(fixture) {
      const scenario = await prunedScenario(fixture);
      await scenario.boot();
      await scenario.checkConverges();
      checkInstalled(scenario);
      const { done } = scenario.cluster.totals(scenario.joiner);
      check(done > 0, `no session finished\n${scenario.cluster.describe()}`);
    },
  },
  {
    id: 'pruned-wiped',
    title: 'installs a checkpoint on a node that has lost its disk',
    async run(fixture) {
      const scenario = await prunedScenario(fixture);
      scenario.cluster.wipe(scenario.joiner);
      await scenario.boot();
      await scenario.checkConverges();
      checkInstalled(scenario);
    },
  },
  {
    id: 'pruned-killed',
    title: 'catches up although the node is killed repeatedly, at any point',
    async run(fixture) {
      const scenario = await prunedScenario(fixture);
      const { cluster, joiner } = scenario;
      for (const ms of [40, 80, 120, 160, 240, 320, 480]) {
        await cluster.boot(joiner);
        await cluster.sim.runFor(ms);
        cluster.kill(joiner);
      }
      await scenario.boot();
      await scenario.checkConverges();
      checkInstalled(scenario);
    },
  },
  {
    id: 'pruned-providers',
    title: 'catches up although its providers and the leader are killed one after the other',
    async run(fixture) {
      const scenario = await prunedScenario(fixture);
      const { cluster } = scenario;
      await scenario.boot();
      for (let i = 0; i < 3; i++) {
        await cluster.sim.runFor(150);
        const who = i === 1 ? (await cluster.untilLeader()).id : scenario.provider();
        cluster.kill(who);
        await cluster.sim.runFor(400);
        await cluster.boot(who);
      }
      await scenario.checkConverges();
      checkInstalled(scenario);
    },
  },
  {
    id: 'pruned-large',
    title: 'installs a checkpoint of 3 MB, which has more than 1,000 chunks and fills hundreds of messages',
    async run(fixture) {
      const scenario = await prunedScenario(fixture, { size: 3, entries: 300, bytes: 10_000 });
      await scenario.boot();
      await blame(
        'the strategy cannot install a large checkpoint: split requests and replies so that each fits into maxMessageBytes, and go on until no chunk is missing',
        () => scenario.checkConverges(),
      );
      checkInstalled(scenario);
    },
  },
];
