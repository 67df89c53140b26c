/** Deployment scenarios that check who holds the votes while durable and ephemeral members come and go. */
import type { SmaltiError } from '@smalti/core';
import { check } from '../scripted-cluster.ts';
import type { Settings } from '../whole-cluster.ts';
import { type Fleet, followersOf, GRACE_MS, type Replica, type Scenario } from './fleet.ts';

const DURABLE = { voters: 3 } as const;
const EPHEMERAL = { voters: 3, ephemeral: true } as const;

async function addJoiners(fleet: Fleet, count: number, options: Settings): Promise<Replica[]> {
  const replicas: Replica[] = [];
  while (replicas.length < count) replicas.push(await fleet.addJoiner(options));
  return replicas;
}

/** Starts the durable voters n1 to n3, and the ephemeral learners n4 and n5. */
async function startMixedFleet(fleet: Fleet): Promise<Replica[]> {
  await fleet.withPeers(DURABLE);
  const learners = await addJoiners(fleet, 2, EPHEMERAL);
  await fleet.sleep(3_000);
  return learners;
}

export async function closeAll(fleet: Fleet, replicas: readonly Replica[]): Promise<void> {
  await fleet.withTimeout(GRACE_MS, 'all have closed', Promise.all(replicas.map(({ node }) => node.close())));
  // A killed process loses the messages in flight, which include its notice of a clean stop.
  await fleet.sleep(100);
  for (const replica of replicas) await fleet.stop(replica, 'kill');
}

async function untilVoters(fleet: Fleet, ids: string): Promise<void> {
  await fleet.until(`the voters are ${ids}`, () => fleet.leader !== null && fleet.voters.join() === ids);
  await fleet.sleep(1_000);
}

async function checkVotersStay(fleet: Fleet, ids: string, forMs: number): Promise<void> {
  const hasChanged = await fleet.runUntil(() => fleet.voters.join() !== ids, forMs);
  check(!hasChanged, `the voters changed from ${ids} to ${fleet.voters}`);
}

export function formatIds(replicas: readonly { readonly id: string }[]): string {
  return replicas
    .map(({ id }) => id)
    .sort()
    .join();
}

/** Resets the connections of the replicas, and refuses new ones for a while. */
function cutOff(fleet: Fleet, replicas: readonly Replica[], forMs: number): void {
  const { network } = fleet.sim;
  network.partition(replicas.map(({ id }) => [id]));
  for (const { id } of replicas)
    for (const other of fleet.running) if (other.id !== id) network.reset(id, other.id);
  fleet.sim.schedule(forMs, 'the network recovers', () => fleet.heal());
}

/** Writes 3,000 commands, which take seconds to cross a slow link. */
async function writeBacklog({ group }: Replica): Promise<void> {
  for (let batch = 0; batch < 6; batch++)
    await Promise.all(Array.from({ length: 500 }, (_, at) => group.execute(500 * batch + at)));
}

/** Closes a durable voter and then an ephemeral one, which only the delayed learner can replace. */
async function closeBesideClosedVoter(
  fleet: Fleet,
  delay: (learner: Replica) => Promise<void>,
): Promise<void> {
  const limits = { maxAppendBytes: 32_768 };
  await fleet.withPeers({ ...DURABLE, limits });
  const [durable, leaving] = followersOf(fleet) as [Replica, Replica];
  const ephemeral = await fleet.addJoiner({ ...EPHEMERAL, limits });
  await fleet.stop(leaving, 'leave');
  await delay(await fleet.addJoiner(EPHEMERAL));
  await closeAll(fleet, [durable]);
  await closeAll(fleet, [ephemeral]);
  await fleet.checkWrites('after two voters have closed');
}

function warningsLike(fleet: Fleet, pattern: RegExp): string[] {
  return fleet.warnings.filter((text) => pattern.test(text));
}

const PRIORITY_SCENARIOS = {
  'durable voters keep their votes through restarts beside ephemeral learners': async (fleet) => {
    const learners = await startMixedFleet(fleet);
    for (const [id, how] of [
      ['n1', 'close'],
      ['n2', 'kill'],
      ['n3', 'close'],
    ] as const) {
      if (how === 'close') await closeAll(fleet, [fleet.member(id)]);
      else fleet.kill(id);
      await checkVotersStay(fleet, 'n1,n2,n3', 6_000);
      await fleet.boot(id, DURABLE);
      await checkVotersStay(fleet, 'n1,n2,n3', 2_000);
    }
    for (const learner of learners) await fleet.stop(learner, 'kill');
    await fleet.checkWrites('without the ephemeral members');
  },

  'a closed durable voter keeps its vote under the next leader too, and holds up no ephemeral replica':
    async (fleet) => {
      await startMixedFleet(fleet);
      await closeAll(fleet, followersOf(fleet).slice(0, 1));
      await (fleet.leader as Replica).group.members.transfer();
      await fleet.untilReady(await fleet.addJoiner(EPHEMERAL));
      await checkVotersStay(fleet, 'n1,n2,n3', 75_000);
      check(
        warningsLike(fleet, /keeps its vote.*smalti remove/).length === 1,
        `the warnings are ${fleet.warnings}`,
      );
    },

  'of two durable voters that close at once, only the one with a durable replacement hands over': async (
    fleet,
  ) => {
    await startMixedFleet(fleet);
    const durable = await fleet.addJoiner(DURABLE);
    await closeAll(fleet, followersOf(fleet));
    const { voters } = fleet;
    check(voters.includes(durable.id), 'the durable learner got no vote');
    check(voters.length === 3 && !/n4|n5/.test(voters.join()), `the voters are ${voters}`);
  },

  'a durable voter that leaves for good may hand its vote to an ephemeral learner': async (fleet) => {
    await startMixedFleet(fleet);
    const leader = fleet.leader as Replica;
    await leader.group.members.leave({ drain: async () => {} });
    fleet.kill(leader.id);
    await fleet.untilLeader();
    check(fleet.voters.length === 3 && !fleet.voters.includes(leader.id), `the voters are ${fleet.voters}`);
  },

  'a durable member gets its vote back after a long outage': async (fleet) => {
    await startMixedFleet(fleet);
    await fleet.stop(fleet.member('n3'), 'kill');
    await fleet.sleep(65_000);
    check(fleet.voters.join() === 'n1,n2,n4', `the voters are ${fleet.voters}`);
    await fleet.boot('n3', DURABLE);
    await untilVoters(fleet, 'n1,n2,n3');
  },

  'durable learners take all votes from ephemeral initial members, under load': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    await fleet.underLoad(
      () => [3, 3],
      async () => {
        await addJoiners(fleet, 3, DURABLE);
        await untilVoters(fleet, 'n4,n5,n6');
      },
    );
  },

  'a durable learner takes the only vote of a group with a target of one': async (fleet) => {
    await fleet.untilReady(
      await fleet.add({ bootstrap: true, peers: { n1: 'n1' }, voters: 1, ephemeral: true }),
    );
    await fleet.addJoiner();
    await untilVoters(fleet, 'n2');
    await fleet.checkWrites('after the vote has moved');
  },

  'the votes follow a member that restarts with another value of ephemeral': async (fleet) => {
    await fleet.withPeers(DURABLE);
    await fleet.addJoiner(DURABLE);
    fleet.kill('n3');
    await fleet.boot('n3', EPHEMERAL);
    await untilVoters(fleet, 'n1,n2,n4');
    fleet.kill('n3');
    await fleet.boot('n3', DURABLE);
    fleet.kill('n4');
    await fleet.boot('n4', { ...EPHEMERAL, peers: {}, join: ['n1'] });
    await untilVoters(fleet, 'n1,n2,n3');
  },

  'a durable member that an operator has demoted stays a learner': async (fleet) => {
    await startMixedFleet(fleet);
    const leader = fleet.leader as Replica;
    await leader.group.members.demote(leader.id);
    const others = fleet.ids.filter((id) => id !== leader.id);
    await untilVoters(fleet, `${others},n4`);
    await checkVotersStay(fleet, `${others},n4`, 6_000);
  },
} satisfies Record<string, Scenario>;

const DEPARTURE_SCENARIOS = {
  'in a mass scale-down on a slow network, the voters go first and the learners in batches': async (
    fleet,
  ) => {
    await fleet.withPeers(EPHEMERAL);
    const staying = (await addJoiners(fleet, 11, EPHEMERAL)).slice(-3);
    // At this latency, the changes take longer than a closing node waits without progress.
    fleet.sim.network.set({ delay: [150, 250] });
    const changes: string[] = [];
    for (const { node } of fleet.running)
      node.recordOrder = ({ order, detail }) => {
        if (order === 'members') changes.push(detail);
      };
    const start = fleet.sim.now;
    await closeAll(
      fleet,
      fleet.running.filter((replica) => !staying.includes(replica)),
    );
    check(fleet.sim.now - start > 4_000, 'the departures were too fast to need a longer wait');
    await untilVoters(fleet, formatIds(staying));
    check(
      formatIds(fleet.leaderStatus.members) === formatIds(staying),
      `the members are ${formatIds(fleet.leaderStatus.members)}`,
    );
    check(changes.length <= 7, `the departures took these changes: ${changes.join('; ')}`);
    check(warningsLike(fleet, /closes without|shrink/).length === 0, `the warnings are ${fleet.warnings}`);
    await fleet.checkWrites('after the scale-down');
  },

  'a new replica is not ready beside a voter that was killed a moment ago': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    const [killed] = followersOf(fleet) as [Replica];
    fleet.kill(killed.id);
    await fleet.untilReady(await fleet.add({ ...EPHEMERAL, join: fleet.running.map(({ id }) => id) }));
    check(!fleet.voters.includes(killed.id), 'a reserve was ready beside a dead voter');
  },

  'an ephemeral voter that closes during an election waits for the next leader': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    await addJoiners(fleet, 2, EPHEMERAL);
    const followers = followersOf(fleet);
    await fleet.stop(fleet.leader as Replica, 'kill');
    const leaderless = () => followers.filter(({ group }) => group.status().leader === null);
    await fleet.until('a voter knows no leader', () => leaderless().length > 0);
    await closeAll(fleet, leaderless().slice(0, 1));
    await fleet.checkWrites('after the close');
  },

  'closing ephemeral voters outlast several seconds in which no election succeeds': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    const voters = fleet.running;
    await addJoiners(fleet, 3, EPHEMERAL);
    fleet.sim.network.set({ delay: [1_400, 1_500] });
    fleet.sim.schedule(8_000, 'the network recovers', () => fleet.sim.network.set({ delay: [0.1, 1] }));
    await fleet.until('no node leads', () => fleet.leader === null);
    await closeAll(fleet, voters);
    await fleet.checkWrites('after the voters have closed');
  },

  'ephemeral voters that close without replacements shrink to one, and grow back one by one': async (
    fleet,
  ) => {
    await fleet.withPeers(EPHEMERAL);
    const [staying, leaving] = followersOf(fleet) as [Replica, Replica];
    await closeAll(fleet, [fleet.leader as Replica, leaving]);
    await untilVoters(fleet, staying.id);
    await fleet.checkWrites('with one voter');
    check(warningsLike(fleet, /the voters shrink/).length === 2, `the warnings are ${fleet.warnings}`);
    check(warningsLike(fleet, /with one voter fewer/).length > 0, `the warnings are ${fleet.warnings}`);
    for (const _ of [2, 3]) {
      await fleet.addJoiner(EPHEMERAL);
      await untilVoters(fleet, formatIds(fleet.running));
    }
    await closeAll(fleet, fleet.running);
    check(warningsLike(fleet, /as the last voter/).length === 1, `the warnings are ${fleet.warnings}`);
  },

  'an ephemeral voter that closes without connections waits for them, as leader or follower': async (
    fleet,
  ) => {
    await fleet.withPeers(EPHEMERAL);
    for (const closing of [() => followersOf(fleet)[0], () => fleet.leader]) {
      const replica = closing() as Replica;
      cutOff(fleet, fleet.running, 11_000);
      await closeAll(fleet, [replica]);
      await untilVoters(fleet, formatIds(fleet.running));
    }
  },

  'two ephemeral voters that close wait for the third, which is cut off': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    const [staying, follower] = followersOf(fleet) as [Replica, Replica];
    cutOff(fleet, [staying], 9_000);
    await fleet.sleep(2_000);
    await closeAll(fleet, [fleet.leader as Replica, follower]);
    await fleet.checkWrites('after two voters have closed');
  },

  'an ephemeral voter that closes waits for a voter that is catching up': async (fleet) => {
    await fleet.withPeers({ ...EPHEMERAL, limits: { maxAppendBytes: 32_768 } });
    const [behind, staying] = followersOf(fleet) as [Replica, Replica];
    const closing = fleet.leader as Replica;
    cutOff(fleet, [behind], 2_000);
    await writeBacklog(closing);
    // A new leader does not count on a voter until that voter has an entry of the new term.
    await closing.group.members.transfer(staying.id);
    fleet.sim.network.setDirection(staying.id, behind.id, { bytesPerMs: 25 });
    await closeAll(fleet, [closing]);
    check(!fleet.voters.includes(closing.id), `${closing.id} has closed with its vote`);
    await fleet.checkWrites('after the voter has closed');
  },

  'an ephemeral voter that closes beside a closed durable one waits for a learner that is catching up': (
    fleet,
  ) =>
    closeBesideClosedVoter(fleet, async (learner) => {
      for (const { id } of fleet.others(learner))
        fleet.sim.network.setDirection(id, learner.id, { bytesPerMs: 15 });
      await writeBacklog(fleet.leader as Replica);
    }),

  'an ephemeral voter that closes beside a closed durable one waits for a learner that is cut off': (fleet) =>
    closeBesideClosedVoter(fleet, async (learner) => cutOff(fleet, [learner], 6_000)),

  'an ephemeral learner that closes without connections waits, because it may have been promoted': async (
    fleet,
  ) => {
    const first = await fleet.add({ ephemeral: true, voters: 1, bootstrap: true, peers: { n1: 'n1' } });
    await fleet.untilReady(first);
    const learner = await fleet.addJoiner({ ephemeral: true });
    fleet.isolate(learner.id);
    fleet.sim.schedule(7_000, 'the network recovers', () => fleet.heal());
    first.group.members.promote(learner.id).catch(() => {});
    await fleet.until('the promotion has begun', () => fleet.voters.includes(learner.id));
    await closeAll(fleet, [learner]);
    await fleet.checkWrites('after the learner has closed');
  },

  'closing ephemeral voters wait for a durable voter that restarts': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    const durable = await fleet.addJoiner(DURABLE);
    await fleet.until('the durable member votes', () => fleet.voters.includes(durable.id));
    await fleet.sleep(1_000);
    await closeAll(fleet, [durable]);
    const closed = closeAll(fleet, fleet.running);
    await fleet.sleep(6_000);
    await fleet.boot(durable.id, { ...DURABLE, peers: {}, join: fleet.ids });
    await closed;
    await fleet.checkWrites('with the durable voter alone');
  },

  'an ephemeral member closes at once if the voters have stopped cleanly': async (fleet) => {
    const learners = await startMixedFleet(fleet);
    await closeAll(
      fleet,
      fleet.running.filter((replica) => !learners.includes(replica)),
    );
    const start = fleet.sim.now;
    await closeAll(fleet, learners);
    check(fleet.sim.now - start < 1_000, `the learners closed after ${fleet.sim.now - start} ms`);
  },

  'an unreachable ephemeral voter keeps its vote, and a voter that closes beside it warns': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    const [unreachable, closing] = followersOf(fleet) as [Replica, Replica];
    fleet.isolate(unreachable.id);
    await checkVotersStay(fleet, 'n1,n2,n3', 20_000);
    await closeAll(fleet, [closing]);
    check(fleet.voters.join() === 'n1,n2,n3', `the voters are ${fleet.voters}`);
    const [warning] = warningsLike(fleet, /closes without handing over its vote/);
    check(warning?.startsWith(closing.id) === true, `the warnings are ${fleet.warnings}`);
  },

  'an ephemeral voter that gave up and closed with its vote is demoted once a quorum is back': async (
    fleet,
  ) => {
    await fleet.withPeers(EPHEMERAL);
    const [unreachable, closing] = followersOf(fleet) as [Replica, Replica];
    const leader = fleet.leader as Replica;
    fleet.isolate(unreachable.id);
    await fleet.sleep(2_000);
    await closeAll(fleet, [closing]);
    fleet.heal();
    await fleet.sleep(8_000);
    // Only this node has seen the clean stop.
    await leader.group.members.transfer(leader.id);
    await untilVoters(fleet, formatIds(fleet.running));
  },

  'leave() of an ephemeral voter times out on time, and does not happen later': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    const start = fleet.sim.now;
    const left = (followersOf(fleet)[0] as Replica).group.members.leave({ timeoutMs: 2_000 });
    const code = await left.catch((error: SmaltiError) => error.code);
    check(code === 'TIMEOUT' && fleet.sim.now - start < 2_100, `leave() ended with ${code}`);
    await fleet.addJoiner(EPHEMERAL);
    await checkVotersStay(fleet, 'n1,n2,n3', 5_000);
  },

  'of two ephemeral voters below their target, one may close but not leave': async (fleet) => {
    await fleet.untilReady(await fleet.add({ ...EPHEMERAL, bootstrap: true, peers: { n1: 'n1' } }));
    const second = await fleet.addJoiner(EPHEMERAL);
    await untilVoters(fleet, 'n1,n2');
    const left = second.group.members.leave({ timeoutMs: 2_000 }).catch((error: SmaltiError) => error.code);
    check((await left) === 'TIMEOUT', 'leave() did not time out');
    await closeAll(fleet, [second]);
    await fleet.checkWrites('after the close');
    check(warningsLike(fleet, /with one voter fewer/).length === 0, 'the first request was refused');
  },

  'the last ephemeral voter waits for a successor that is catching up': async (fleet) => {
    const first = await fleet.add({ ephemeral: true, voters: 1, bootstrap: true, peers: { n1: 'n1' } });
    await fleet.untilReady(first);
    await fleet.addJoiner({ ephemeral: true });
    fleet.sim.network.setDirection('n1', 'n2', { bytesPerMs: 10 });
    await writeBacklog(first);
    const start = fleet.sim.now;
    await closeAll(fleet, [first]);
    check(fleet.sim.now - start > 4_000, `the voter closed after ${fleet.sim.now - start} ms`);
    await fleet.checkWrites('after the last voter has closed');
  },

  'of two ephemeral voters, one does not hand its vote to a learner that lacks a burst': async (fleet) => {
    const options = { ...EPHEMERAL, limits: { maxAppendBytes: 2_048 } } as const;
    const first = await fleet.add({ ...options, bootstrap: true, peers: { n1: 'n1' } });
    await fleet.untilReady(first);
    const second = await fleet.addJoiner(options);
    await untilVoters(fleet, 'n1,n2');
    await fleet.addJoiner(options);
    fleet.sim.network.setDirection('n1', 'n3', { bytesPerMs: 5 });
    await writeBacklog(first);
    await closeAll(fleet, [second]);
    await fleet.sleep(5_000);
    fleet.sim.network.setDirection('n1', 'n3', { bytesPerMs: 1_000 });
    await fleet.checkWrites('after the second voter has closed');
  },

  'ephemeral voters that close in turn after a burst leave their successor to the last': async (fleet) => {
    const options = { ...EPHEMERAL, limits: { maxAppendBytes: 2_048 } };
    await fleet.withPeers(options);
    const [followers, leader] = [followersOf(fleet), fleet.leader as Replica];
    const successor = await fleet.addJoiner(options);
    fleet.sim.network.setDirection(leader.id, successor.id, { bytesPerMs: 5 });
    await writeBacklog(leader);
    const { index } = leader.group.status().applied;
    for (const voter of [...followers, leader]) await closeAll(fleet, [voter]);
    const { last } = successor.group.status().log;
    check(last >= index, `acknowledged writes are lost: the only node has ${last} of ${index} entries`);
    await fleet.checkWrites('after the voters have closed');
  },

  'of ephemeral voters that close at once, the last waits for a successor that is catching up': async (
    fleet,
  ) => {
    // The simulated network delivers a message all at once, so a link that carries a large one for long looks
    // dead.
    await fleet.withPeers({ ...EPHEMERAL, limits: { maxAppendBytes: 32_768 } });
    const [voters, leader] = [fleet.running, fleet.leader as Replica];
    const successor = await fleet.addJoiner(EPHEMERAL);
    for (const { id } of voters) fleet.sim.network.setDirection(id, successor.id, { bytesPerMs: 25 });
    await writeBacklog(leader);
    await closeAll(fleet, voters);
    check(warningsLike(fleet, /with one voter fewer/).length > 0, 'the successor caught up too early');
    await fleet.checkWrites('after the voters have closed');
  },

  'the last ephemeral voter waits for a successor to reconnect, but not for long': async (fleet) => {
    const options = { ephemeral: true, voters: 1 } as const;
    const first = await fleet.add({ ...options, bootstrap: true, peers: { n1: 'n1' } });
    await fleet.untilReady(first);
    await fleet.addJoiner(options);
    fleet.isolate('n2');
    await fleet.until('n2 is disconnected', () => fleet.leaderStatus.members.every(({ bonded }) => !bonded));
    fleet.sim.schedule(500, 'the network recovers', () => fleet.heal());
    await closeAll(fleet, [first]);
    await fleet.checkWrites('after the last voter has closed');

    const second = fleet.member('n2');
    fleet.kill((await fleet.addJoiner(options)).id);
    await fleet.sleep(2_000);
    const start = fleet.sim.now;
    await closeAll(fleet, [second]);
    check(fleet.sim.now - start < 15_000, `the voter closed after ${fleet.sim.now - start} ms`);
  },

  'the last ephemeral voter does not remove the silent learner for which it waits': async (fleet) => {
    const options = { ephemeral: true, voters: 1 } as const;
    const first = await fleet.add({ ...options, bootstrap: true, peers: { n1: 'n1' } });
    await fleet.untilReady(first);
    cutOff(fleet, [await fleet.addJoiner(options)], 11_000);
    await fleet.sleep(2_000);
    await closeAll(fleet, [first]);
    await fleet.checkWrites('after the last voter has closed');
  },

  'both steps of leave() of an ephemeral voter share one timeout': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    await fleet.addJoiner(EPHEMERAL);
    fleet.sim.network.set({ delay: [150, 150] });
    const start = fleet.sim.now;
    const left = (followersOf(fleet)[0] as Replica).group.members.leave({ timeoutMs: 1_100 });
    const code = await left.catch((error: SmaltiError) => error.code);
    const tookMs = fleet.sim.now - start;
    check(code === 'TIMEOUT' && tookMs < 1_150, `leave() ended with ${code} after ${tookMs} ms`);
  },

  'learners at their memory limit replace closing ephemeral voters that are full too': async (fleet) => {
    await fleet.withPeers(EPHEMERAL);
    const voters = fleet.running;
    await addJoiners(fleet, 3, EPHEMERAL);
    for (const { group } of fleet.running) group.memory.report({ used: 100, limit: 100 });
    await fleet.sleep(1_000);
    await closeAll(fleet, voters);
    await untilVoters(fleet, 'n4,n5,n6');
  },

  'an ephemeral group of one without a target moves to a new replica that already votes': async (fleet) => {
    const first = await fleet.add({ bootstrap: true, peers: { n1: 'n1' }, ephemeral: true });
    await fleet.untilReady(first);
    await fleet.addJoiner({ ephemeral: true });
    await untilVoters(fleet, 'n1,n2');
    await fleet.stop(first, 'leave');
    await fleet.checkWrites('after the first replica has left');
  },
} satisfies Record<string, Scenario>;

export const VOTE_SCENARIOS = { ...PRIORITY_SCENARIOS, ...DEPARTURE_SCENARIOS };
