import { describe, expect, it } from 'vitest';
import { Cluster } from '../support/cluster.ts';
import { ack, EngineHarness, heartbeatReply, messages, messagesTo } from '../support/engine-harness.ts';
import { command, key, TIMING } from '../support/members.ts';

/** Returns a three-node cluster led by a, with a committed entry. */
function clusterWithLeader(): Cluster {
  const cluster = new Cluster();
  cluster.elect('a');
  cluster.propose('a', 'x');
  cluster.run(10);
  return cluster;
}

const readyIds = (effects: readonly { type: string }[]): string[] =>
  effects.map(({ type }) => type).filter((type) => type === 'read-ready' || type === 'read-failed');

describe('strong reads (Raft §8, Thesis §6.4)', () => {
  it('are answered at the leader and at a follower with the commit index at the time of the request', () => {
    const cluster = clusterWithLeader();
    const [atLeader, atFollower] = [cluster.read('a'), cluster.read('b')];
    cluster.run(10);
    expect(cluster.node('a').ready.get(atLeader)?.index).toBe(3);
    expect(cluster.node('b').ready.get(atFollower)?.index).toBe(3);
  });

  it('H9: wait until an entry of the leader’s own term is committed', () => {
    const harness = new EngineHarness({ log: [1, 1], commit: 1 });
    harness.winElection();
    harness.completeAllWrites();
    harness.step({ type: 'read', id: 1 });
    expect(readyIds(harness.step({ type: 'turn-end' }))).toEqual([]);
    // An earlier leader's entries are on a majority, but that does not show which of them that leader had
    // committed.
    harness.receive('b', ack(2, 3));
    expect(harness.engine.commit).toBe(1);
    const [early] = messagesTo(harness.step({ type: 'turn-end' }), 'b');
    const round = early?.type === 'heartbeat' ? early.round : 0;
    expect(readyIds(harness.receive('b', heartbeatReply(2, round, 3)))).toEqual([]);
    harness.receive('b', ack(2, 4));
    const [sent] = messagesTo(harness.step({ type: 'turn-end' }), 'b');
    const answered = harness.receive('b', heartbeatReply(2, sent?.type === 'heartbeat' ? sent.round : -1, 4));
    expect(answered).toContainEqual(expect.objectContaining({ type: 'read-ready', id: 1, index: 4 }));
  });

  it('are not confirmed by an answer to an older round', () => {
    const harness = new EngineHarness();
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 2));
    harness.step({ type: 'read', id: 1 });
    const first = messages(harness.step({ type: 'turn-end' }))[0];
    const old = first?.type === 'heartbeat' ? first.round : -1;
    harness.receive('b', heartbeatReply(2, old, 2));
    harness.step({ type: 'read', id: 2 });
    const second = messages(harness.step({ type: 'turn-end' }))[0];
    expect(readyIds(harness.receive('c', heartbeatReply(2, old, 2)))).toEqual([]);
    const round = second?.type === 'heartbeat' ? second.round : -1;
    expect(round).toBeGreaterThan(old);
    expect(readyIds(harness.receive('c', heartbeatReply(2, round, 2)))).toEqual(['read-ready']);
  });

  it('that arrive while a round is in flight share the next one', () => {
    const harness = new EngineHarness();
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 2));
    const rounds = new Set<number>();
    for (let id = 1; id <= 5; id++) {
      harness.step({ type: 'read', id });
      for (const sent of messages(harness.step({ type: 'turn-end' }))) {
        if (sent.type === 'heartbeat') rounds.add(sent.round);
      }
    }
    const round = Math.max(...rounds);
    expect(rounds.size).toBe(1);
    expect(readyIds(harness.receive('b', heartbeatReply(2, round, 2)))).toHaveLength(1);
    const next = messages(harness.step({ type: 'turn-end' }))[0];
    const answered = harness.receive('b', heartbeatReply(2, next?.type === 'heartbeat' ? next.round : -1, 2));
    expect(readyIds(answered)).toHaveLength(4);
  });

  it('H9: are not answered by a leader that is cut off, while another one commits', () => {
    const cluster = clusterWithLeader();
    cluster.isolate('a');
    const stale = cluster.read('a');
    cluster.run(TIMING.electionMinMs - 10);
    cluster.campaign('b');
    cluster.propose('b', 'y');
    cluster.run(TIMING.electionMaxMs);
    cluster.heal();
    cluster.run(TIMING.electionMaxMs);
    expect(cluster.node('a').ready.has(stale)).toBe(false);
    expect(cluster.node('a').failed.has(stale)).toBe(true);
  });

  it('H34: are not answered by a leader that was stopped for three election timeouts', () => {
    const cluster = clusterWithLeader();
    cluster.pause('a');
    cluster.run(3 * TIMING.electionMaxMs);
    cluster.propose(cluster.leader?.name ?? '', 'y');
    cluster.run(10);
    let asked = 0;
    cluster.resume('a', () => {
      asked = cluster.read('a');
    });
    expect(cluster.node('a').failed.has(asked)).toBe(true);
    cluster.run(50);
    expect(cluster.node('a').ready.has(asked)).toBe(false);
  });

  it('H34: are confirmed again by a leader whose pause went unnoticed', () => {
    const cluster = clusterWithLeader();
    cluster.pause('a');
    cluster.run(TIMING.electionMinMs / 2);
    let asked = 0;
    cluster.resume('a', () => {
      asked = cluster.read('a');
    });
    expect(cluster.node('a').ready.has(asked)).toBe(false);
    cluster.run(10);
    expect(cluster.node('a').ready.get(asked)?.index).toBe(3);
  });

  it('H9: of a follower’s earlier process are not confused with those of its current one', () => {
    const cluster = clusterWithLeader();
    cluster.deliveryDelays = (_from, _to, { type }) => (type === 'heartbeat-reply' ? [] : [1]);
    cluster.read('b');
    cluster.run(5);
    // The leader has begun a heartbeat round for the read at commit index 3, and no follower has answered
    // yet.
    cluster.restart('b');
    cluster.propose('a', 'y');
    cluster.run(25);
    expect(cluster.node('a').engine.commit).toBe(4);
    // Read ids restart with the process.
    const again = cluster.read('b');
    cluster.deliveryDelays = () => [1];
    cluster.run(60);
    expect(cluster.node('b').ready.get(again)?.index).toBe(4);
  });

  it('H13: of a follower are not confirmed by the late reply to an earlier read', () => {
    const cluster = clusterWithLeader();
    cluster.deliveryDelays = (_from, _to, { type }) => [type === 'read-index-reply' ? 30 : 1];
    const early = cluster.read('b');
    cluster.run(10);
    cluster.propose('a', 'y');
    cluster.run(10);
    const late = cluster.read('b');
    cluster.run(60);
    const { ready } = cluster.node('b');
    expect([ready.get(early)?.index, ready.get(late)?.index]).toEqual([3, 4]);
  });

  it('of a follower succeed at a retry if every reply takes longer than an election timeout', () => {
    const cluster = clusterWithLeader();
    const { ready, failed } = cluster.node('b');
    const readFor = (replyMs: number) => {
      cluster.deliveryDelays = (_from, _to, { type }) => [type === 'read-index-reply' ? replyMs : 1];
      const id = cluster.read('b');
      cluster.run(3 * TIMING.electionMinMs);
      return ready.has(id) ? 'ready' : failed.has(id) && 'failed';
    };
    const slowMs = 2 * TIMING.electionMinMs;
    expect([slowMs, slowMs, slowMs].map(readFor)).toEqual(['failed', 'ready', 'ready']);
    // A prompt reply restores the short timeout, after which a lost request is sent again.
    expect([1, slowMs].map(readFor)).toEqual(['ready', 'failed']);
  });

  it('of a follower fail when its bond to the leader ends, and after an election timeout of silence', () => {
    const cluster = clusterWithLeader();
    cluster.cut('b', 'a');
    const lost = cluster.read('b');
    cluster.run(TIMING.electionMinMs + 5);
    expect(cluster.node('b').failed.has(lost)).toBe(true);
    const unbound = cluster.read('b');
    cluster.unbond('a', 'b');
    expect(cluster.node('b').failed.has(unbound)).toBe(true);
    const refused = cluster.read('b');
    expect(cluster.node('b').failed.has(refused)).toBe(true);
  });

  it('return the group time of the newest committed entry, not of an uncommitted one', () => {
    const cluster = clusterWithLeader();
    const { stamp } = cluster.node('a').disk.durable[2] ?? { stamp: -1 };
    cluster.deliveryDelays = (_from, _to, { type }) => (type === 'append' ? [] : [1]);
    cluster.wallOffsetOf = () => 9_000_000;
    cluster.propose('a', 'never committed');
    const read = cluster.read('b');
    cluster.run(10);
    expect(cluster.node('b').ready.get(read)).toMatchObject({ index: 3, stamp });
  });

  it('count only voters', () => {
    const harness = new EngineHarness({ learners: ['d', 'e'] });
    for (const peer of ['d', 'e']) harness.step({ type: 'bonded', peer: key(peer), boot: '1' });
    // A node that lost its disk is a different member.
    harness.step({ type: 'bonded', peer: key('c', 1), boot: '1' });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 2));
    harness.step({ type: 'read', id: 1 });
    harness.step({ type: 'turn-end' });
    for (const peer of ['d', 'e'])
      expect(readyIds(harness.receive(peer, heartbeatReply(2, 9, 2)))).toEqual([]);
    const reply = heartbeatReply(2, 9, 2);
    expect(readyIds(harness.step({ type: 'message', from: key('c', 1), message: reply }))).toEqual([]);
    expect(readyIds(harness.receive('b', heartbeatReply(2, 9, 2)))).toEqual(['read-ready']);
  });

  it('need no round in a group of one', () => {
    const harness = new EngineHarness({ voters: ['a'] });
    harness.tick();
    harness.completeAllWrites();
    harness.step({ type: 'propose', drafts: [command('x')] });
    harness.completeAllWrites();
    harness.step({ type: 'read', id: 1 });
    expect(readyIds(harness.step({ type: 'turn-end' }))).toEqual(['read-ready']);
  });
});
