import { describe, expect, it } from 'vitest';
import { Cluster } from '../support/cluster.ts';
import { configuration, key, TIMING } from '../support/members.ts';

const { electionMinMs } = TIMING;
const ROOMY = { maxAppendBytes: 1 << 20, maxInflightBytes: 1 << 24, windowBytes: 1 << 25 };

/** Returns the voters a, b and c, led by a, and the learner d, which has the whole log. */
function clusterWithLearner(): Cluster {
  const cluster = new Cluster({ size: 4, genesis: configuration(['a', 'b', 'c'], ['d']), tune: ROOMY });
  cluster.elect('a');
  cluster.run(electionMinMs);
  return cluster;
}

const keepsUp = (cluster: Cluster) => cluster.leader?.engine.view.peerOf(key('d'))?.keepsUp;
const promote = (cluster: Cluster) => cluster.change('a', [{ type: 'promote', node: 'd' }]);

describe('a learner', () => {
  it('keeps up if its lag is a round trip, however many entries that is', () => {
    const cluster = clusterWithLearner();
    cluster.deliveryDelays = (from, to) => [from === 'd' || to === 'd' ? 0.3 * electionMinMs : 1];
    for (let ms = 0; ms < 1.5 * electionMinMs; ms += 10) {
      cluster.propose('a', ...Array<string>(250).fill('x'));
      cluster.run(10);
      expect(keepsUp(cluster)).toBe(true);
    }
    const { commit, matchOf } = cluster.node('a').engine.view;
    expect(commit - (matchOf(key('d')) ?? commit)).toBeGreaterThan(1_000);
    expect(promote(cluster)).toBeTypeOf('number');
  });

  it('is refused a vote once it has lacked a single entry for an election timeout', () => {
    const cluster = clusterWithLearner();
    cluster.cut('d', 'a');
    cluster.propose('a', 'x');
    const { view } = cluster.node('a').engine;
    cluster.runUntil(() => cluster.node('a').engine.view.commit > view.commit);
    cluster.run(electionMinMs - 2);
    expect(keepsUp(cluster)).toBe(true);
    cluster.run(52);
    expect(promote(cluster)).toEqual({
      reason: 'not-caught-up',
      text: expect.stringContaining('it lags by 150 ms, and must lag by less than electionMinMs (100 ms)'),
    });
  });

  it('does not keep up if it lacks the end of a burst, after which the group is idle', () => {
    const cluster = clusterWithLearner();
    cluster.propose('a', 'first');
    cluster.run(6);
    expect(cluster.node('a').engine.view.matchOf(key('d'))).toBe(cluster.node('a').engine.view.commit);
    cluster.cut('d', 'a');
    cluster.propose('a', 'second');
    cluster.run(2 * electionMinMs);
    expect(keepsUp(cluster)).toBe(false);
  });

  it('does not keep up if it has lagged for longer than the leader remembers', () => {
    const cluster = clusterWithLearner();
    cluster.cut('d', 'a');
    for (let i = 0; i < 100; i++) {
      cluster.propose('a', 'x');
      cluster.run(electionMinMs / 4);
    }
    expect(keepsUp(cluster)).toBe(false);
  });

  it('does not keep up with a new leader while it lacks entries of an earlier term', () => {
    const tune = { maxAppendBytes: 64, maxInflightBytes: 64 };
    const cluster = new Cluster({ size: 4, genesis: configuration(['a', 'b', 'c'], ['d']), tune });
    cluster.elect('a');
    cluster.cut('a', 'd');
    const entries = cluster.propose('a', ...Array<string>(30).fill('x'));
    cluster.run(2 * electionMinMs);
    cluster.crash('a');
    const { engine } = cluster.elect('b');
    cluster.runUntil(() => engine.view.peerOf(key('d'))?.mode === 'replicate', electionMinMs / 2);
    expect(engine.view.commit).toBeGreaterThan(entries.length);
    expect(keepsUp(cluster)).toBe(false);
    cluster.runUntil(() => keepsUp(cluster) === true);
  });
});
