import assert from 'node:assert/strict';
import type { SmaltiClient } from '@smalti/client/internal';
import { RejectCommand, type SmaltiError } from '@smalti/core';
import { defineMachine, defineService, mapOf } from '@smalti/machine';
import { TestHosts } from 'smalti/internal';
import { DiskNode } from '../fault-matrix/disk-node.ts';
import type { SimHeap } from '../fault-matrix/sim-heap.ts';
import { SlowStart } from '../loading-cluster.ts';

const MIB = 2 ** 20;
const SMALL_HEAP_BYTES = 32 * MIB;
const LARGE_HEAP_BYTES = 4096 * MIB;

type Row = [key: string, value: string];

const MACHINES = {
  'the keyspace': undefined,
  'a defined machine': defineMachine({
    name: 'example.com/rows',
    state: { rows: mapOf<string>() },
    commands: { set: ({ rows }, [key, value]: Row) => void rows.set(key, value) },
    queries: {},
  }),
  'a service': defineService({
    name: 'example.com/rows',
    state: { rows: mapOf<string>() },
    commands: { set: ({ rows }, [key, value]: Row) => void rows.set(key, value) },
    queries: {},
  }),
};

export type MachineName = keyof typeof MACHINES;
export const MACHINE_NAMES = Object.keys(MACHINES) as MachineName[];

/** Whole nodes with simulated heaps. The last node has a small heap, and the others large ones. */
class Cluster {
  readonly nodes: DiskNode[];
  readonly #hosts: TestHosts;
  readonly #machine: (typeof MACHINES)[MachineName];
  #writeCount = 0;

  constructor(hosts: TestHosts, machineName: MachineName, size: number) {
    const machine = MACHINES[machineName];
    const peers = Array.from({ length: size }, (_, i) => `n${i + 1}`);
    this.#hosts = hosts;
    this.#machine = machine;
    this.nodes = peers.map((id) => new DiskNode(id, hosts, { peers, options: machine ? { machine } : {} }));
    for (const node of this.nodes)
      node.limitMemory(node === this.small ? SMALL_HEAP_BYTES : LARGE_HEAP_BYTES);
  }

  get first(): DiskNode {
    return this.nodes[0] as DiskNode;
  }

  get small(): DiskNode {
    return this.nodes.at(-1) as DiskNode;
  }

  boot(node: DiskNode): Promise<void> {
    return node.boot(this.#machine?.signature);
  }

  /** Starts a node, and returns once the first node sees it load its checkpoint. */
  async bootSlowly(node: DiskNode): Promise<SlowStart> {
    const start = new SlowStart();
    void node.boot(this.#machine?.signature, start);
    for (let i = 0; !this.first.status.members.some(({ loading }) => loading); i++, await this.sleep(10))
      assert.ok(i < 3_000, `${node.id} does not connect during its load`);
    return start;
  }

  async makeLeader(node: DiskNode): Promise<void> {
    if (node.status.role !== 'leader') await node.member.group.members.transfer(node.id);
    await this.sleep(1_000);
  }

  /** Writes a new row, and returns null or the error. */
  write(node: DiskNode, value = 'small'): Promise<SmaltiError | null> {
    const [api, key] = [node.process?.api as unknown, `key ${this.#writeCount++}`];
    const call =
      this.#machine === undefined
        ? (api as SmaltiClient).map('rows').set(key, value)
        : (api as { commands: { set(row: Row): Promise<unknown> } }).commands.set([key, value]);
    return call.then(
      () => null,
      (error: SmaltiError) => error,
    );
  }

  /** Writes through each of the nodes that runs, ten times a second. */
  async assertAcceptsWrites(seconds: number, nodes = this.nodes): Promise<void> {
    for (let i = 0; i < seconds * 10; i++, await this.sleep(100)) {
      for (const node of nodes.filter(({ process }) => process !== null)) {
        const error = await this.write(node);
        assert.equal(error, null, `${node.id} refuses a write: ${error?.message}`);
      }
    }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#hosts.time.simulation.schedule(ms, 'the test waits', resolve));
  }
}

/** A service reports the shortage as the reason of a rejection. */
function isOutOfMemory(error: SmaltiError | null): error is SmaltiError {
  if (error?.cause instanceof RejectCommand) return error.cause.reason === 'out-of-memory';
  return error?.code === 'OUT_OF_MEMORY';
}

function heapOf(node: DiskNode): SimHeap {
  return node.heap as SimHeap;
}

/** Takes the node beyond its memory limit, but not so far that it dies. */
function leak(node: DiskNode, where: 'in the heap' | 'in buffers' = 'in the heap'): void {
  const heap = heapOf(node);
  heap.setApplication(
    where === 'in the heap' ? { heapBytes: 0.8 * heap.limit } : { bufferBytes: 0.9 * heap.machine },
  );
}

/** Returns a scenario that runs in a started cluster, which its first node leads. */
function scenario(size: number, run: (cluster: Cluster) => Promise<void>) {
  return (seed: number, machine: MachineName): Promise<void> => {
    const hosts = new TestHosts(seed, Date.UTC(2030, 0, 1));
    hosts.time.simulation.network.set({ delay: [0.1, 1] });
    const startAndRun = async (): Promise<void> => {
      const cluster = new Cluster(hosts, machine, size);
      try {
        for (const node of cluster.nodes) await cluster.boot(node);
        await cluster.sleep(5_000);
        await cluster.makeLeader(cluster.first);
        await run(cluster);
      } finally {
        for (const host of hosts.time.simulation.nodes) host.kill();
      }
    };
    return hosts.time.drive(startAndRun());
  };
}

/**
 * Scenarios in which an application, or the state, fills the memory of voters. Each throws if the group
 * misbehaves.
 */
export const SCENARIOS = {
  'a follower leaks, dies, and restarts with its leak': scenario(3, async (cluster) => {
    const { first, small } = cluster;
    leak(small);
    await cluster.assertAcceptsWrites(1);
    assert.match(small.status.trouble ?? '', /^n3 is out of memory.*look for a leak/);
    assert.match(first.warnings.join('\n'), /^n3 is out of memory/m);
    small.crash();
    await cluster.sleep(5_000);
    await cluster.assertAcceptsWrites(1);
    await cluster.boot(small);
    // The restarted node refuses its own writes until it is connected to both peers.
    await cluster.assertAcceptsWrites(1, cluster.nodes.slice(0, 2));
    await cluster.assertAcceptsWrites(1);
    heapOf(small).setApplication({});
    await cluster.sleep(1_000);
    assert.equal(small.status.trouble, null);
  }),

  'a follower leaks, and dies again and again during its load': scenario(3, async (cluster) => {
    const { nodes, first, small } = cluster;
    await cluster.assertAcceptsWrites(0.2);
    await Promise.all(nodes.map(({ member }) => member.group.checkpoints.take()));
    await cluster.sleep(6_000);
    leak(small);
    await cluster.assertAcceptsWrites(0.5);
    for (let deaths = 0; deaths < 3; deaths++) {
      small.crash();
      heapOf(small).setApplication({});
      await cluster.sleep(5_000 * first.host.ports.random.next());
      await cluster.assertAcceptsWrites(0.3);
      const start = await cluster.bootSlowly(small);
      await cluster.assertAcceptsWrites(0.3);
      if (deaths === 2) start.resume();
    }
    await cluster.sleep(5_000);
    assert.equal(small.status.trouble, null);
    await cluster.assertAcceptsWrites(0.3);
  }),

  'a leader that leaks outside its heap hands over': scenario(3, async (cluster) => {
    const { first } = cluster;
    const { term } = first.status;
    leak(first, 'in buffers');
    await cluster.sleep(4_000);
    assert.equal(first.status.role, 'leader', 'the leader hands over before the shortage has lasted');
    await cluster.assertAcceptsWrites(3);
    assert.equal(first.status.role, 'follower', 'the crowded node still leads');
    await cluster.sleep(30_000);
    assert.equal(first.status.term, term + 1);
  }),

  'five voters do without two that leak, but not without three': scenario(5, async (cluster) => {
    const [first, second, third, fourth] = cluster.nodes as [DiskNode, DiskNode, DiskNode, DiskNode];
    leak(first);
    leak(second, 'in buffers');
    await cluster.sleep(7_000);
    await cluster.assertAcceptsWrites(0.5);
    assert.ok(!['n1', 'n2'].includes(fourth.status.leader ?? 'n1'), 'a crowded node leads');
    leak(third);
    await cluster.sleep(1_000);
    assert.ok(isOutOfMemory(await cluster.write(fourth)), 'a write needs a full voter');
  }),

  'a leak beside a voter that is down is refused without advice to delete': scenario(3, async (cluster) => {
    cluster.nodes[1]?.crash();
    leak(cluster.small);
    await cluster.sleep(5_000);
    const error = await cluster.write(cluster.first);
    assert.ok(isOutOfMemory(error), 'a write needs a full voter');
    assert.match(
      error.message,
      /the data takes [\d.]+ (B|KiB) and the rest of the process (29|30)\.\d MiB.*look for a leak/,
    );
    assert.doesNotMatch(error.message, /delete/i);
  }),

  'a state that fills a crowded voter is refused before that voter dies': scenario(3, async (cluster) => {
    const { first, small } = cluster;
    const heap = heapOf(small);
    heap.setApplication({ heapBytes: 14 * MIB });
    await cluster.sleep(10_000);
    const value = 'x'.repeat(MIB / 4);
    let errors: (SmaltiError | null)[] = [null];
    while (errors.includes(null)) {
      // The voter is paused during each burst, so its reports come too late.
      small.host.pause();
      errors = await Promise.all(Array.from({ length: 64 }, () => cluster.write(first, value)));
      small.host.resume();
      await cluster.sleep(3_000);
      assert.ok(!heap.isExhausted, 'the state has killed a voter');
    }
    assert.ok(errors.every(isOutOfMemory), 'a write has failed for another reason');
    assert.ok(heap.used > 22 * MIB, 'writes are refused long before the limit');
  }),
};
