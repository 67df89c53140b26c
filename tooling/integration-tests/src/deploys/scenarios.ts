/**
 * Deployment scenarios that run complete nodes on virtual time. Each scenario throws an error that names the
 * broken rule.
 */
import type { SmaltiError } from '@smalti/core';
import { check } from '../scripted-cluster.ts';
import type { Settings } from '../whole-cluster.ts';
import { Fleet, followersOf, type Replica, type Scenario } from './fleet.ts';
import { closeAll, formatIds, VOTE_SCENARIOS } from './vote-scenarios.ts';

const threeVoters = () => [3, 3] as const;

const withDiscovery = (fleet: Fleet, more: Settings = {}): Settings => ({
  plugins: { discovery: fleet.discovery },
  voters: 3,
  ...more,
});

function captureError(call: Promise<unknown>): Promise<SmaltiError | null> {
  return call.then(() => null).catch((error: SmaltiError) => error);
}

async function addThree(fleet: Fleet, options: Settings): Promise<[Replica, Replica, Replica]> {
  return [await fleet.add(options), await fleet.add(options), await fleet.add(options)];
}

async function initCluster(fleet: Fleet, options: Settings): Promise<void> {
  const replicas = await addThree(fleet, options);
  await replicas[2].group.members.init();
  for (const replica of replicas) await fleet.untilReady(replica);
}

async function checkNoDeadMember(fleet: Fleet): Promise<void> {
  const isClean = await fleet.runUntil(
    () => formatIds(fleet.leaderStatus.members) === formatIds(fleet.running),
    30_000,
  );
  check(isClean, `a dead member is left among ${formatIds(fleet.leaderStatus.members)}`);
}

const ROLLOUT_SCENARIOS = {
  'ephemeral replicas are replaced three times over, and scaled from 3 to 5 to 3': async (fleet) => {
    const options = withDiscovery(fleet, { ephemeral: true });
    await initCluster(fleet, options);
    const { random } = fleet.sim;
    let range: readonly [number, number] = [3, 3];
    const setVoters = (count: number) => (fleet.running[0] as Replica).group.members.setVoters(count);
    await fleet.underLoad(
      () => range,
      async () => {
        for (let step = 0; step < 9; step++) {
          await fleet.untilReady(await fleet.add(options));
          const how = (['leave', 'close', 'kill'] as const)[random.below(3)] ?? 'kill';
          await fleet.stop(fleet.running[0] as Replica, how);
        }
        range = [3, 5];
        await setVoters(5);
        for (const _ of [4, 5]) await fleet.untilReady(await fleet.add(options));
        await fleet.until('five running voters', () =>
          fleet.running.every(({ id }) => fleet.voters.includes(id)),
        );
        await setVoters(3);
        await Promise.all(fleet.running.slice(0, 2).map((each) => fleet.stop(each, 'close')));
      },
    );
    await checkNoDeadMember(fleet);
    check(fleet.voters.length === 3, `the group has ${fleet.voters.length} voters`);
    check(fleet.clusterIds.length === 1, 'there is a second cluster');
  },

  'a rollout that only calls close() hands each vote to the new replica': async (fleet) => {
    await fleet.withPeers();
    await fleet.underLoad(threeVoters, async () => {
      for (const id of fleet.ids) {
        const next = await fleet.addJoiner();
        await fleet.stop(fleet.member(id), 'close');
        await fleet.untilLeader();
        check(fleet.voters.includes(next.id), `${id} closed without handing over its vote`);
      }
    });
    check(fleet.leaderStatus.members.length === 6, 'close() removed a member');
  },

  'close() moves no vote without the autopilot': async (fleet) => {
    await fleet.withPeers({ policy: 'none' });
    await fleet.addJoiner({ policy: 'none' });
    await fleet.stop(followersOf(fleet)[0] as Replica, 'close');
    check(fleet.voters.join() === 'n1,n2,n3', 'a vote moved without a policy');
  },

  'of two voters that leave at once with one reserve, one stays and says why': async (fleet) => {
    await fleet.withPeers();
    await fleet.addJoiner();
    await fleet.underLoad(threeVoters, async () => {
      const two = fleet.sim.random.chance(0.5) ? followersOf(fleet) : [fleet.leader, followersOf(fleet)[0]];
      const calls = (two as Replica[]).map((each) =>
        fleet.stop(each, 'leave').catch((error: SmaltiError) => error),
      );
      const errors = (await Promise.all(calls)).filter((each) => each !== undefined);
      check(
        errors.length === 1 && /no learner can replace/.test(errors[0]?.message ?? ''),
        `the calls ended with ${errors}`,
      );
    });
  },

  'a reserve that is leaving gets no vote': async (fleet) => {
    await fleet.withPeers();
    const reserve = await fleet.addJoiner();
    void reserve.group.members.leave({ drain: () => new Promise(() => {}) });
    await fleet.sleep(500);
    await fleet.stop(followersOf(fleet)[0] as Replica, 'close');
    // The autopilot replaces any unresponsive voter within this time.
    await fleet.sleep(65_000);
    check(!fleet.voters.includes(reserve.id), 'a leaving node was promoted');
  },

  'a voter that stopped cleanly is replaced within seconds once a reserve arrives': async (fleet) => {
    await fleet.withPeers();
    const [stopped] = followersOf(fleet) as [Replica];
    await closeAll(fleet, [stopped]);
    const reserve = await fleet.addJoiner();
    await fleet.sleep(10_000);
    check(fleet.voters.includes(reserve.id) && fleet.voters.length === 3, 'the voter was not replaced');
  },

  'a voter that leaves while another is down stays until the final configuration is committed': async (
    fleet,
  ) => {
    await fleet.withPeers();
    await fleet.addJoiner();
    const [down, leaving] = followersOf(fleet) as [Replica, Replica];
    await fleet.stop(down, 'kill');
    // A node's own leave() also drains its clients, which would give the final configuration time to commit.
    await leaving.group.members.leave();
    await leaving.group.close();
    await fleet.stop(leaving, 'kill');
    await fleet.stop(await fleet.addJoiner(), 'kill');
    await fleet.checkWrites('after leave()');
  },

  'a group of one moves to a new replica, and shrinks back to one from three': async (fleet) => {
    const first = await fleet.add({ bootstrap: true, peers: { n1: 'n1' } });
    await fleet.untilReady(first);
    const second = await fleet.addJoiner();
    await fleet.stop(first, 'leave');
    await fleet.checkWrites('after its only voter has left');
    const others = [await fleet.addJoiner(), await fleet.addJoiner()];
    await fleet.until('three voters', () => fleet.voters.length === 3);
    await second.group.members.setVoters(1);
    await fleet.sleep(10_000);
    check(fleet.voters.length === 3, 'a running voter was demoted');
    for (const other of others) await fleet.stop(other, 'leave');
    await fleet.checkWrites('after scaling down');
    await checkNoDeadMember(fleet);
    check(fleet.leaderStatus.targetVoters === 1, 'the target was lost');
  },

  'a forced leave needs no replacement, and removing oneself resolves without a warning': async (fleet) => {
    await fleet.withPeers();
    const leader = fleet.leader as Replica;
    await leader.group.members.remove(leader.id);
    await fleet.sleep(1_000);
    fleet.kill(leader.id);
    await (fleet.leader as Replica).group.members.leave({ force: true });
    await fleet.sleep(3_000);
    check(fleet.voters.length === 1, `the group has ${fleet.voters.length} voters`);
    check(
      !fleet.warnings.some((text) => /to come back|empty directory/.test(text)),
      `it warned: ${fleet.warnings}`,
    );
  },

  'the autopilot swaps a silent voter before it grows': async (fleet) => {
    await fleet.withPeers();
    const down = followersOf(fleet)[0] as Replica;
    await fleet.stop(down, 'kill');
    await fleet.underLoad(threeVoters, async () => {
      await fleet.addJoiner();
      await fleet.addJoiner();
      await fleet.sleep(10_000);
    });
    check(!fleet.voters.includes(down.id), 'the silent voter was not replaced');
  },

  'a replica that lost its disk is ready only when the next one can be stopped': async (fleet) => {
    await fleet.withPeers();
    for (const id of fleet.ids) {
      fleet.wipe(id);
      const replica = await fleet.boot(id);
      const error = await captureError(replica.group.when.safe({ timeoutMs: 30_000 }));
      check(error === null, `the group is blocked after ${id} was wiped`);
      const { voter, members } = replica.group.status();
      check(
        voter && members.every(({ role }) => role === 'voter'),
        `${id} was ready before its vote was final`,
      );
    }
    await fleet.checkWrites('after the restarts');
  },

  'a reserve is not ready while a voter is unreachable, and stays ready once it has been': async (fleet) => {
    await fleet.withPeers();
    const voter = followersOf(fleet)[0] as Replica;
    fleet.kill(voter.id);
    await fleet.sleep(2_000);
    const reserve = await fleet.addJoiner({ ephemeral: true });
    await fleet.sleep(5_000);
    check(
      reserve.group.status().unsafe?.includes(voter.id) === true,
      'a reserve was ready beside a dead voter',
    );
    await fleet.boot(voter.id);
    await fleet.untilReady(reserve);
    fleet.kill(voter.id);
    await fleet.sleep(5_000);
    check(reserve.group.status().unsafe === null, 'a reserve lost its readiness');
  },

  'a full group evicts its longest-silent learner for a new member': async (fleet) => {
    await fleet.withPeers();
    const down = followersOf(fleet)[0] as Replica;
    fleet.kill(down.id);
    await fleet.sleep(1_000);
    const { members } = (fleet.leader as Replica).group;
    const script = (n: number) => ({
      id: `s${n}`,
      incarnation: n.toString(16).padStart(32, '0'),
      address: '',
    });
    await members.add(script(999));
    await fleet.sleep(1_000);
    const others = Array.from({ length: 252 }, (_, n) => ({ ...script(n), preference: 'normal' }));
    await members.change(others.map((member) => ({ type: 'add', member })) as never);
    await fleet.addJoiner();
    const ids: string[] = fleet.leaderStatus.members.map(({ id }) => id);
    check(ids.includes(down.id), 'a voter was evicted');
    check(ids.length === 256 && !ids.includes('s999'), 'the longest-silent learner is still a member');
  },
} satisfies Record<string, Scenario>;

const UPGRADE_SCENARIOS = {
  'the target number of voters is stored although a member has never reached the leader': async (fleet) => {
    await fleet.withPeers();
    fleet.kill('n3');
    for (const id of ['n1', 'n2']) await fleet.restart(id);
    await (await fleet.untilLeader()).group.members.setVoters(5);
    check(fleet.leaderStatus.targetVoters === 5, 'the target was not stored');
  },

  "a leader's own option does not override the stored target": async (fleet) => {
    await fleet.withPeers({ voters: 3 });
    await fleet.member('n1').group.members.setVoters(5);
    await fleet.member('n1').group.members.transfer();
    await fleet.addJoiner();
    await fleet.sleep(3_000);
    check(fleet.leaderStatus.targetVoters === 5, 'the target was lost');
    check(
      fleet.warnings.some((text) => text.includes("the group's stored target of 5")),
      'no node warned of the mismatch',
    );
  },
} satisfies Record<string, Scenario>;

async function checkInitFails(replica: Replica, why: RegExp): Promise<void> {
  const error = await captureError(replica.group.members.init({ timeoutMs: 8_000 }));
  check(replica.group.status().cluster === null, 'a cluster was bootstrapped that must not be');
  check(why.test(error?.message ?? ''), `init ended with ${error}`);
}

const DISCOVERY_SCENARIOS = {
  'discovered nodes wait for init, and create one cluster if each of them receives it': async (fleet) => {
    await fleet.add(withDiscovery(fleet, { preference: 'observer' }));
    await addThree(fleet, withDiscovery(fleet));
    await fleet.add(withDiscovery(fleet));
    await fleet.sleep(15_000);
    check(fleet.clusterIds.length === 0, 'a cluster was bootstrapped that must not be');
    const ids = await Promise.all(fleet.running.map(({ group }) => group.members.init()));
    check(new Set(ids).size === 1, 'there is a second cluster');
    await checkNoDeadMember(fleet);
    check(fleet.voters.join() === 'n2,n3,n4', `the voters are ${fleet.voters}`);
    check((await fleet.member('n1').group.members.init()) === ids[0], 'init is not idempotent');
  },

  'init needs enough nodes, a working lookup, and an answer from every address': async (fleet) => {
    const first = await fleet.add(withDiscovery(fleet));
    await checkInitFails(first, /1 of the 3 voters/);
    await fleet.add(withDiscovery(fleet));
    await fleet.add(withDiscovery(fleet));
    const stranger = await fleet.add(withDiscovery(fleet, { network: 'another' }));
    await checkInitFails(first, /n4 has not answered, or refuses/);
    await fleet.stop(stranger, 'kill');
    await fleet.sleep(3_000);
    fleet.isDiscoveryDown = true;
    await fleet.sleep(2_000);
    await checkInitFails(first, /the registry is down/);
    fleet.isDiscoveryDown = false;
    await fleet.sleep(10_000);
    check(fleet.clusterIds.length === 0, 'a cluster was bootstrapped that must not be');
  },

  'init ends when the discovered nodes change': async (fleet) => {
    const [first, second] = await addThree(fleet, withDiscovery(fleet));
    await fleet.sleep(3_000);
    // The node that would bootstrap dies before it receives permission to bootstrap.
    fleet.isolate(first.id);
    const call = second.group.members.init({ timeoutMs: 30_000 }).catch((error: SmaltiError) => error);
    await fleet.stop(first, 'kill');
    fleet.heal();
    await fleet.add(withDiscovery(fleet));
    await fleet.sleep(31_000);
    check(fleet.clusterIds.length === 0, 'a cluster was bootstrapped that must not be');
    check(/discovered nodes changed/.test(String(await call)), `init ended with ${await call}`);
  },

  'new nodes create no second cluster while the members are missing from discovery': async (fleet) => {
    await initCluster(fleet, withDiscovery(fleet));
    fleet.publishedAddresses.clear();
    const replicas = await addThree(fleet, withDiscovery(fleet));
    await fleet.sleep(20_000);
    check(fleet.clusterIds.length === 1, 'there is a second cluster');
    fleet.publishedAddresses.add('n2');
    for (const replica of replicas) await fleet.untilReady(replica);
    check(fleet.clusterIds.length === 1, 'there is a second cluster');
  },

  'a node that discovers two clusters joins neither, unless one is pinned': async (fleet) => {
    const alone = (id: string) => fleet.add({ bootstrap: true, peers: { [id]: id } });
    const [, second] = [await alone('n1'), await alone('n2')];
    await fleet.sleep(3_000);
    const cluster = second.group.status().cluster ?? '';
    const [open, pinned] = [
      await fleet.add(withDiscovery(fleet)),
      await fleet.add(withDiscovery(fleet, { cluster })),
    ];
    await fleet.sleep(10_000);
    check(/different clusters/.test(open.group.status().trouble ?? ''), 'a node chose one of two clusters');
    check(pinned.group.status().cluster === cluster, 'the pinned node did not join');
  },

  'autoInit bootstraps without init, but never with a pinned cluster': async (fleet) => {
    const pinned = await addThree(fleet, withDiscovery(fleet, { autoInit: true, cluster: 'c1'.repeat(16) }));
    await checkInitFails(pinned[0], /may only join cluster/);
    await fleet.sleep(10_000);
    check(fleet.clusterIds.length === 0, 'a cluster was bootstrapped that must not be');
    for (const replica of pinned) await fleet.stop(replica, 'kill');
    for (const replica of await addThree(fleet, withDiscovery(fleet, { autoInit: true })))
      await fleet.untilReady(replica);
    check(Number(fleet.clusterIds.length) === 1, 'there is a second cluster');
  },
} satisfies Record<string, Scenario>;

/** Runs each of these nodes as a cluster of one, and stops it. */
async function runAlone(fleet: Fleet, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await fleet.untilReady(await fleet.boot(id, { bootstrap: true, peers: { [id]: id } }));
    fleet.kill(id);
  }
}

const countLeaders = (fleet: Fleet): number =>
  fleet.running.filter(({ group }) => group.status().role === 'leader').length;

const FOREIGN_CLUSTER_SCENARIOS = {
  'nodes that each ran alone never lead together once they are given peers': async (fleet) => {
    await runAlone(fleet, fleet.ids);
    for (const id of fleet.ids) {
      await fleet.boot(id);
      await fleet.sleep(fleet.sim.random.chance(0.5) ? 0 : fleet.sim.random.between(0, 8_000));
    }
    check(!(await fleet.runUntil(() => countLeaders(fleet) > 1, 15_000)), 'two clusters lead at once');
    const refused = [...fleet.members.values()].filter(({ faults }) =>
      /^WRONG_CLUSTER.*join/.test(faults.join()),
    );
    check(refused.length >= 2, 'a node started beside a peer of another cluster');
  },

  'a sole voter is suspended while a configured peer is foreign, but not by a stranger that dials in': async (
    fleet,
  ) => {
    await runAlone(fleet, ['n1', 'n2', 'n3']);
    const { group } = await fleet.boot('n1', { peers: { n1: 'n1', n2: 'n2' } });
    await group.when.online();
    await fleet.boot('n3', { peers: {}, join: ['n1'] });
    const isSuspended = (): boolean => group.status().role !== 'leader';
    check(!(await fleet.runUntil(isSuspended, 10_000)), 'a stranger suspended the cluster');
    await fleet.boot('n2', { peers: {} });
    await fleet.until('n1 is suspended', isSuspended);
    await fleet.sleep(10_000);
    check(isSuspended() && /another cluster/.test(group.status().trouble ?? ''), 'two clusters lead at once');
    fleet.kill('n2');
    await group.when.online({ timeoutMs: 20_000 });
  },

  'nodes that list a group of one as their peer are advised to join it': async (fleet) => {
    await runAlone(fleet, ['n1']);
    for (const id of fleet.ids) await fleet.boot(id);
    await fleet.sleep(10_000);
    check(
      fleet.warnings.some((text) => /^n2: .*start it with join/.test(text)),
      `the warnings are ${fleet.warnings}`,
    );
    await fleet.checkWrites('beside uninitialized peers');
  },
} satisfies Record<string, Scenario>;

export const SCENARIOS = {
  ...ROLLOUT_SCENARIOS,
  ...VOTE_SCENARIOS,
  ...UPGRADE_SCENARIOS,
  ...DISCOVERY_SCENARIOS,
  ...FOREIGN_CLUSTER_SCENARIOS,
};
export type ScenarioName = keyof typeof SCENARIOS;

export function run(name: ScenarioName, seed: number): Promise<void> {
  return new Fleet(seed).run(SCENARIOS[name]);
}
