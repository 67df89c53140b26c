import { often } from '@smalti/config/thorough';
import type { DiskOperationKind, SimDisk, Simulation } from '@smalti/simulator';
import type { DiskNode, StoreName } from './disk-node.ts';
import { MAX_SYNC_MS, MAX_TURN_MS, slowSyncs, slowTurns } from './slowness.ts';

export const FAULT_MS = often(5, 15) * 60_000;

interface Target {
  readonly sim: Simulation;
  readonly victim: DiskNode;
  /** The ids of the other nodes, with the leader first. */
  readonly peers: readonly string[];
  /** Counts a disk operation or a message that has met the fault. */
  hit(): void;
}

/** Starts a fault that will last `FAULT_MS`, and returns the function that ends it. */
type Fault = (target: Target) => () => void;

export const FAULTS = {
  'the log hangs': delayDisk('log', FAULT_MS),
  'the log is slow': delayDisk('log', 200),
  'the log is very slow': delayDisk('log', 4_000),
  'the log is full': failDisk('log', 'full', ['write', 'allocate']),
  'the log fails its reads': failDisk('log', 'io', ['read']),
  'the checkpoint store hangs': delayDisk('checkpoint store', FAULT_MS),
  'the checkpoint store is slow': delayDisk('checkpoint store', 200),
  'the checkpoint store is full': failDisk('checkpoint store', 'full', ['write', 'allocate']),
  'the checkpoint store fails its reads': failDisk('checkpoint store', 'io', ['read']),
  'the links are cut': cutPeerLinks,
  'the link to the leader is cut': (target) => cutPeerLinks({ ...target, peers: target.peers.slice(0, 1) }),
  'the links are slow': throttlePeerLinks,
  'the application leaks': leak,
  'syncs are slow': slowHost(MAX_SYNC_MS, 0),
  'the event loop is busy': slowHost(0, MAX_TURN_MS),
  'syncs are slow and the event loop is busy': slowHost(MAX_SYNC_MS, MAX_TURN_MS),
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

/** Makes each asynchronous disk operation take `ms`, or until the end of the fault. */
function delayDisk(store: StoreName, ms: number): Fault {
  return ({ sim, victim, hit }) => {
    const { disk } = victim.volumes[store];
    const { latency } = disk;
    const endAt = sim.now + FAULT_MS;
    disk.latency = (operation) => {
      hit();
      return Math.min(ms, endAt - sim.now) + latency(operation);
    };
    return () => {
      disk.latency = latency;
    };
  };
}

/** Makes each sync and each event loop turn take nearly these durations. */
function slowHost(syncMs: number, turnMs: number): Fault {
  return ({ sim, victim, hit }) => {
    const nearly = (ms: number) => (): number => {
      hit();
      return sim.random.between(0.9, 1) * ms;
    };
    const endSyncs = syncMs > 0 ? slowSyncs(victim, nearly(syncMs)) : null;
    const endTurns = turnMs > 0 ? slowTurns(sim, victim, nearly(turnMs)) : null;
    return () => {
      endSyncs?.();
      endTurns?.();
    };
  };
}

function failDisk(store: StoreName, code: 'full' | 'io', kinds: readonly DiskOperationKind[]): Fault {
  return ({ victim, hit }) => {
    const disk: SimDisk = victim.volumes[store].disk;
    for (const kind of kinds) disk.fail({ kind, code, times: Number.POSITIVE_INFINITY });
    const unsubscribe = disk.onOperation(({ kind }, stage) => {
      if (stage === 'applied' && kinds.includes(kind)) hit();
    });
    return () => {
      unsubscribe();
      disk.clearFaults();
    };
  };
}

/** Fills four fifths of the heap, which is more than a node may use. */
function leak({ victim: { id, heap }, hit }: Target): () => void {
  if (heap === null) throw new Error(`${id} has no simulated heap`);
  heap.setApplication({ heapBytes: 0.8 * heap.limit });
  hit();
  return () => heap.setApplication({});
}

/** Cuts the links to the peers. Clients still reach the victim. */
function cutPeerLinks({ sim: { network }, victim, peers, hit }: Target): () => void {
  for (const peer of peers) network.cut(victim.id, peer);
  const unsubscribe = network.onCut((...ends) => {
    if (ends.includes(victim.id)) hit();
  });
  return () => {
    unsubscribe();
    network.heal();
  };
}

/** Gives the links to the peers 64 kbit/s and a round trip of about 300 ms. */
function throttlePeerLinks({ sim: { network }, victim, peers, hit }: Target): () => void {
  const set = (conditions: Parameters<typeof network.setDirection>[2]): void => {
    for (const peer of peers) {
      network.setDirection(victim.id, peer, conditions);
      network.setDirection(peer, victim.id, conditions);
    }
  };
  set({ delay: [100, 200], bytesPerMs: 8 });
  const { carry } = network;
  network.carry = (from, to, ...rest) => {
    if (from === victim.id && Number.isFinite(network.conditionsOf(from, to).bytesPerMs)) hit();
    return carry.call(network, from, to, ...rest);
  };
  return () => set({});
}
