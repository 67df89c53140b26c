import { expect, it } from 'vitest';
import { bulkWrite, items, type KvCluster, type KvMember } from '../../src/kv-cluster.ts';
import { compactedCluster } from '../../src/kv-rows.ts';

/** Slightly more than five seconds, the interval at which a node checks whether its log can be compacted. */
const LEASE_CHECK_MS = 6_000;
const LEASE_MS = 60_000;

/**
 * A checkpoint commit that blocks in the read-only node's store, as on a hung disk. The sync session keeps
 * installing until the commit completes.
 */
interface BlockedCommit {
  readonly cluster: KvCluster;
  readonly reader: KvMember;
  /** Lets the commit continue. */
  end(): void;
}

/**
 * Sets up a read-only node (reader) that is stuck installing a checkpoint. The voters have since taken two
 * more checkpoints, but still keep the log after the reader's checkpoint.
 */
async function blockInstall(): Promise<BlockedCommit & { readonly index: number }> {
  const cluster = await compactedCluster(bulkWrite(items(2_000)));
  const { sim, ids } = cluster;
  const { checkpoints } = cluster.member('n1').group;
  const index = checkpoints.list().at(-1)?.anchor.index ?? 0;
  const reader = await cluster.addReader('r1');
  const store = cluster.store('r1');
  const commit = store.commit.bind(store);
  const held: (() => void)[] = [];
  store.commit = (manifest, done) => {
    held.push(() => commit(manifest, done));
  };
  expect(await sim.runUntil(() => held.length > 0, 20_000), cluster.describe()).toBe(true);
  for (const key of ['a', 'b']) {
    await cluster.writeEach([{ op: 'del', keys: [key] }]);
    await sim.complete(checkpoints.take(), 60_000);
  }
  await sim.runFor(2 * LEASE_CHECK_MS);
  const firsts = ids.map((id) => cluster.member(id).group.status().log.first);
  expect(firsts, cluster.describe()).toEqual(ids.map(() => index + 1));
  const end = (): void => {
    store.commit = commit;
    for (const go of held.splice(0)) go();
  };
  return { cluster, reader, end, index };
}

const ENDS: readonly (readonly [string, number, (held: BlockedCommit) => void])[] = [
  ['as soon as that is done', LEASE_CHECK_MS, ({ end }) => end()],
  // The sync session's final message uses the bulk lane and may be lost with the connection. The checkpoint
  // lease then ends only when it expires.
  ['when that has ended with its node', LEASE_MS + LEASE_CHECK_MS, ({ reader }) => void reader.node.close()],
];

it.each(ENDS)(
  'H27: the log that voters keep for a session is released %s, within %i ms',
  async (_, withinMs, endIt) => {
    const held = await blockInstall();
    const { cluster, index } = held;
    endIt(held);
    const cut = (): boolean =>
      cluster.ids.every((id) => cluster.member(id).group.status().log.first > index + 1);
    expect(await cluster.sim.runUntil(cut, withinMs), cluster.describe()).toBe(true);
  },
);
