/** Scenarios for scripts that the leader runs in time slices, and for commands that span several entries. */
import { check } from '../scripted-cluster.ts';
import {
  type Cluster,
  type Ending,
  LONG_SCRIPT_MS,
  Load,
  MAX_COMMAND_BYTES,
  outcomeOf,
  runBehindTick,
  type Scenario,
  script,
  sendBursts,
  textAt,
} from './script-load.ts';

const ENDINGS: readonly Ending[] = [
  ...Array<Ending>(20).fill('returns'),
  ...(['is long', 'writes much', 'writes much', 'writes too much', 'works too much'] as const),
];
const LOCK_TTL_MS = 10_000;

async function checkAppliedOnce(cluster: Cluster, id: string): Promise<void> {
  await cluster.converge();
  for (const { machine } of cluster.running)
    check(textAt(machine, id) === '1', `${id} was applied ${Number(textAt(machine, id))} times`);
}

export const SLOW_SCENARIOS = {
  'slow scripts, large transactions and plain writes form one history, and none starts over': async (
    cluster,
    slowRuns,
  ) => {
    const load = new Load(cluster, ENDINGS);
    for (let round = 0; round < 3; round++) {
      await sendBursts(cluster, load, 5);
      load.sendOversized();
      await sendBursts(cluster, load, 5);
      await cluster.sleep(2_000);
    }
    await load.verify();
    check(load.timeouts === 0, `${load.timeouts} commands timed out`);
    check(slowRuns.length > 10, 'hardly any script was slow');
    check(new Set(slowRuns).size === slowRuns.length, 'a slow script started over');
  },

  'each slow script is applied at most once while leaders crash, are isolated and are replaced': async (
    cluster,
  ) => {
    const load = new Load(cluster, ENDINGS);
    for (const fault of ['kill', 'isolate', 'transfer', 'kill']) {
      await sendBursts(cluster, load, 6);
      load.sendOversized();
      const { id, group } = await cluster.untilLeader();
      await cluster.sleep(cluster.sim.random.below(2 * LONG_SCRIPT_MS));
      if (fault === 'kill') cluster.kill(id);
      else if (fault === 'isolate') cluster.isolate(id);
      else void group.members.transfer().catch(() => {});
      await sendBursts(cluster, load, 3);
      await cluster.sleep(4_000);
      cluster.heal();
      if (fault === 'kill') await cluster.boot(id);
    }
    await load.verify();
  },

  'effects whose leader crashes after some of their entries are applied once, by the next leader': async (
    cluster,
    slowRuns,
  ) => {
    const leader = await cluster.untilLeader();
    const [{ group }] = await cluster.followers();
    cluster.sim.network.set({ delay: [20, 20] });
    const sent = outcomeOf(group.execute(script('split', 'writes much')));
    await cluster.until('the script has run', () => slowRuns.length > 0);
    const { last } = leader.group.status().log;
    await cluster.until('a follower has some of the entries', () => group.status().log.last > last - 15);
    cluster.isolate(leader.id);
    cluster.kill(leader.id);
    check(group.status().log.last < last, 'the follower has all entries');
    await cluster.sleep(5_000);
    cluster.heal();
    await cluster.boot(leader.id);
    check((await sent) === 'applied', `the outcome is ${await sent}`);
    await checkAppliedOnce(cluster, 'split');
    check(slowRuns.length === 2, `the script ran ${slowRuns.length} times`);
    check(textAt(leader.machine, 'large') === '', 'the crashed leader had applied the effects');
    for (const { machine } of cluster.running)
      check(textAt(machine, 'large').length === 3 * MAX_COMMAND_BYTES, 'a part of the effects is missing');
  },

  'a slow script runs behind a tick that is not applied yet': (cluster) =>
    runBehindTick(cluster, 'writes much'),

  'a slow script starts over if the members change meanwhile': async (cluster, slowRuns) => {
    const { group } = await cluster.untilLeader();
    const [follower] = await cluster.followers();
    const sent = group.execute(script('long', 'is long'));
    await cluster.until('the script runs', () => slowRuns.length > 0);
    await group.members.demote(follower.id);
    const { result } = await sent;
    check(result.kind === 'values', `the script got the reply ${JSON.stringify(result)}`);
    await checkAppliedOnce(cluster, 'long');
  },

  'the commands of one handle keep their order behind a slow script, in any session': async (cluster) => {
    const { group, machine } = cluster.sim.random.pick(cluster.running);
    const as = { session: await group.openSession(), sequence: 1 };
    const append = (value: string) => ({ op: 'append', key: 'order', value }) as const;
    const handle = group.handle();
    const calls = [
      handle.execute(script('long', 'is long')),
      handle.execute(append('a')),
      handle.execute(append('b'), { as }),
      handle.feed(append('c')),
      handle.executeMany([append('d'), append('e')]),
    ];
    await Promise.all(calls);
    check(
      textAt(machine, 'order') === 'abcde',
      `a handle's commands were reordered: ${textAt(machine, 'order')}`,
    );
  },

  'a renewal overtakes scripts that have yet to be found slow': async (cluster) => {
    const { group } = cluster.sim.random.pick(cluster.running);
    const scripts = Array.from({ length: 30 }, (_, at) =>
      group.handle().execute(script(`large ${at}`, 'writes much')),
    );
    const { index } = (await group.execute({ op: 'incrby', key: 'renewal', delta: 1 })).at;
    const indexes = (await Promise.all(scripts)).map(({ at }) => at.index);
    const ahead = indexes.filter((each) => each < index).length;
    check(ahead === 0, `a renewal waited for ${ahead} slow scripts`);
  },

  'a lock with the default TTL outlasts a queue of endless scripts, and no election follows': async (
    cluster,
  ) => {
    const { term } = (await cluster.untilLeader()).group.status();
    const { group } = cluster.sim.random.pick(cluster.running);
    const lock = {
      op: 'acquire',
      name: 'lock',
      holder: 'holder',
      ttl: LOCK_TTL_MS,
      permits: 1,
      note: '',
    } as const;
    await group.execute({ ...lock, when: 'always' });
    const outcomes = new Set<string>();
    let isOver = false;
    const workers = Array.from({ length: 8 }, async (_, at) => {
      const handle = group.handle();
      while (!isOver) {
        const reply = handle.execute(script(`endless ${at}`, 'loops'));
        outcomes.add(
          await reply.then(
            ({ result }) => JSON.stringify(result),
            () => 'no reply',
          ),
        );
      }
    });
    for (let left = 4; left > 0; left--) {
      await cluster.sleep(LOCK_TTL_MS / 3);
      const sentAt = cluster.sim.now;
      const renewal = await group.execute({ ...lock, when: 'held' }).catch(() => null);
      const tookMs = Math.round(cluster.sim.now - sentAt);
      check(renewal?.result.kind === 'integer' && tookMs < 2_500, `a renewal waited for ${tookMs} ms`);
      if (tookMs < 500) continue;
      // The renewal has waited for a script, so the leader is now resting before the next one.
      await group.execute({ ...lock, when: 'held' });
      const nextMs = Math.round(cluster.sim.now - sentAt) - tookMs;
      check(nextMs < 500, `the leader did not rest after a script: the next write waited for ${nextMs} ms`);
    }
    isOver = true;
    await Promise.all(workers);
    const replies = [...outcomes].join();
    check(
      /script-time-limit/.test(replies) && /TRYAGAIN/.test(replies),
      `the scripts got the replies ${replies}`,
    );
    check(!outcomes.has('no reply'), 'a script timed out');
    check(group.status().term === term, 'an election took place');
  },
} satisfies Record<string, Scenario>;
