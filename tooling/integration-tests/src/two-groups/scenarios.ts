import assert from 'node:assert/strict';
import { type GroupId, type SmaltiError, silentLogger, silentMeter, textCodec } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { type ComposedNode, composeNode, type Group } from '@smalti/raft';
import { type SimNode, Simulation } from '@smalti/simulator';
import { snapshotSync } from '@smalti/snapshot-sync';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { memoryHub } from '@smalti/transport-memory';
import { SlowStart } from '../loading-cluster.ts';
import { TallyMachine } from '../tally-machine.ts';

const IDS = ['n1', 'n2', 'n3'] as const;
const GROUP_NAMES = ['files', 'settings'] as const;
const DIRECTORIES = ['log', ...GROUP_NAMES];
const WAIT_MS = 30_000;
const STORE_CLOSE_MS = 1_000;

type GroupName = (typeof GROUP_NAMES)[number];

/** One lifetime of a node. */
interface Process {
  readonly node: ComposedNode;
  /** The groups whose joins have resolved. */
  readonly groups: Map<GroupName, Group<string, string, number>>;
  /** The slow loads, which the next checkpoint stores of these groups will have. */
  readonly slowLoads: Map<GroupId, SlowStart>;
}

/** Three composed nodes with the real stores. Each runs both groups, over one log store and one transport. */
class Cluster {
  readonly sim: Simulation;
  readonly #hub: ReturnType<typeof memoryHub>;
  readonly #processes = new Map<string, Process>();
  /** The number of acknowledged writes of each group. */
  readonly #writes = { files: 0, settings: 0 };

  constructor(seed: number) {
    this.sim = new Simulation({ seed });
    this.sim.network.set({ delay: [0.1, 5] });
    this.#hub = memoryHub({ ...this.sim.node('world').ports, medium: this.sim.network });
  }

  /** Returns the items in a random order. */
  shuffled<Items extends readonly unknown[]>(items: Items): Items {
    const { random } = this.sim.node('world').ports;
    const keyed = items.map((item) => ({ item, key: random.next() }));
    return keyed.sort((a, b) => a.key - b.key).map(({ item }) => item) as unknown as Items;
  }

  processOf(id: string): Process {
    return this.#processes.get(id) ?? assert.fail(`${id} is down`);
  }

  /** Returns the simulated host that holds one directory of a node. */
  volume(id: string, path: string): SimNode {
    return this.sim.node(`${id} ${path}`);
  }

  /** Starts a process, which joins no group yet. */
  async compose(id: string): Promise<void> {
    const ports = this.sim.node(id).restart();
    for (const path of DIRECTORIES) this.volume(id, path).restart();
    const slowLoads: Process['slowLoads'] = new Map();
    const openDisk = async (path: string) => this.volume(id, path).ports.disk;
    const composing = composeNode({
      id,
      data: 'log',
      listen: id,
      platform: { ...ports, logger: silentLogger, meter: silentMeter, openDisk },
      plugins: {
        logStore: openWal,
        transport: async () => this.#hub.transport(id, ports),
        async checkpointStore(context) {
          const slowLoad = slowLoads.get(context.owner.group);
          slowLoads.delete(context.owner.group);
          const store = await openChunks(context);
          const close = store.close.bind(store);
          store.close = (done) => void ports.clock.setTimer(STORE_CLOSE_MS, () => close(done));
          await slowLoad?.slowDownNewest(store);
          return store;
        },
      },
    });
    this.#processes.set(id, { node: await this.sim.complete(composing), groups: new Map(), slowLoads });
  }

  /** Resolves with null, or with the error of `join`. It does not advance the time. */
  join(id: string, name: GroupName, slowLoad?: SlowStart, signal?: AbortSignal): Promise<SmaltiError | null> {
    const { node, groups, slowLoads } = this.processOf(id);
    const options = {
      keys: [textCodec.encode(`the key of the group ${name}`)],
      machine: new TallyMachine(),
      sync: [snapshotSync(), logReplay()],
      peers: Object.fromEntries(IDS.map((peer) => [peer, peer])),
      checkpoints: { directory: name, keepBytes: 0 },
      ...(signal && { signal }),
    };
    if (slowLoad !== undefined) slowLoads.set(node.ownerOf(options).group, slowLoad);
    return node.join(options).then(
      (group) => {
        groups.set(name, group);
        if (slowLoad !== undefined) slowLoad.outcome = 'joined';
        return null;
      },
      (error: SmaltiError) => error,
    );
  }

  async start(id: string): Promise<void> {
    await this.compose(id);
    const errors = await this.sim.complete(Promise.all(GROUP_NAMES.map((name) => this.join(id, name))));
    assert.deepEqual(errors, [null, null], `${id} cannot start: ${errors}`);
  }

  kill(id: string): void {
    this.sim.node(id).kill();
    for (const path of DIRECTORIES) this.volume(id, path).kill();
    this.#hub.kill(id);
    this.#processes.delete(id);
  }

  groupOf(id: string, name: GroupName): Group<string, string, number> {
    return this.processOf(id).groups.get(name) ?? assert.fail(`${id} has not joined ${name}`);
  }

  async write(id: string, name: GroupName): Promise<void> {
    const group = this.groupOf(id, name);
    // A write that reaches a dead leader has an unknown outcome.
    await this.sim.runFor(1_000);
    await this.sim.complete(group.query('word', 'strong'));
    await this.sim.complete(group.execute('word'));
    this.#writes[name] += 1;
  }

  /** Gives each node a new checkpoint of each group. */
  async checkpoint(): Promise<void> {
    for (const name of GROUP_NAMES) {
      await this.write('n1', name);
      await this.sim.complete(Promise.all(IDS.map((id) => this.groupOf(id, name).checkpoints.take())));
    }
    await this.sim.runFor(6_000);
  }

  async until(problem: string, holds: () => boolean): Promise<void> {
    assert.ok(await this.sim.runUntil(holds, WAIT_MS), problem);
  }

  /** Checks that each replica has each acknowledged write of its own group exactly once. */
  async checkStates(): Promise<void> {
    for (const id of IDS) {
      for (const name of GROUP_NAMES) {
        const { result } = await this.sim.complete(this.groupOf(id, name).query('word', 'strong'));
        assert.equal(result, this.#writes[name], `${id} has a wrong state of ${name}`);
      }
    }
  }
}

/** Returns a scenario that runs three times in one cluster, each time after new checkpoints. */
function scenario(run: (cluster: Cluster, round: number) => Promise<void>) {
  return async (seed: number): Promise<void> => {
    const cluster = new Cluster(seed);
    for (const id of IDS) await cluster.start(id);
    for (let round = 0; round < 3; round++) {
      await cluster.checkpoint();
      await run(cluster, round);
      await cluster.checkStates();
    }
  };
}

/** Scenarios in which one of a node's two groups is slow to start. Each throws if a node misbehaves. */
export const SCENARIOS = {
  'a group starts and votes while the other one loads': scenario(async (cluster, round) => {
    const [id, peer, survivor] = cluster.shuffled(IDS);
    const [slow, quick] = cluster.shuffled(GROUP_NAMES);
    cluster.kill(id);
    await cluster.compose(id);
    const load = new SlowStart({ isDeferred: round !== 1 });
    const joins = [cluster.join(id, slow, load), cluster.join(id, quick)];
    const { groups } = cluster.processOf(id);
    await cluster.until('a group waits for the load of another', () => groups.has(quick));
    cluster.kill(peer);
    await cluster.write(survivor, quick);
    assert.deepEqual([load.attempts, groups.has(slow)], [1, false]);
    load.resume();
    assert.deepEqual(await cluster.sim.complete(Promise.all(joins)), [null, null]);
    await cluster.write(survivor, slow);
    await cluster.start(peer);
  }),

  'a join or a close follows the abort of a load at once': scenario(async (cluster, round) => {
    const { sim } = cluster;
    const [id] = cluster.shuffled(IDS);
    const [slow, quick] = cluster.shuffled(GROUP_NAMES);
    cluster.kill(id);
    await cluster.compose(id);
    const [load, controller] = [new SlowStart(), new AbortController()];
    const aborted = cluster.join(id, slow, load, controller.signal);
    await sim.complete(cluster.join(id, quick));
    await cluster.until('the load has not begun', () => load.attempts > 0);
    controller.abort();
    await sim.runFor(STORE_CLOSE_MS / 2);
    if (round === 1) {
      await sim.complete(cluster.processOf(id).node.close());
      assert.equal(cluster.volume(id, slow).disk.locks.size, 0, 'a closed node still holds a lock');
      await cluster.start(id);
    } else {
      const error = await sim.complete(cluster.join(id, slow));
      assert.equal(error, null, `the next join meets the stores of the aborted one: ${error?.message}`);
    }
    assert.equal((await aborted)?.code, 'ABORTED');
  }),
};
