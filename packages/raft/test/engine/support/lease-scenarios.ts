import { Cluster } from './cluster.ts';

const LEASE_MS = 90;

/** Reads from node a every millisecond, while the first other node to become leader commits an entry. */
function readDuringFailover(cluster: Cluster): void {
  let proposed = false;
  for (let i = 0; i < 200; i++) {
    const other = ['b', 'c'].find((name) => cluster.node(name).engine.role === 'leader');
    if (other !== undefined && !proposed) {
      cluster.propose(other, 'elsewhere');
      proposed = true;
    }
    cluster.read('a');
    cluster.run(1);
  }
}

function clusterWithLeader(seed: number): Cluster {
  const cluster = new Cluster({ seed, tune: { leaseMs: LEASE_MS } });
  cluster.elect('a');
  cluster.propose('a', 'x');
  cluster.run(100);
  return cluster;
}

/**
 * The voter that a's lease depends on restarts and is cut off from a. Then c, which has never received a
 * message from a, campaigns.
 */
export function runRestartedVoter(seed: number): void {
  const cluster = clusterWithLeader(seed);
  cluster.isolate('c');
  cluster.run(400);
  cluster.partition(['a'], ['b', 'c']);
  cluster.restart('b');
  readDuringFailover(cluster);
}

/**
 * Node a is paused until another leader has committed an entry. It then reads during its grace period, cut
 * off from the others.
 */
export function runPausedLeader(seed: number): void {
  const cluster = clusterWithLeader(seed);
  cluster.isolate('a');
  cluster.pause('a');
  cluster.runUntil(() => cluster.node('b').engine.commit > cluster.node('a').engine.commit);
  cluster.resume('a');
  readDuringFailover(cluster);
}

/** Replies to node a take most of an election timeout, and then all messages from a are lost. */
export function runSlowAnswers(seed: number): void {
  const cluster = clusterWithLeader(seed);
  cluster.deliveryDelays = (_, to) => [to === 'a' ? 75 : 1];
  cluster.run(300);
  cluster.cut('a', 'b');
  cluster.cut('a', 'c');
  readDuringFailover(cluster);
}
