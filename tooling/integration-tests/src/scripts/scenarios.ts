/**
 * Scripting scenarios that run complete nodes on virtual time. Each scenario throws an error that names the
 * broken rule.
 */
import { check } from '../scripted-cluster.ts';
import { WholeCluster } from '../whole-cluster.ts';
import {
  type Cluster,
  checkedMachine,
  createEngine,
  createPausableEngine,
  Load,
  MAX_COMMAND_BYTES,
  outcomeOf,
  runBehindTick,
  type Scenario,
  SHA,
  script,
  sendBursts,
  textAt,
} from './script-load.ts';
import { SLOW_SCENARIOS } from './slow-scenarios.ts';

/** The number of scripts from `EVAL` that the cache keeps. */
const MAX_EVICTABLE_SCRIPTS = 500;

/** Returns a follower that lets the others win the elections. */
async function reluctantMember(cluster: Cluster) {
  const [{ id }] = await cluster.followers();
  cluster.kill(id);
  const member = await cluster.boot(id, { preference: 'reluctant' });
  await cluster.converge();
  return member;
}

const THREE_NODE_SCENARIOS = {
  'scripts, transactions, plain writes and resent scripts form one history, and none starves': async (
    cluster,
  ) => {
    const load = new Load(cluster);
    for (let round = 0; round < 4; round++) {
      await sendBursts(cluster, load, 15);
      await load.sendDuplicate();
    }
    await load.verify();
    check(load.timeouts === 0, `${load.timeouts} commands timed out`);
  },

  'each script is applied at most once while leaders are killed, isolated and replaced': async (cluster) => {
    const load = new Load(cluster);
    for (const fault of ['kill', 'isolate', 'transfer', 'kill', 'transfer']) {
      await sendBursts(cluster, load, 8);
      const { id, group } = await cluster.untilLeader();
      if (fault === 'kill') cluster.kill(id);
      else if (fault === 'isolate') cluster.isolate(id);
      else void group.members.transfer().catch(() => {});
      await sendBursts(cluster, load, 4);
      await cluster.sleep(fault === 'transfer' ? 50 : 3_000);
      cluster.heal();
      if (fault === 'kill') await cluster.boot(id);
    }
    await load.verify();
  },

  'a script runs behind a tick that is not applied yet': (cluster) => runBehindTick(cluster, 'returns'),

  'a script runs behind a change of calendar time that is not applied yet': async (cluster) => {
    const { group, machine } = await cluster.untilLeader();
    await cluster.converge();
    const { last } = group.status().log;
    cluster.sim.network.set({ delay: [50, 50] });
    for (const { wall } of cluster.sim.nodes) wall.offset -= 60_000;
    await cluster.until('the tick is in the log', () => group.status().log.last > last);
    await group.execute(script('behind', 'returns'));
    await cluster.converge();
    check(machine.leadMs > 0, 'calendar time did not follow the clocks');
  },

  'a burst of slow scripts is spread over several rounds': async (cluster) => {
    const { group } = cluster.sim.random.pick(cluster.running);
    const calls = Array.from({ length: 20 }, (_, at) => group.execute(script(`slow ${at}`, 'is slow')));
    await Promise.all(calls);
    await cluster.converge();
    check(textAt(cluster.member('n1').machine, 'counter') === '20', 'a slow script was not run');
  },

  'the script cache is bounded, and a loaded script outlives evictions and its leader': async (cluster) => {
    const leader = await cluster.untilLeader();
    const calls = Array.from({ length: MAX_EVICTABLE_SCRIPTS + 10 }, (_, at) =>
      leader.group.execute({ ...script('evaluated', 'returns'), sha: `sha ${at}`, source: `source ${at}` }),
    );
    await Promise.all(calls);
    cluster.kill(leader.id);
    const { group, machine } = await cluster.untilLeader();
    await group.execute(script('loaded', 'returns'));
    check(textAt(machine, 'loaded') === '1', 'the loaded script was evicted');
    const { count } = machine.scriptCache;
    check(count === MAX_EVICTABLE_SCRIPTS + 1, `the cache holds ${count} scripts`);
  },
} satisfies Record<string, Scenario>;

const FIVE_NODE_SCENARIOS = {
  'a script that two leaders were lost to is not sent to a third': async (cluster) => {
    const { group, id } = await reluctantMember(cluster);
    const sent = group.execute(script('suspect', 'isolates its leader'), { timeoutMs: 30_000 });
    const outcome = await outcomeOf(sent);
    await cluster.sleep(10_000);
    const { length } = cluster.ids.filter((other) => cluster.sim.network.isCut(id, other));
    check(length <= 2, `the script brought down ${length} leaders`);
    check(outcome === 'not-applied', `the outcome is ${outcome}`);
  },

  'a script that was logged gets its reply, although two leaders were lost': async (cluster) => {
    const { group, id } = await reluctantMember(cluster);
    const sent = outcomeOf(group.execute(script('innocent', 'returns'), { timeoutMs: 30_000 }));
    // Each leader receives the script, but neither the leader's confirmation nor its entries reach the
    // sender.
    for (let lost = 0, previous = ''; lost < 2; lost++) {
      const leader = (): string => group.status().leader ?? previous;
      if (lost > 0) await cluster.until('the sender knows the next leader', () => leader() !== previous);
      previous = leader();
      cluster.sim.network.cutOneWay(previous, id);
      await cluster.sleep(100);
      cluster.kill(previous);
    }
    const outcome = await sent;
    check(outcome === 'applied', `the outcome is ${outcome}`);
    check(textAt(cluster.member(id).machine, 'innocent') === '1', 'the script did not run exactly once');
  },
} satisfies Record<string, Scenario>;

export const SCENARIOS = { ...THREE_NODE_SCENARIOS, ...FIVE_NODE_SCENARIOS, ...SLOW_SCENARIOS };
export type ScenarioName = keyof typeof SCENARIOS;

/** Starts the nodes, loads the script once, and runs the scenario. */
export function run(name: ScenarioName, seed: number): Promise<void> {
  const forkDigests = new Map<string, string>();
  const slowRuns: string[] = [];
  const isSlow = name in SLOW_SCENARIOS;
  const cluster: Cluster = new WholeCluster({
    seed,
    size: name in FIVE_NODE_SCENARIOS ? 5 : 3,
    machine: () => checkedMachine(forkDigests, cluster.problems),
    settings: {
      limits: {
        maxCommandBytes: MAX_COMMAND_BYTES,
        maxAppendBytes: MAX_COMMAND_BYTES,
        maxInflightBytes: MAX_COMMAND_BYTES,
      },
      ...(isSlow && { checkpoints: { everyEntries: 100 } }),
    },
    scripts: (id) => (isSlow ? createPausableEngine(cluster, id, slowRuns) : createEngine(cluster, id)),
  });
  return cluster.run(async () => {
    await cluster.ready();
    await cluster.member('n1').group.execute({ ...script('', 'returns'), mode: 'load', source: SHA });
    await SCENARIOS[name](cluster, slowRuns);
  });
}
