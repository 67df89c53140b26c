import {
  EntryKind,
  type GroupLog,
  type Index,
  type LogStore,
  type MemberKey,
  type StoreCallback,
  type Term,
  type Transport,
  toClusterId,
  toGroupId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { bootstrapDelayMs } from '../../src/api/defaults.ts';
import { Bootstrap, type GenesisEntry } from '../../src/bootstrap/bootstrap.ts';
import type { ConnectedPeer } from '../../src/bootstrap/bootstrap-decision.ts';
import { StoredClusters } from '../../src/bootstrap/stored-clusters.ts';

const GROUP = toGroupId('ab'.repeat(32));
const LISTEN_MS = 5_000;

/** Returns a node with an empty directory that will bootstrap its own cluster. */
function createUninitializedNode(
  id: string,
  address = '',
  transport: Pick<Transport, 'isPlace'> = {},
  peers: string[] = [],
) {
  const sim = new Simulation({ seed: id });
  const written: GenesisEntry[] = [];
  const faults: string[] = [];
  const write: GroupLog['write'] = (_, done) => done(null);
  const options = {
    groups: [GROUP],
    configuredPeers: new Map([id, ...peers].map((each) => [toPeerId(each), address])),
    platform: sim.node(id).ports,
    preference: 'normal',
    bootstrap: true,
    cluster: null,
    hasLogOfCluster: () => false,
    bootstrapDelayMs: LISTEN_MS,
    log: { write },
    transport,
  };
  const self = `${id}@${toIncarnation('0'.repeat(32))}` as MemberKey;
  const bootstrapper = new Bootstrap(
    options as never,
    { self, note: () => {}, fail: ({ code }) => void faults.push(code) },
    {
      mayBootstrap: true,
      machineVersion: 1,
      earlierCheckpoints: [],
      discoveryDecision: () => null,
      activation: () => 0,
      connectedPeers: () =>
        peers.map(
          (peer) =>
            ({
              peer: { id: peer, incarnation: '1'.repeat(32), cluster: null },
              initialMembers: [] as readonly string[],
            }) as ConnectedPeer,
        ),
      incompatiblePeer: () => null,
      isEnded: () => faults.length > 0,
      onBootstrapped: (one) => written.push(one),
    },
  );
  bootstrapper.check();
  return { sim, bootstrapper, written, faults };
}

describe('a node without connected peers', () => {
  it('H5: bootstraps only after members of an existing cluster could have reached it', () => {
    const { sim, bootstrapper, written } = createUninitializedNode('n1');
    sim.runSync(LISTEN_MS - 1);
    expect(written).toHaveLength(0);
    expect(bootstrapper.waitStatus?.why).toContain('5 s after its start');
    sim.runSync(LISTEN_MS);
    expect(written).toHaveLength(1);
  });

  it('H5: does not bootstrap if a member reaches it first, since its disk may be missing', () => {
    const other = createUninitializedNode('n2');
    other.sim.runSync(LISTEN_MS);
    const [cluster] = other.written;
    const { sim, bootstrapper, written } = createUninitializedNode('n1');
    sim.runSync(LISTEN_MS - 1);
    bootstrapper.received(toPeerId('n2'), GROUP, cluster?.entry.frame ?? new Uint8Array(0), true);
    sim.runSync(2 * LISTEN_MS);
    expect(written.map(({ genesis }) => genesis)).toEqual([cluster?.genesis]);
  });

  it('bootstraps even if a peer sends an invalid genesis entry', () => {
    const { sim, bootstrapper, written } = createUninitializedNode('n1');
    bootstrapper.received(toPeerId('n2'), GROUP, Uint8Array.of(1, 2, 3), true);
    expect(written).toHaveLength(0);
    sim.runSync(LISTEN_MS);
    expect(written).toHaveLength(1);
  });

  it('records no address for itself if it was given a wildcard address', () => {
    const addressOf = (isPlace: boolean): string | undefined => {
      const { sim, written } = createUninitializedNode('n1', '0.0.0.0:9001', {
        isPlace: () => isPlace,
      });
      sim.runSync(LISTEN_MS);
      return written[0]?.genesis.configuration.voters[0]?.address;
    };
    expect([true, false].map(addressOf)).toEqual(['0.0.0.0:9001', '']);
  });

  it('listens first only if it can be dialled', () => {
    const store = { durable: true } as LogStore;
    const waits = ['n1:9001', ''].map((address) => bootstrapDelayMs(store, { address } as Transport));
    expect(waits).toEqual([8_000, 0]);
  });
});

it('a node does not bootstrap while it waits for a cluster that it has met to add it', () => {
  const other = createUninitializedNode('n9');
  other.sim.runSync(LISTEN_MS);
  const { sim, bootstrapper, written, faults } = createUninitializedNode('n1', '', {}, ['n2']);
  sim.runSync(LISTEN_MS - 1);
  bootstrapper.received(toPeerId('n9'), GROUP, other.written[0]?.entry.frame ?? new Uint8Array(0), false);
  expect(faults).toEqual([]);
  sim.runSync(3 * LISTEN_MS);
  expect([written, faults]).toEqual([[], ['ALREADY_BORN']]);
});

it('a directory is known to have the log of a cluster when its group is closed', () => {
  const cluster = toClusterId('c'.repeat(32));
  const clusters = new StoredClusters({} as LogStore, simHasher);
  const [slot, other] = [GROUP, toGroupId('cd'.repeat(32))];
  clusters.opened(slot, () => cluster);
  clusters.closed(slot);
  expect([clusters.holds(cluster, other), clusters.holds(cluster, slot)]).toEqual([true, false]);
});

it('a directory is known to have the log of a cluster although the genesis entry is compacted', async () => {
  const cluster = toClusterId('c'.repeat(32));
  const draft = { kind: EntryKind.configuration, payload: new Uint8Array(4) };
  const configurations = new Framer(cluster, simHasher).seal([draft], 40 as Index, 3 as Term, 1);
  const log = { configurations, close: (done: StoreCallback) => done(null) };
  const store = { groups: [GROUP], openGroup: (_: unknown, done: StoreCallback<unknown>) => done(null, log) };
  const clusters = new StoredClusters(store as unknown as LogStore, simHasher);
  await clusters.scan(() => false);
  const other = toGroupId('cd'.repeat(32));
  expect(clusters.holds(cluster, other)).toBe(true);
  expect(clusters.holds(toClusterId('d'.repeat(32)), other)).toBe(false);
});
