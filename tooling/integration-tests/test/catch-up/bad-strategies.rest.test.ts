import { type Index, joinFrames, type SmaltiError, type Term } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { describe, expect, it } from 'vitest';
import { CallLog } from '../../src/copy-strategy.ts';
import { type CounterCluster, catchUpCluster, expectEqual, grow, write } from '../../src/counter-cluster.ts';
import { BadStrategy, type Misbehavior } from '../../src/misbehaviors.ts';

const GAP = 60;

interface Scenario {
  readonly cluster: CounterCluster;
  readonly bad: BadStrategy;
  readonly joiner: string;
  /** The joiner's last log index when it was killed. */
  readonly held: number;
}

/** Sets up a node that lacks many entries and whose first sync strategy misbehaves. */
async function setUp(misbehavior: Misbehavior, others = true): Promise<Scenario> {
  const bad = new BadStrategy(misbehavior);
  const more = others ? [logReplay()] : [];
  const cluster = await catchUpCluster({ sync: () => [bad.strategy, ...more] }).ready();
  const leader = await cluster.untilLeader();
  bad.cluster = leader.group.status().cluster ?? '';
  const [victim] = await cluster.followers();
  await grow(cluster, leader, 2);
  await cluster.converge();
  const held = victim.group.status().log.last;
  cluster.kill(victim.id);
  await grow(cluster, leader, GAP);
  return { cluster, bad, joiner: victim.id, held };
}

/** Checks that the node is healthy and caught up through the next sync strategy. */
async function expectUnharmed({ cluster, bad, joiner, held }: Scenario): Promise<void> {
  await write(cluster, await cluster.untilLeader(), [1]);
  await cluster.converge();
  expectEqual(cluster);
  const { session, failure, totals } = cluster.syncStatus(joiner);
  expect({ session, failure }).toEqual({ session: null, failure: null });
  expect(totals).toMatchObject({ sessions: 2, done: 1, failed: 1 });
  // All missing entries came from log replay.
  expect(totals.entries).toBeGreaterThanOrEqual(GAP);
  expect(totals.entries).toBeLessThanOrEqual(GAP + 2);
  expect(cluster.member(joiner).group.status().log.last).toBeGreaterThan(held + GAP);
  expect(cluster.member(joiner).faults).toEqual([]);
  expect(cluster.member(joiner).group.status().trouble).toBeNull();
  expect(bad.closed).toBe(1);
}

const refusals: readonly (readonly [name: string, misbehavior: Misbehavior, why: RegExp])[] = [
  [
    'a write above the ceiling',
    (cx, { entry, done }) => {
      const { verified, ceiling, position } = cx;
      const run = Array.from({ length: ceiling - verified.index + 1 }, (_, i) =>
        entry(verified.index + 1 + i, position.term),
      );
      cx.append(run, done);
      return undefined;
    },
    /above the ceiling/,
  ],
  [
    'a write of a term that no leader gave',
    (cx, { entry, done }) => {
      cx.append([entry(cx.verified.index + 1, cx.position.term + 1)], done);
      return undefined;
    },
    /has term \d+, but the committed entry has term \d+/,
  ],
  [
    'a write of an older term',
    (cx, { entry, done }) => {
      cx.append([entry(cx.verified.index + 1, cx.position.term - 1)], done);
      return undefined;
    },
    /has term \d+, but the committed entry has term \d+/,
  ],
  [
    'a write that not contiguous with the log',
    (cx, { entry, done }) => {
      cx.append([entry(cx.verified.index + 2, cx.position.term)], done);
      return undefined;
    },
    /not contiguous with the log/,
  ],
  [
    'a write with a hole',
    (cx, { entry, done }) => {
      const { verified, position } = cx;
      cx.append([entry(verified.index + 1, position.term), entry(verified.index + 3, position.term)], done);
      return undefined;
    },
    /not consecutive/,
  ],
  [
    'a write over what is committed here',
    (cx, { entry, done }) => {
      cx.append([entry(cx.committed.index, cx.committed.term + 1)], done);
      return undefined;
    },
    /has term/,
  ],
  [
    'a damaged entry',
    (cx, { entry, done }) => {
      const frame = entry(cx.verified.index + 1, cx.position.term).frame.slice();
      frame[4] = (frame[4] ?? 0) ^ 1;
      cx.append([{ ...entry(cx.verified.index + 1, cx.position.term), frame }], done);
      return undefined;
    },
    /checksum mismatch in entry \d+/,
  ],
  [
    'an entry that says something else than its frame',
    (cx, { entry, done }) => {
      const { verified, position } = cx;
      const other = entry(verified.index + 1, position.term + 1);
      cx.append([{ ...other, term: position.term as Term }], done);
      return undefined;
    },
    /has term/,
  ],
  [
    'bytes that are no entries',
    (cx) => {
      cx.verify(new Uint8Array(50).fill(7));
      return undefined;
    },
    /incomplete frames/,
  ],
  [
    'a commit of what it does not hold',
    (cx) => {
      cx.setCommitted({ index: (cx.verified.index + 1) as Index, term: cx.position.term });
      return undefined;
    },
    /is not verified/,
  ],
  [
    'a commit above the ceiling',
    (cx) => {
      cx.setCommitted({ index: (cx.ceiling + 1) as Index, term: cx.position.term });
      return undefined;
    },
    /above the ceiling/,
  ],
  [
    'a checkpoint where none are kept',
    (cx, { done }) => {
      cx.install({ at: cx.position, root: 'ab'.repeat(32) as never }, done);
      return undefined;
    },
    /keeps no checkpoints/,
  ],
];

describe('a bad strategy is refused, by name, and the next one serves the node', () => {
  it.each(refusals)('%s', async (_, misbehavior, why) => {
    const at = await setUp(misbehavior);
    await at.cluster.boot(at.joiner);
    await expectUnharmed(at);
    expect(at.bad.accepted).toBe(0);
    const [error] = at.bad.errors;
    expect(error).toMatchObject({ code: 'SYNC_REFUSED', details: { strategy: 'bad' } });
    expect(error?.message).toMatch(/^bad: /);
    expect(error?.message).toMatch(why);
  });

  it.each([
    ['falsely reports done', (cx) => ({ done: cx.position })],
    ['reports done at the end of the log, short of the position', (cx) => ({ done: cx.log.last })],
    [
      'throws',
      () => {
        throw new Error('a bug of its author');
      },
    ],
    ['answers nonsense', () => 'perhaps' as never],
    ['returns a promise', () => Promise.resolve('pending') as never],
  ] as const satisfies readonly (readonly [string, Misbehavior])[])(
    'a session that %s',
    async (_, misbehavior) => {
      const at = await setUp(misbehavior);
      await at.cluster.boot(at.joiner);
      await expectUnharmed(at);
    },
  );

  it('a context that is used after its session’s end', async () => {
    const at = await setUp(() => ({ failed: new Error('it gives up') as SmaltiError }));
    const { bad, cluster, joiner } = at;
    await cluster.boot(joiner);
    const uses = (): void => {
      const [old] = bad.contexts;
      if (old === undefined) throw new Error('it never began');
      bad.attempt(() => old.append([], () => {}));
      bad.attempt(() => old.setCommitted({ index: 1 as Index, term: 1 as Term }));
      bad.attempt(() => old.verify(joinFrames([])));
      bad.attempt(() => old.verified);
      bad.attempt(() => old.sendTo('n1' as never, new Uint8Array(1)));
      bad.attempt(() => old.leader());
      bad.attempt(() => old.log.last);
      bad.attempt(() => old.machine.query(undefined));
      bad.attempt(() => old.wakeAfter(1));
    };
    // Use the revoked context twice: while the next sync session is fetching the same missing entries, and
    // after that session has ended.
    await cluster.sim.runUntil(() => cluster.syncStatus(joiner).session?.strategy === 'log-replay', 10_000);
    uses();
    await expectUnharmed(at);
    uses();
    expect(bad.accepted).toBe(0);
    expect(bad.errors).toHaveLength(18);
    for (const error of bad.errors) {
      expect(error).toMatchObject({
        code: 'CONTEXT_REVOKED',
        details: { strategy: 'bad', owner: 'session' },
      });
    }
  });

  it('a session that has ended, because its node was elected', async () => {
    const callLog = new CallLog();
    callLog.holdsCompletion = true;
    const cluster = await catchUpCluster({ sync: (id) => [callLog.strategy(id), logReplay()] }).ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [joiner, other] = await cluster.followers();
    for (const { id } of [joiner, other]) cluster.kill(id);
    // Give the other node a long election timeout.
    await cluster.boot(other.id, { timing: { electionMinMs: 15_000, electionMaxMs: 20_000 } });
    await grow(cluster, leader, GAP);
    await cluster.boot(joiner.id);
    const { group } = cluster.member(joiner.id);
    const { last } = leader.group.status().log;
    await sim.runUntil(() => cluster.syncStatus(joiner.id).session?.verified.index === last, 10_000);
    await sim.runFor(200);
    expect(cluster.syncStatus(joiner.id).session).toMatchObject({ strategy: 'copy', epoch: 1 });
    cluster.kill(leader.id);
    await sim.runUntil(() => group.status().role === 'leader', 20_000);
    expect(group.status().role, cluster.describe()).toBe('leader');
    expect(cluster.syncStatus(joiner.id)).toMatchObject({ session: null, failure: null });
    expect(callLog.callsOn(joiner.id, 'session.close')).toHaveLength(1);
    const [old] = callLog.sessions;
    for (const use of [() => old?.append([], () => {}), () => old?.setCommitted(group.status().committed)]) {
      expect(use).toThrow(expect.objectContaining({ code: 'CONTEXT_REVOKED' }));
    }
    await write(cluster, cluster.member(joiner.id), [5]);
    await cluster.boot(leader.id);
    callLog.holdsCompletion = false;
    await cluster.converge();
    expectEqual(cluster);
    expect(callLog.callsOn(joiner.id).at(-1)?.what).not.toMatch(/^session/);
  });

  it('a session that makes no progress, and one of a process that is gone', async () => {
    const at = await setUp(() => 'pending');
    const { bad, cluster, joiner } = at;
    const { sim } = cluster;
    bad.givesUp = false;
    await cluster.boot(joiner);
    await sim.runUntil(() => cluster.syncStatus(joiner).session?.strategy === 'bad', 10_000);
    const [old] = bad.contexts;
    const before = cluster.syncStatus(joiner).session?.epoch;
    cluster.kill(joiner);
    await cluster.boot(joiner);
    await sim.runUntil(() => cluster.syncStatus(joiner).session?.strategy === 'bad', 10_000);
    expect(before).toBe(1);
    const { log } = cluster.member(joiner).group.status();
    bad.attempt(() => old?.append([], () => {}));
    await sim.runFor(1000);
    expect(cluster.member(joiner).group.status().log).toEqual(log);
    // The sync session makes no progress, so its deadline ends it and the next strategy takes over.
    await sim.runFor(35_000);
    await cluster.converge();
    expectEqual(cluster);
    expect(cluster.syncStatus(joiner).totals).toMatchObject({ sessions: 2, done: 1, failed: 1 });
  });
});

describe('a node without a working strategy', () => {
  it('reports why it cannot catch up, keeps voting, and retries later', async () => {
    const at = await setUp((cx, { entry, done }) => {
      cx.append([entry(cx.verified.index + 2, cx.position.term)], done);
      return undefined;
    }, false);
    const { cluster, joiner } = at;
    const { sim } = cluster;
    await cluster.boot(joiner);
    await sim.runUntil(() => cluster.syncStatus(joiner).failure !== null, 10_000);
    expect(cluster.syncStatus(joiner)).toMatchObject({
      session: null,
      failure: {
        code: 'CANNOT_SYNC',
        strategy: 'bad',
        message: expect.stringMatching(/^bad: .*not contiguous with the log/),
      },
    });
    const { group } = cluster.member(joiner);
    expect(group.status().trouble).toMatch(/^cannot catch up: bad: /);
    const { sessions } = cluster.syncStatus(joiner).totals;
    await sim.runFor(20_000);
    // The node keeps retrying, with exponential backoff.
    expect(cluster.syncStatus(joiner).totals.sessions).toBeGreaterThan(sessions);
    expect(cluster.syncStatus(joiner).totals.sessions).toBeLessThan(sessions + 8);
    // The node still follows its leader and counts as a voter, so one more node may fail.
    const leader = await cluster.untilLeader();
    expect(group.status()).toMatchObject({ role: 'follower', leader: leader.id, voter: true });
    const [other] = cluster.others(leader).filter(({ id }) => id !== joiner);
    cluster.kill(leader.id);
    const { term } = leader.group.status();
    await sim.runUntil(() => (cluster.leader?.group.status().term ?? 0) > term, 20_000);
    expect(cluster.leader?.id).toBe(other?.id);
  });
});
