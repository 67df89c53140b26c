import type { Index } from '@smalti/core';
import { Cluster } from './cluster.ts';
import { hardState } from './members.ts';

/**
 * Reproduces Raft figure 8. The leader of term 4 replicates an entry of term 2 to a majority, but no entry of
 * its own term. It then crashes, and a node with an entry of term 3 at that index becomes leader.
 */
export function figure8(): { afterCopying: Index; cluster: Cluster } {
  const cluster = new Cluster({
    size: 5,
    logs: { a: [2], b: [2], e: [3] },
    // One entry per message.
    tune: { maxAppendBytes: 1 },
  });
  const a = cluster.node('a');
  cluster.crash('e');
  a.disk.hardState = hardState(3, null, 1);
  cluster.restart('a');
  cluster.deliveryDelays = (_from, to, message) => {
    const ofTerm4 = message.type === 'append' && message.entries.some(({ term }) => term === 4);
    return ofTerm4 && cluster.node(to).engine.view.last.index >= 2 ? [] : [1];
  };
  cluster.elect('a');
  cluster.run(60);
  for (const name of ['b', 'c', 'd']) {
    const at2 = cluster.node(name).disk.durable[1]?.term;
    if (at2 !== 2) throw new Error(`${name} holds term ${at2} at 2`);
  }
  const afterCopying = a.engine.commit;
  cluster.crash('a');
  cluster.deliveryDelays = () => [1];
  cluster.restart('e');
  // Node e campaigns twice: once to learn of term 4, and once to win.
  cluster.campaign('e');
  cluster.elect('e');
  cluster.restart('a');
  cluster.run(300);
  return { afterCopying, cluster };
}
