import { describe, expect, it } from 'vitest';
import { Cluster } from '../support/cluster.ts';
import { ack, append, at, EngineHarness, heartbeat, heartbeatReply } from '../support/engine-harness.ts';
import { figure8 } from '../support/figure-8.ts';
import { command, TIMING } from '../support/members.ts';

describe('commitment (Raft §5.3, §5.4)', () => {
  it('needs a majority of the configured voters, on disk, the leader’s own included', () => {
    const harness = new EngineHarness({ voters: ['a', 'b', 'c', 'd', 'e'] });
    harness.winElection('b', 'c');
    harness.receive('b', ack(2, 2), 'slow');
    harness.receive('c', ack(2, 2), 'slow');
    harness.receive('d', ack(2, 2), 'slow');
    // Three of five have the entry, but the leader does not apply it until its own disk has the entry.
    expect(harness.engine.commit).toBe(1);
    harness.completeAllWrites();
    expect(harness.engine.commit).toBe(2);
  });

  it('counts each voter once, and ignores replies of another term', () => {
    const harness = new EngineHarness({ voters: ['a', 'b', 'c', 'd', 'e'] });
    harness.winElection('b', 'c');
    harness.completeAllWrites();
    for (let i = 0; i < 5; i++) harness.receive('b', ack(2, 2));
    harness.receive('c', ack(1, 2));
    expect(harness.engine.commit).toBe(1);
    harness.receive('c', heartbeatReply(2, 0, 2));
    expect(harness.engine.commit).toBe(2);
  });

  it('does not count a leader that no longer votes (Raft §6)', () => {
    const harness = new EngineHarness({ voters: ['b', 'c'], outgoing: ['a', 'b', 'c'] });
    harness.winElection('b', 'c');
    harness.completeAllWrites();
    for (const peer of ['b', 'c']) harness.receive(peer, ack(2, 2));
    // Entry 3 leaves the joint configuration, so only b and c count for it.
    harness.completeAllWrites();
    harness.receive('b', ack(2, 3));
    expect(harness.engine.commit).toBe(2);
    harness.receive('c', ack(2, 3));
    expect(harness.engine.commit).toBe(3);
  });

  it('begins each term with an entry of that term (Raft §8)', () => {
    const harness = new EngineHarness({ log: [1, 1] });
    const [first] = harness
      .winElection()
      .flatMap((effect) => (effect.type === 'persist' ? effect.entries : []));
    expect(first).toMatchObject({ index: 4, term: 2, kind: 2 });
  });

  it('H8: an older term is not committed by counting', () => {
    const harness = new EngineHarness({ log: [1, 1, 1] });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 4));
    harness.receive('c', ack(2, 4));
    expect(harness.engine.commit).toBe(1);
    harness.receive('b', ack(2, 5));
    expect(harness.engine.commit).toBe(5);
  });

  it('H8: an older term’s entry on a majority can still be replaced (Raft figure 8)', () => {
    const { afterCopying, cluster } = figure8();
    expect(afterCopying).toBe(1);
    for (const node of cluster.liveNodes) expect(node.disk.durable[1]?.term).toBe(3);
    for (const node of cluster.liveNodes) expect(node.engine.commit).toBe(3);
  });

  it('is sent to followers, which commit as far as they have verified and stored', () => {
    const harness = new EngineHarness();
    harness.receive('b', append(2, at(1, 1), [2, 2], 3), 'slow');
    expect(harness.engine.commit).toBe(1);
    harness.completeWrite();
    expect(harness.engine.commit).toBe(3);
    harness.receive('b', heartbeat(2, 9, 1, 9));
    expect(harness.engine.commit).toBe(3);
  });

  it('never decreases, and a restart forgets it no further than the last write', () => {
    const cluster = new Cluster();
    cluster.elect('a');
    for (let i = 0; i < 5; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(10);
    }
    const before = cluster.node('b').engine.commit;
    cluster.restart('b');
    expect(cluster.node('b').engine.commit).toBeGreaterThanOrEqual(before - 1);
    cluster.run(3 * TIMING.heartbeatMs);
    expect(cluster.node('b').engine.commit).toBe(before);
  });

  it('survives any minority (Raft §5.4.3)', () => {
    const cluster = new Cluster({ size: 5 });
    for (const name of ['a', 'b', 'c', 'd', 'e']) {
      cluster.runUntil(() => cluster.leader !== undefined);
      const leader = cluster.leader?.name ?? '';
      const [entry] = cluster.propose(leader, name);
      cluster.runUntil(() => cluster.node(leader).engine.commit >= (entry?.index ?? 0));
      cluster.crash(leader);
      cluster.runUntil(() => cluster.leader !== undefined);
      cluster.restart(leader);
      cluster.run(TIMING.electionMaxMs);
    }
    const log = cluster.leader?.disk.durable ?? [];
    expect(log.filter(({ kind }) => kind === 3).length).toBe(5);
  });

  it('keeps group time monotonic, whatever the clocks do', () => {
    const cluster = new Cluster();
    cluster.wallOffsetOf = (name) => ({ a: 5_000_000, b: 10, c: 700 })[name] ?? 0;
    cluster.elect('a');
    cluster.propose('a', 'x');
    cluster.run(20);
    cluster.crash('a');
    cluster.runUntil(() => cluster.leader !== undefined);
    cluster.propose(cluster.leader?.name ?? '', 'y');
    cluster.run(20);
    const stamps = cluster.leader?.disk.durable.map(({ stamp }) => stamp) ?? [];
    expect(stamps).toEqual([...stamps].sort((x, y) => x - y));
    expect(stamps.at(-1)).toBeGreaterThanOrEqual(5_000_000);
  });

  it('takes one disk operation in a group of one', () => {
    const harness = new EngineHarness({ voters: ['a'] });
    harness.tick();
    harness.completeAllWrites();
    harness.step({ type: 'propose', drafts: [command('x')] });
    expect(harness.engine.commit).toBe(2);
    harness.completeWrite();
    expect(harness.engine.commit).toBe(3);
  });
});
