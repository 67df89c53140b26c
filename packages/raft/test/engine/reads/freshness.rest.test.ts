import { often } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { Chaos } from '../support/chaos.ts';
import { Cluster } from '../support/cluster.ts';
import { ack, EngineHarness, heartbeatReply, messagesTo } from '../support/engine-harness.ts';
import { TIMING } from '../support/members.ts';

/** Returns a cluster led by a, with a committed entry. */
function clusterWithLeader(size = 3): Cluster {
  const cluster = new Cluster({ size });
  cluster.elect('a');
  cluster.propose('a', 'x');
  cluster.run(10);
  return cluster;
}

/** Returns the age of the node's commit index, by its own clock. */
function ageAt(cluster: Cluster, name: string): number {
  const node = cluster.node(name);
  return cluster.readClock(node) - (node.engine.stalenessBound?.at ?? Number.NEGATIVE_INFINITY);
}

describe('the freshness of a state', () => {
  it('is unknown until a quorum has answered a round that began after an entry of the term was committed', () => {
    const harness = new EngineHarness();
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', heartbeatReply(2, 1, 1));
    expect(harness.engine.stalenessBound).toBeNull();
    harness.receive('b', ack(2, 2));
    const [sent] = messagesTo(harness.tick(), 'b');
    const begun = harness.now;
    harness.now += 7;
    expect(harness.engine.stalenessBound).toBeNull();
    harness.receive('b', heartbeatReply(2, sent?.type === 'heartbeat' ? sent.round : -1, 2));
    expect(harness.engine.stalenessBound).toEqual({ at: begun, index: 2 });
  });

  it('is known to a leader and its followers by heartbeats alone, to within a few of them', () => {
    const cluster = clusterWithLeader();
    cluster.run(5 * TIMING.heartbeatMs);
    for (let i = 0; i < 20; i++) {
      cluster.run(7);
      expect(ageAt(cluster, 'a')).toBeLessThanOrEqual(TIMING.heartbeatMs + 3);
      for (const name of ['b', 'c']) {
        expect(ageAt(cluster, name)).toBeLessThanOrEqual(3 * TIMING.heartbeatMs + 3);
      }
    }
  });

  it('is known to a distant follower while strong reads start many rounds within its round trip', () => {
    const cluster = clusterWithLeader();
    cluster.run(5 * TIMING.heartbeatMs);
    const roundTripMs = 80;
    cluster.deliveryDelays = (from, to) => [from === 'c' || to === 'c' ? roundTripMs / 2 : 0.25];
    for (let ms = 0; ms < 5 * roundTripMs; ms += 0.5) {
      cluster.read('a');
      cluster.run(0.5);
      expect(ageAt(cluster, 'c')).toBeLessThanOrEqual(2.5 * roundTripMs);
    }
  });

  it('is known at once in a group of one', () => {
    const cluster = clusterWithLeader(1);
    cluster.run(TIMING.heartbeatMs);
    expect(ageAt(cluster, 'a')).toBeLessThanOrEqual(TIMING.heartbeatMs);
  });

  it('is known to a follower from its own strong read', () => {
    const cluster = clusterWithLeader();
    cluster.deliveryDelays = (_from, _to, { type }) => (type === 'heartbeat-reply' ? [3] : [1]);
    const asked = cluster.readClock(cluster.node('b'));
    const read = cluster.read('b');
    cluster.runUntil(() => cluster.node('b').ready.has(read));
    expect(cluster.node('b').engine.stalenessBound?.at).toBeGreaterThanOrEqual(asked);
  });

  it('H34: ages by the time for which a node was paused', () => {
    const cluster = clusterWithLeader();
    cluster.run(5 * TIMING.heartbeatMs);
    for (const name of ['a', 'b']) {
      cluster.pause(name);
      cluster.run(60_000);
      cluster.resume(name, () => expect(ageAt(cluster, name)).toBeGreaterThanOrEqual(60_000));
      cluster.run(20 * TIMING.electionMaxMs);
    }
  });

  it('ages on both sides of a partition in which nothing commits', () => {
    const cluster = clusterWithLeader();
    cluster.run(5 * TIMING.heartbeatMs);
    cluster.partition(['a'], ['b'], ['c']);
    cluster.run(1000);
    for (const name of ['a', 'b', 'c']) expect(ageAt(cluster, name)).toBeGreaterThanOrEqual(990);
  });

  it('is never overestimated, in any history', () => {
    const seeds = often(10, 40);
    let known = 0;
    for (let seed = 1000; seed < 1000 + seeds; seed++) {
      known += new Chaos({ size: seed % 2 === 0 ? 3 : 5, seed }).cluster.checker.stalenessBoundCount;
    }
    expect(known).toBeGreaterThan(25 * seeds);
  });
});
