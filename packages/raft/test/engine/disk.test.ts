import { describe, expect, it } from 'vitest';
import { Cluster } from './support/cluster.ts';
import { ack, append, at, EngineHarness, heartbeat, messages, persists } from './support/engine-harness.ts';
import { command, createLogMetadata, TIMING } from './support/members.ts';

function clusterWithLeader(size = 3): Cluster {
  const cluster = new Cluster({ size });
  cluster.elect('a');
  cluster.propose('a', 'x');
  cluster.run(30);
  return cluster;
}

describe('disks', () => {
  it('H29: a leader whose disk hangs steps down, and another one takes over', () => {
    const cluster = clusterWithLeader();
    cluster.node('a').disk.held = true;
    cluster.propose('a', 'y');
    cluster.run(TIMING.diskStallMs + 5);
    expect(cluster.node('a').engine.role).toBe('follower');
    cluster.runUntil(() => cluster.leader !== undefined);
    expect(cluster.leader?.name).not.toBe('a');
    // Node a does not campaign either while its disk is stalled.
    cluster.crash('b');
    cluster.run(10 * TIMING.electionMaxMs);
    expect(cluster.node('a').engine.role).toBe('follower');
    cluster.restart('b');
    cluster.release('a');
    cluster.run(5 * TIMING.electionMaxMs);
    expect(cluster.node('a').engine.commit).toBe(cluster.leader?.engine.commit);
  });

  it('H29: a leader whose disk stays slow transfers leadership to a faster follower', () => {
    const cluster = new Cluster({ tune: { diskStallMs: 1_000 } });
    cluster.elect('a');
    while (cluster.leader?.name === 'a' && cluster.now < 6_000) {
      cluster.node('a').disk.held = true;
      cluster.propose('a', 'x');
      cluster.run(400);
      cluster.release('a');
      cluster.run(20);
    }
    expect(cluster.leader?.name).toMatch(/^[bc]$/);
    expect(cluster.now).toBeGreaterThan(5_000);
  });

  it('H29: entries that a leader with a hung disk replicated to a majority are not lost', () => {
    const cluster = clusterWithLeader();
    cluster.node('a').disk.held = true;
    const [entry] = cluster.propose('a', 'y');
    cluster.run(10);
    cluster.crash('a');
    cluster.runUntil(() => (cluster.leader?.engine.commit ?? 0) > (entry?.index ?? 0));
    expect(cluster.leader?.disk.durable[(entry?.index ?? 0) - 1]?.frame).toEqual(entry?.frame);
  });

  it('H32: a leader whose disk is full steps down, refuses writes, and leads again if no other node can', () => {
    const cluster = clusterWithLeader();
    cluster.node('a').disk.full = true;
    cluster.propose('a', 'y');
    cluster.run(5);
    const { engine } = cluster.node('a');
    expect(engine.view).toMatchObject({ role: 'follower', isDiskFull: true });
    cluster.propose('a', 'z');
    expect(cluster.node('a').refused).toBe(1);
    cluster.runUntil(() => cluster.leader !== undefined);
    expect(cluster.leader?.name).not.toBe('a');
    cluster.freeDiskSpace('a');
    cluster.run(5 * TIMING.heartbeatMs);
    expect(engine.view.isDiskFull).toBe(false);
    expect(engine.commit).toBe(cluster.leader?.engine.commit);
    expect(cluster.leader?.name).not.toBe('a');
  });

  it('H23: no acknowledged entry is lost when every disk is full, and the group resumes once there is space', () => {
    const cluster = clusterWithLeader();
    for (const node of cluster.nodes.values()) node.disk.full = true;
    cluster.propose('a', 'y');
    cluster.run(10 * TIMING.electionMaxMs);
    expect(cluster.leader).toBeUndefined();
    for (const node of cluster.nodes.values()) {
      expect(node.disk.durable).toHaveLength(3);
      cluster.freeDiskSpace(node.name);
    }
    cluster.runUntil(() => (cluster.leader?.engine.commit ?? 0) > 3, 10 * TIMING.electionMaxMs);
  });

  it('H23: a follower whose disk is full catches up when it has space, without an election', () => {
    const cluster = clusterWithLeader();
    cluster.node('b').disk.full = true;
    for (let i = 0; i < 5; i++) cluster.propose('a', `${i}`);
    cluster.run(200);
    expect(cluster.node('a').engine.commit).toBe(8);
    expect(cluster.node('b').engine.commit).toBe(3);
    cluster.freeDiskSpace('b');
    cluster.run(5 * TIMING.heartbeatMs);
    expect(cluster.node('b').engine.commit).toBe(8);
    expect(cluster.leader?.name).toBe('a');
  });

  it('H23: refused writes and all later ones are void, and their completions are ignored', () => {
    const harness = new EngineHarness();
    harness.receive('b', append(2, at(1, 1), [2]));
    harness.receive('b', append(2, at(2, 2), [2]), 'slow');
    harness.receive('b', append(2, at(3, 2), [2]), 'slow');
    const [first = 0, second = 0] = harness.writes;
    const shape = createLogMetadata([...harness.entries, ...append(2, at(1, 1), [2]).entries]);
    const voided = harness.step({ type: 'disk-full', seq: first, shape });
    expect(messages(voided)).toEqual([]);
    expect(harness.engine.view).toMatchObject({ last: at(2, 2), durable: 2, isDiskFull: true });
    expect(harness.step({ type: 'disk-full', seq: second, shape })).toEqual([]);
    expect(harness.step({ type: 'persisted', seq: second })).toEqual([]);
    expect(harness.engine.view.durable).toBe(2);
    // A later write is attempted again, and its success shows that there is free space.
    harness.receive('b', append(2, at(2, 2), [2, 2]), 'slow');
    expect(messages(harness.step({ type: 'persisted', seq: harness.writes.at(-1) ?? 0 }))).toEqual([
      ack(2, 4),
    ]);
    expect(harness.engine.view.isDiskFull).toBe(false);
  });

  it('H5: a vote that the disk refuses is not sent, and is written before any other message of its term', () => {
    const harness = new EngineHarness();
    const vote = { type: 'vote', transfer: false, term: 2 as never, last: at(1, 1) } as const;
    harness.receive('b', vote, 'slow');
    harness.step({
      type: 'disk-full',
      seq: harness.writes[0] ?? 0,
      shape: createLogMetadata(harness.entries),
    });
    expect(messages(harness.receive('b', vote, 'slow'))).toEqual([]);
    const back = harness.step({ type: 'space-back' });
    expect(messages(back)).toEqual([]);
    expect(persists(back)[0]?.hardState).toMatchObject({ term: 2, vote: expect.stringContaining('b@') });
    // No other candidate gets the vote of that term.
    harness.receive('c', vote, 'slow');
    expect(messages(harness.step({ type: 'persisted', seq: harness.writes.at(-1) ?? 0 }))).toMatchObject([
      { type: 'vote-reply', granted: false },
    ]);
  });

  it('H20: messages that wait for a hung disk are limited, and the newest are kept', () => {
    const harness = new EngineHarness();
    harness.receive('b', heartbeat(2, 1, 1), 'slow');
    for (let round = 2; round <= 5000; round++) {
      expect(messages(harness.receive('b', heartbeat(2, 1, round), 'slow'))).toEqual([]);
    }
    const output = messages(harness.completeWrite());
    expect(output.length).toBeLessThanOrEqual(1024);
    expect(output.at(-1)).toMatchObject({ type: 'heartbeat-reply', round: 5000 });
    expect(messages(harness.receive('b', heartbeat(2, 1, 5001), 'slow'))).toHaveLength(1);
  });

  it('H38: a completion vouches for nothing that was truncated since the write was submitted', () => {
    const harness = new EngineHarness();
    harness.receive('b', append(2, at(1, 1), [2, 2, 2]), 'slow');
    harness.receive('c', append(3, at(2, 2), [3, 3]), 'slow');
    // The first write had entries 2 to 4, and the second truncated from 3.
    expect(messages(harness.completeWrite())).not.toContainEqual(expect.objectContaining({ match: 4 }));
    expect(harness.engine.view.durable).toBe(2);
    harness.completeAllWrites();
    expect(harness.engine.view.durable).toBe(4);
  });

  it('H45: not even if the same entry is appended again', () => {
    const harness = new EngineHarness();
    harness.receive('b', append(2, at(1, 1), [2, 2]), 'slow');
    harness.receive('c', append(3, at(1, 1), [3]), 'slow');
    // A leader that holds the entries of term 2 writes them anew.
    harness.receive('b', append(4, at(1, 1), [2, 2]), 'slow');
    harness.completeWrite();
    expect(harness.engine.view.durable).toBe(1);
    harness.completeWrite();
    expect(harness.engine.view.durable).toBe(1);
    expect(messages(harness.completeWrite())).toContainEqual(ack(4, 3));
  });

  it('H38: a truncation lowers the durable index immediately, although the disk still has the entries', () => {
    const harness = new EngineHarness({ log: [1, 1, 1] });
    harness.receive('b', append(2, at(2, 1), [2]), 'slow');
    expect(harness.engine.view.durable).toBe(2);
  });

  it('accept many batches while one write is in flight, as one log', () => {
    const cluster = clusterWithLeader();
    cluster.node('a').disk.held = true;
    for (let i = 0; i < 10; i++) cluster.propose('a', `${i}`);
    cluster.run(10);
    expect(cluster.node('a').engine.commit).toBe(3);
    cluster.release('a');
    expect(cluster.node('a').engine.commit).toBe(13);
    cluster.input(cluster.node('a'), { type: 'propose', drafts: [command('last')] });
  });
});
