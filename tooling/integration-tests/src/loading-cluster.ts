import { promisify } from 'node:util';
import { type ChunkName, type Logger, type SnapshotStore, silentLogger } from '@smalti/core';
import { openRoot } from '@smalti/core/checkpoint';
import { logReplay } from '@smalti/log-replay';
import { nodeHasher } from '@smalti/platform-node';
import type { JoinOptions, LoadProgress, SmaltiNode } from '@smalti/raft';
import { StateSection } from '@smalti/raft/internal';
import { snapshotSync } from '@smalti/snapshot-sync';
import { check } from './scripted-cluster.ts';
import { type JoinExtras, SimCluster, type SimClusterOptions } from './sim-cluster.ts';
import { TallyMachine } from './tally-machine.ts';

/** A starting node sees checkpoints of this size, so that it defers the load of a small state. */
const LARGE_BYTES = 1024 ** 3;

/** A start whose load of its own checkpoint waits until the test lets it go on. */
export class SlowStart {
  node!: SmaltiNode;
  /** `joined`, or the error of `join`; null while `join` waits. */
  outcome: 'joined' | Error | null = null;
  /** How often the load has begun. */
  attempts = 0;
  readonly progress: LoadProgress[] = [];
  /** The reads of the state that are held back; null after `resume`. */
  #heldReads: (() => void)[] | null = [];
  readonly #isDeferred: boolean;

  /** @param options.isDeferred is false for a load that precedes the node's connections. */
  constructor({ isDeferred = true } = {}) {
    this.#isDeferred = isDeferred;
  }

  /** Lets all loads go on. */
  resume(): void {
    const held = this.#heldReads ?? [];
    this.#heldReads = null;
    for (const read of held) read();
  }

  /** Makes the store hold back the reads of this chunk. */
  slowDown(store: SnapshotStore, chunk: ChunkName): void {
    const [get, manifests] = [store.get.bind(store), store.manifests.bind(store)];
    store.manifests = () =>
      this.outcome === null && this.#isDeferred
        ? manifests().map((each) => ({ ...each, bytes: LARGE_BYTES }))
        : manifests();
    store.get = (name, done) => {
      if (name === chunk && this.outcome === null) this.attempts += 1;
      if (name === chunk && this.#heldReads !== null) this.#heldReads.push(() => get(name, done));
      else get(name, done);
    };
  }

  /** Makes the store hold back the state of its newest checkpoint. The caller must advance the time. */
  async slowDownNewest(store: SnapshotStore): Promise<void> {
    const root = store.manifests().at(-1)?.root;
    check(root !== undefined, 'the store has no checkpoint');
    const bytes = await promisify(store.get.bind(store))(root);
    this.slowDown(store, stateChunkOf(root, bytes as Uint8Array));
  }
}

function stateChunkOf(root: ChunkName, bytes: Uint8Array): ChunkName {
  const { sections } = openRoot(root, bytes, nodeHasher);
  return sections.find((section) => section.name === StateSection.machine)?.top as ChunkName;
}

/** A cluster that compacts its log at each checkpoint, and whose nodes can start with a slow load. */
export class LoadingCluster extends SimCluster<string, string, number, TallyMachine> {
  /** The number of acknowledged writes. */
  writes = 0;
  /** The warnings of all nodes, each after the node's id. */
  readonly warnings: string[];
  #nextStart: SlowStart | null = null;

  constructor(options: Partial<SimClusterOptions<TallyMachine>> = {}) {
    const warnings: string[] = [];
    const logger = (id: string): Logger => ({
      ...silentLogger,
      warn: (text) => void warnings.push(`${id}: ${text}`),
      with: () => logger(id),
    });
    super({
      machine: () => new TallyMachine(),
      checkpoints: { keepBytes: 0 },
      sync: () => [snapshotSync(), logReplay()],
      logger,
      ...options,
      join: { limits: { windowBytes: 4_096 }, ...options.join },
    });
    this.warnings = warnings;
  }

  async write(count: number): Promise<void> {
    const { group } = await this.untilLeader();
    for (let i = 0; i < count; i++) {
      await this.sim.complete(group.execute('word'));
      this.writes += 1;
    }
  }

  /** Makes each running node store a checkpoint of a new state. Two calls compact the log. */
  async checkpoint(): Promise<void> {
    await this.write(1);
    await this.sim.complete(Promise.all(this.running.map(({ group }) => group.checkpoints.take())));
    await this.sim.runFor(6_000);
  }

  /** Returns the chunk with the state of a node's newest checkpoint, or of an earlier one. */
  stateChunk(id: string, position = -1): ChunkName {
    const { manifests, parts } = this.store(id).data;
    const name = manifests.at(position)?.root;
    const bytes = name && parts.get(name);
    check(name !== undefined && bytes !== undefined, `${id} has no such checkpoint`);
    return stateChunkOf(name, bytes);
  }

  override joinOptions(id: string): JoinOptions<string, string, number> {
    const options = super.joinOptions(id);
    this.#nextStart?.slowDown(this.store(id), this.stateChunk(id));
    this.#nextStart = null;
    return options;
  }

  /** Starts a node that is down, and returns once its load has begun. */
  async startSlowly(id: string, join: JoinExtras = {}): Promise<SlowStart> {
    const start = new SlowStart();
    this.#nextStart = start;
    const { node, joined } = await this.launch(id, {
      onLoadProgress: (now) => start.progress.push(now),
      ...join,
    });
    start.node = node;
    joined.then(
      () => Object.assign(start, { outcome: 'joined' }),
      (error: unknown) => Object.assign(start, { outcome: error }),
    );
    await this.until(`${id} loads`, () => start.attempts > 0);
    return start;
  }

  /** Waits until all running nodes have each acknowledged write exactly once. */
  async checkStates(): Promise<void> {
    await this.converge();
    for (const { id, machine } of this.running)
      check(
        machine.query('word') === this.writes,
        `${id} has ${machine.query('word')} of ${this.writes} writes`,
      );
  }
}
