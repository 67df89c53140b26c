import { type ApplyContext, SmaltiError, toPeerId } from '@smalti/core';
import { autopilot } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { LoadingCluster, type SlowStart } from '../../src/loading-cluster.ts';
import { TallyMachine } from '../../src/tally-machine.ts';

/** Returns a cluster with a checkpoint and later writes, whose follower `id` has been killed. */
async function setUp(options: ConstructorParameters<typeof LoadingCluster>[0] = {}, checkpoints = 2) {
  const cluster = await new LoadingCluster(options).ready();
  for (let i = 0; i < checkpoints; i++) await cluster.checkpoint();
  await cluster.write(3);
  await cluster.converge();
  const leader = await cluster.untilLeader();
  const [{ id }, other] = await cluster.followers();
  cluster.kill(id);
  const seenByLeader = () => leader.group.status().members.find((member) => member.id === id);
  const settle = async (start: SlowStart) => {
    await cluster.until('join has settled', () => start.outcome !== null);
    return start.outcome;
  };
  const finish = async (start: SlowStart) => {
    start.resume();
    expect(await settle(start)).toBe('joined');
    await cluster.checkStates();
  };
  /** Leaves the follower behind the start of the others' logs. */
  const compact = async () => {
    await cluster.write(50);
    for (let i = 0; i < 3; i++) await cluster.checkpoint();
  };
  return { cluster, leader, id, other, seenByLeader, settle, finish, compact };
}

describe('a member that loads a large checkpoint', () => {
  it('lets a loaded leader commit while the third member is down, and keeps join waiting', async () => {
    const { cluster, id, other, finish } = await setUp();
    await cluster.write(100);
    const start = await cluster.startSlowly(id);
    cluster.kill(other.id);
    await cluster.write(5);
    expect(start.outcome).toBeNull();
    await finish(start);
    expect(start.attempts).toBe(1);
    expect(start.progress[0]).toMatchObject({ source: 'disk', bytesDone: 0 });
    expect(start.progress.at(-1)?.bytesDone).toBeGreaterThan(0);
  });

  it('counts as stalled without a warning or an event, and is asked no questions', async () => {
    const { cluster, leader, id, seenByLeader, finish } = await setUp();
    const stalls: unknown[] = [];
    void (async () => {
      for await (const event of leader.group.events()) if (event.type === 'stall') stalls.push(event);
    })();
    const start = await cluster.startSlowly(id);
    cluster.warnings.length = 0;
    await cluster.sim.runFor(3_000);
    expect(seenByLeader()).toMatchObject({ heard: true, stalled: true, loading: true });
    expect(await leader.group.questions.ask(toPeerId(id), Uint8Array.of(1), 60_000)).toBeNull();
    await expect(cluster.sim.complete(leader.group.members.transfer(id))).rejects.toThrow(/stalled/);
    await finish(start);
    await cluster.sim.runFor(1_000);
    expect(seenByLeader()).toMatchObject({ stalled: false });
    expect(seenByLeader()).not.toHaveProperty('loading');
    expect([...stalls, ...cluster.warnings]).toEqual([]);
  });

  it('warns if its load hangs', async () => {
    const { cluster, id } = await setUp();
    await cluster.startSlowly(id);
    await cluster.sim.runFor(10_000);
    expect(cluster.warnings).toContain(
      `${id}: this node is stalled: it applies no entries, and waits for the load of its state`,
    );
  });

  it('votes for a loaded member', async () => {
    const { cluster, leader, id, other, finish } = await setUp();
    const start = await cluster.startSlowly(id);
    await cluster.sim.runFor(1_000);
    cluster.kill(leader.id);
    expect((await cluster.untilLeader()).id).toBe(other.id);
    await finish(start);
  });

  it('does not lead before it has its state, even if no other member can win', async () => {
    const { cluster, leader, id, other, finish } = await setUp();
    const start = await cluster.startSlowly(id);
    cluster.isolate(other.id);
    await cluster.write(1);
    cluster.kill(leader.id);
    cluster.heal();
    await cluster.sim.runFor(30_000);
    expect(other.group.status().leader).toBeNull();
    start.resume();
    expect((await cluster.untilLeader()).id).toBe(id);
    await finish(start);
  });

  it('keeps a newer machine version from becoming active', async () => {
    const machine = (isUpgraded: boolean) =>
      Object.assign(new TallyMachine(), { version: isUpgraded ? 2 : 1, oldestVersion: 1 });
    const { cluster, leader, id, other, finish } = await setUp({ machine });
    for (const each of [other.id, leader.id]) await cluster.upgrade(each);
    cluster.upgraded.add(id);
    const start = await cluster.startSlowly(id);
    const { group } = await cluster.untilLeader();
    await cluster.sim.runFor(3_000);
    expect(group.status().machineVersion).toMatchObject({ inForce: 1, blockedBy: [id] });
    await finish(start);
    await cluster.until('version 2 is active', () => group.status().machineVersion.inForce === 2);
  });

  it('asks its empty state machine nothing about the calendar', async () => {
    const callsWithoutState: string[] = [];
    let isWatching = false;
    class Dated extends TallyMachine {
      calendarLead() {
        if (isWatching && this.counts.size === 0) callsWithoutState.push('calendarLead');
        return 0;
      }
      setCalendarLead() {}
    }
    const { cluster, leader, id, finish } = await setUp({ machine: () => new Dated() });
    isWatching = true;
    const start = await cluster.startSlowly(id);
    await cluster.sim.runFor(2_000);
    await cluster.write(1);
    cluster.kill(leader.id);
    await cluster.untilLeader();
    await finish(start);
    expect(callsWithoutState).toEqual([]);
  });

  it.each([
    ['keeps its vote from an ephemeral learner after a clean stop', true, 'voter'],
    ['loses its vote to an ephemeral learner after a crash', false, 'learner'],
  ])('%s, if the load outlasts replaceAfterMs', async (_, stopsCleanly, role) => {
    const policy = autopilot({ promoteAfterMs: 500, replaceAfterMs: 5_000 });
    const { cluster, id, seenByLeader } = await setUp({ join: { policy } });
    await cluster.boot('e1', { peers: {}, join: [...cluster.ids], ephemeral: true, policy });
    const { node } = await cluster.boot(id);
    await cluster.sim.runFor(3_000);
    if (stopsCleanly) await cluster.sim.complete(node.close());
    await cluster.sim.runFor(100);
    cluster.kill(id);
    await cluster.startSlowly(id);
    await cluster.sim.runFor(15_000);
    expect(seenByLeader()).toMatchObject({ loading: true, role });
  });

  it('delivers the events of that time after join, so that a program can wait for its leader', async () => {
    const { cluster, leader, id } = await setUp();
    const start = await cluster.startSlowly(id);
    await cluster.sim.runFor(1_000);
    start.resume();
    await cluster.until('join has settled', () => start.outcome !== null);
    expect(await cluster.sim.complete(cluster.member(id).group.when.leaderChanged())).toBe(leader.id);
  });

  it('starts together with all other members', async () => {
    const { cluster, leader, id, other, finish } = await setUp();
    for (const each of [leader.id, other.id]) cluster.kill(each);
    const starts = [];
    for (const each of [id, leader.id, other.id]) starts.push(await cluster.startSlowly(each));
    await cluster.sim.runFor(10_000);
    for (const start of starts.slice(1)) start.resume();
    await cluster.write(1);
    await finish(starts[0] as SlowStart);
    expect(cluster.running).toHaveLength(3);
  });

  it('loads before it connects if it is the only voter', async () => {
    const cluster = await new LoadingCluster({ size: 1 }).ready();
    await cluster.checkpoint();
    cluster.kill('n1');
    const start = await cluster.startSlowly('n1');
    await cluster.sim.runFor(1_000);
    expect(start.progress).toEqual([]);
  });
});

describe('a member that must fetch a newer checkpoint', () => {
  it('drops its own load, and never loads the old state', async () => {
    const { cluster, id, settle, compact } = await setUp();
    await compact();
    const start = await cluster.startSlowly(id);
    expect(await settle(start)).toBe('joined');
    expect(start.attempts).toBe(1);
    // The reads of the dropped load return now.
    start.resume();
    await cluster.write(1);
    await cluster.checkStates();
  });

  /** Starts the follower on a slow link, and returns once its fetch has dropped the load. */
  async function startFetching(context: Awaited<ReturnType<typeof setUp>>): Promise<SlowStart> {
    const { cluster, id, compact } = context;
    await compact();
    cluster.sim.network.set({ delay: [150, 150] });
    const start = await cluster.startSlowly(id);
    await cluster.until('the fetch has begun', () => start.progress.at(-1)?.source === 'peers');
    return start;
  }

  it('loads its own checkpoint if its peers disappear during the fetch', async () => {
    const context = await setUp();
    const { cluster, id, settle } = context;
    const own = cluster.store(id).manifests().at(-1)?.anchor.index ?? 0;
    const start = await startFetching(context);
    cluster.isolate(id);
    start.resume();
    await cluster.sim.runFor(1_000);
    expect(start).toMatchObject({ attempts: 1, outcome: null });
    await cluster.sim.runFor(2_500);
    expect(await settle(start)).toBe('joined');
    expect(start.attempts).toBe(2);
    expect(cluster.member(id).group.status().applied.index).toBeGreaterThanOrEqual(own);
    cluster.heal();
    await cluster.checkStates();
  });

  it('drops the second load only for an install', async () => {
    const context = await setUp();
    const { cluster, id, settle } = context;
    const start = await startFetching(context);
    cluster.isolate(id);
    await cluster.until('the second load', () => start.attempts === 2);
    const before = start.progress.length;
    const store = cluster.store(id);
    const commit = store.commit.bind(store);
    const sourcesBeforeCommit = new Set();
    store.commit = (manifest, done) => {
      for (const { source } of start.progress.slice(before, -1)) sourcesBeforeCommit.add(source);
      // If the load were still running, it would end now, and replace the state during the install.
      start.resume();
      cluster.sim.schedule(500, 'commit', () => commit(manifest, done));
    };
    cluster.heal();
    expect(await settle(start)).toBe('joined');
    expect([...sourcesBeforeCommit]).toEqual(['disk']);
    expect(cluster.member(id).machine.query('word')).toBe(cluster.writes);
    expect(start.attempts).toBe(2);
  });

  it('gets its own state although every install fails', async () => {
    const context = await setUp();
    const { cluster, id, settle } = context;
    const start = await startFetching(context);
    const store = cluster.store(id);
    const commit = store.commit.bind(store);
    const full = new SmaltiError('STORAGE_FULL', 'the disk is full');
    store.commit = (_, done) => void cluster.sim.schedule(1, 'commit', () => done(full, undefined));
    await cluster.sim.runFor(60_000);
    expect(start.attempts).toBe(3);
    start.resume();
    expect(await settle(start)).toBe('joined');
    store.commit = commit;
    await cluster.checkStates();
  });
});

describe('a deferred load that does not succeed', () => {
  /** Starts the follower without peers, and then loses the states of its newest checkpoints. */
  async function startDamaged(context: Awaited<ReturnType<typeof setUp>>, count: number) {
    const { cluster, id, settle } = context;
    cluster.isolate(id);
    const start = await cluster.startSlowly(id);
    for (let i = 1; i <= count; i++) cluster.store(id).data.parts.delete(cluster.stateChunk(id, -i));
    start.resume();
    expect(await settle(start)).toBe('joined');
    await cluster.sim.runFor(1_000);
    return cluster.member(id);
  }

  it.each([
    ['the checkpoint before it', 2],
    ['entry 1', 1],
  ])('falls back to %s without any peer', async (_, checkpoints) => {
    const context = await setUp({}, checkpoints);
    const { machine, group } = await startDamaged(context, 1);
    expect(machine.query('word')).toBeGreaterThanOrEqual(context.cluster.writes - 1);
    expect(group.status().checkpoints?.diverged).toBeNull();
    context.cluster.heal();
    await context.cluster.checkStates();
  });

  it('skips a skipped command when it falls back to the checkpoint before it', async () => {
    class Fragile extends TallyMachine {
      override apply(word: string, context: Pick<ApplyContext, 'at' | 'version'>) {
        if (word === 'poison') throw new Error('an unknown word');
        return super.apply(word, context);
      }
    }
    const context = await setUp({ machine: () => new Fragile() });
    const { cluster, id, leader } = context;
    await cluster.boot(id);
    await cluster.converge();
    await expect(cluster.sim.complete(leader.group.execute('poison'))).rejects.toThrow(/an unknown word/);
    const index = leader.group.status().machineFailure?.at.index ?? 0;
    await cluster.sim.runFor(10_000);
    await cluster.sim.complete((await cluster.untilLeader()).group.skip(index, { reason: 'a test' }));
    for (const each of cluster.ids) await cluster.restart(each);
    await cluster.checkpoint();
    cluster.kill(id);
    const { group } = await startDamaged(context, 1);
    expect(group.status().machineFailure).toBeNull();
    expect(group.status().applied.index).toBeGreaterThan(index);
  });

  it('waits for a repair if no checkpoint is readable', async () => {
    const context = await setUp();
    const { group } = await startDamaged(context, 2);
    await expect(group.query('word', 'weak')).rejects.toMatchObject({ code: 'OFFLINE' });
    context.cluster.heal();
    await context.cluster.checkStates();
  });

  it('fails join if the machine refuses the items, and leaves the node and its store open', async () => {
    let refuses = false;
    class Refusing extends TallyMachine {
      override emptySnapshot() {
        const append = () => {
          throw new Error('an unknown item');
        };
        return refuses ? { ...super.emptySnapshot(), append } : super.emptySnapshot();
      }
    }
    const { cluster, id, settle } = await setUp({ machine: () => new Refusing() });
    refuses = true;
    const start = await cluster.startSlowly(id);
    await cluster.sim.runFor(1_000);
    start.resume();
    expect(await settle(start)).toMatchObject({
      code: 'MACHINE_FAILED',
      message: expect.stringMatching(/an unknown item/),
    });
    refuses = false;
    const store = cluster.store(id);
    const { checkpoints: _, ...options } = cluster.joinOptions('spare');
    const group = await cluster.sim.complete(start.node.join({ ...options, checkpoints: { store } }));
    expect(await cluster.sim.complete(group.query('word'))).toMatchObject({ result: cluster.writes });
  });

  it('ends when the node closes', async () => {
    const { cluster, id, settle } = await setUp();
    const start = await cluster.startSlowly(id);
    await cluster.sim.complete(start.node.close());
    expect(await settle(start)).toMatchObject({ code: 'GROUP_CLOSED' });
  });

  it('ends when its signal aborts', async () => {
    const { cluster, id, settle, seenByLeader } = await setUp();
    const controller = new AbortController();
    const start = await cluster.startSlowly(id, { signal: controller.signal });
    await cluster.sim.runFor(1_000);
    controller.abort();
    expect(await settle(start)).toMatchObject({ code: 'ABORTED' });
    await cluster.until('the connection has ended', () => seenByLeader()?.bonded === false);
  });

  it('lets a join follow the abort at once, and the node closes that group', async () => {
    const { cluster, id } = await setUp();
    const controller = new AbortController();
    const start = await cluster.startSlowly(id, { signal: controller.signal });
    const store = cluster.store(id);
    controller.abort();
    await cluster.sim.settle();
    expect(start.outcome).toBeNull();
    start.resume();
    const { checkpoints: _, ...options } = cluster.joinOptions('spare');
    const group = await cluster.sim.complete(start.node.join({ ...options, checkpoints: { store } }));
    await cluster.sim.complete(start.node.close());
    await expect(group.query('word', 'weak')).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
  });

  it('ends when the member is removed, with a group that refuses calls', async () => {
    const { cluster, leader, id, settle } = await setUp();
    const start = await cluster.startSlowly(id);
    await cluster.sim.runFor(1_000);
    await cluster.sim.complete(leader.group.members.remove(id));
    expect(await settle(start)).toBe('joined');
    await expect(cluster.member(id).group.query('word', 'weak')).rejects.toMatchObject({ code: 'REMOVED' });
  });
});

it.each(['memory', 'wal'] as const)(
  'a weak read right after a join with a small checkpoint sees that state (%s)',
  async (storage) => {
    const { cluster, id } = await setUp({ storage });
    const { joined } = await cluster.launch(id);
    const { result } = await cluster.sim.complete(joined.then(({ group }) => group.query('word', 'weak')));
    expect(result).toBeGreaterThanOrEqual(2);
  },
);
