/** Runs the real archiver of each node on a model of Raft, which is fast enough for a week of backups. */
import { ArchiveClient, type ArchivedCheckpoint } from '@smalti/backup';
import { ArchiveWriter } from '@smalti/backup/internal';
import {
  type ChunkName,
  type CommittedLog,
  type StoreCallback,
  silentLogger,
  silentMeter,
} from '@smalti/core';
import type { AncestryPort } from '@smalti/core-internal';
import { ArchiveMemory, Archiver, type ArchiverDeps } from '@smalti/node/internal';
import { nodeHasher as hasher } from '@smalti/platform-node';
import { FaultyArchive } from '@smalti/simulation/faulty-archive';
import type { SimRandom, Simulation } from '@smalti/simulator';
import type { MemoryArchive } from '@smalti/storage-memory';
import {
  CALENDAR_SPEEDUP,
  type Checkpoint,
  CLUSTER,
  type LogPoint,
  type ModelLog,
  trueTimeOf,
} from './model-log.ts';

const ARCHIVE_EVERY_MS = 5_000;
/**
 * The default retention, with the tolerance for gaps that a node gives it. Small packs make generations
 * short.
 */
const OPTIONS = { packBytes: 2_048, maxGapMs: ARCHIVE_EVERY_MS * CALENDAR_SPEEDUP + 3_600_000 };
/** The default wait of a new leader would last four of the model's days. */
const WRITER_OPTIONS = { deleteAfterMs: 2_000 };
const POLL_MS = 200;
const FOREVER_MS = 1e12;

/** The surroundings that a cluster shares with its copy. */
export interface Environment {
  readonly sim: Simulation;
  readonly archive: MemoryArchive;
  note(source: string, text: string): void;
  /** Called after a node of `log` has written or deleted an object. */
  changed(log: ModelLog, key: string): void;
  /** Called when an upload has succeeded. */
  acknowledged(checkpoint: ArchivedCheckpoint): void;
}

export class ModelCluster {
  readonly site: Environment;
  readonly log: ModelLog;
  readonly random: SimRandom;
  readonly nodes: ModelNode[] = [];
  /** The node that commits entries. A deposed one may still believe that it leads. */
  leader: ModelNode | null = null;
  /** The probability of each kind of fault in a request to the archive. */
  archiveFaults = 0.01;
  /** How many entries the nodes keep before their older checkpoint. */
  readonly keptEntries: number;

  private constructor(site: Environment, log: ModelLog) {
    this.site = site;
    this.log = log;
    this.random = site.sim.random.fork(log.name);
    this.keptEntries = this.random.pick([0, 0, 40, 400]);
  }

  static async create(site: Environment, log: ModelLog): Promise<ModelCluster> {
    const cluster = new ModelCluster(site, log);
    for (let i = 0; i < 3; i++)
      cluster.nodes.push(new ModelNode(cluster, `${log.name} ${i + 1}`, await ArchiveMemory.open('')));
    return cluster;
  }

  elect(node: ModelNode): void {
    this.site.note(node.name, `leads from index ${this.log.points.length + 1}`);
    this.leader = node;
    this.log.beginTerm();
    node.setLeading(true);
  }
}

export class ModelNode {
  readonly name: string;
  readonly memory: ArchiveMemory;
  /** The error of this node's clock, in addition to that of all voters. */
  clockErrorMs = 0;
  readonly #cluster: ModelCluster;
  #process: { readonly archiver: Archiver; readonly connection: FaultyArchive } | null = null;
  #isLeader = false;
  /** The last term in which this node has led. */
  #term = 0;
  /** The commit index and the calendar offset while the node is cut off from its peers; otherwise null. */
  #stateAtIsolation: { readonly commit: number; readonly leadMs: number } | null = null;
  /** The index of the last checkpoint that the node has installed in place of its log. */
  #installedIndex = 0;

  constructor(cluster: ModelCluster, name: string, memory: ArchiveMemory) {
    this.#cluster = cluster;
    this.name = name;
    this.memory = memory;
  }

  get isFollower(): boolean {
    return this.#process !== null && this.#stateAtIsolation === null && !this.#isLeader;
  }

  /** The last point that this node reports as restorable, unless it reports an error. */
  get reportedPoint(): LogPoint | undefined {
    const { error, logIndex } = this.#process?.archiver.status ?? {};
    return error === null && logIndex != null ? this.#cluster.log.at(logIndex) : undefined;
  }

  start(): void {
    const cluster = this.#cluster;
    const { site, log } = cluster;
    const { clock, scheduler, random } = site.sim.node(this.name).restart();
    const warn = (message: string, fields = {}) =>
      site.note(this.name, `${message} ${JSON.stringify(fields)}`);
    const platform = {
      clock: {
        now: () => clock.now(),
        setTimer: (ms: number, fire: () => void) => clock.setTimer(ms, fire),
        wallNow: () => trueTimeOf(site.sim) + log.clockErrorMs + this.clockErrorMs,
      },
      scheduler,
      random,
      hasher,
      logger: { ...silentLogger, warn },
      meter: silentMeter,
    };
    const connection = new FaultyArchive(site.sim, site.archive, (key) => site.changed(log, key));
    connection.pageKeys = 250;
    Object.defineProperty(connection, 'faults', { get: () => cluster.archiveFaults });
    const client = new ArchiveClient(connection, platform);
    const ancestry = this.#createFakeAncestry();
    const archiver = new Archiver({
      group: this.#createFakeGroup(),
      checkpoints: this.#createFakeCheckpoints(),
      client,
      createWriter: createWriters(site, client, ancestry, warn),
      memory: this.memory,
      ancestry,
      everyMs: ARCHIVE_EVERY_MS,
      platform,
    });
    this.#process = { archiver, connection };
  }

  setLeading(leads: boolean): void {
    this.#isLeader = leads;
    if (leads) this.#term = this.#cluster.log.points.at(-1)?.entry.term ?? 0;
    this.#process?.archiver.heard({ type: 'role' } as never);
  }

  /** Passes on the event that every connected node has at the outcome of a checkpoint. */
  onCheckpoint(): void {
    if (this.#stateAtIsolation === null) this.#process?.archiver.heard({ type: 'checkpoint' } as never);
  }

  /** Cuts the node off from its peers, but not from the archive. */
  isolate(): void {
    const { points, leadMs } = this.#cluster.log;
    this.#stateAtIsolation ??= { commit: points.length, leadMs };
    if (this.#cluster.leader === this) this.#cluster.leader = null;
  }

  /** Delays the node's requests to the archive, and their responses. */
  stall(ms: number): void {
    if (this.#process !== null) this.#process.connection.pausedUntil = this.#cluster.site.sim.now + ms;
  }

  /**
   * Makes the node a follower again. If its peers have compacted the entries that it lacks, it installs a
   * checkpoint.
   */
  rejoin(): void {
    const commit = this.#commitIndex;
    this.setLeading(false);
    this.#stateAtIsolation = null;
    if (commit < this.logBase) this.#installedIndex = this.#markers.at(-1)?.entry.index ?? 0;
    if (this.#process === null) this.start();
  }

  /** Stops the process as SIGTERM does. */
  async stop(): Promise<void> {
    this.isolate();
    await this.#process?.archiver.finish();
    this.crash();
  }

  crash(): void {
    this.isolate();
    this.stall(FOREVER_MS);
    this.#cluster.site.sim.node(this.name).kill();
    [this.#process, this.#isLeader] = [null, false];
  }

  get #commitIndex(): number {
    return this.#stateAtIsolation?.commit ?? this.#cluster.log.points.length;
  }

  get #leadMs(): number {
    return (this.#stateAtIsolation ?? this.#cluster.log).leadMs;
  }

  get #markers(): readonly LogPoint[] {
    const agreed = this.#cluster.log.at(this.#commitIndex)?.agreed ?? [];
    return agreed.filter(({ entry }) => entry.index >= this.#installedIndex);
  }

  /** The last index that this node has compacted. */
  get logBase(): number {
    const older = this.#markers.at(-2)?.entry.index ?? 0;
    return Math.max(this.#installedIndex, older - this.#cluster.keptEntries);
  }

  #createFakeGroup(): ArchiverDeps['group'] {
    const cluster = this.#cluster;
    const node = this;
    const log: CommittedLog = {
      get base() {
        return node.logBase as never;
      },
      get commit() {
        return node.#commitIndex as never;
      },
      read: async (first, maxBytes) => {
        const last = Math.min(this.#commitIndex, first + Math.floor(maxBytes / 128));
        return first <= this.logBase
          ? []
          : cluster.log.points.slice(first - 1, last).map(({ entry }) => entry);
      },
    };
    const group = {
      log,
      get time() {
        return cluster.log.groupTime;
      },
      status: () => ({
        role: this.#isLeader ? 'leader' : 'follower',
        cluster: CLUSTER,
        term: this.#term,
        leader: this.#stateAtIsolation === null ? (cluster.leader?.name ?? null) : null,
        applied: { index: this.#commitIndex },
      }),
    };
    return group as never;
  }

  #createFakeAncestry(): AncestryPort {
    const { log, random } = this.#cluster;
    const propose = (append: () => void) => async (): Promise<void> => {
      await this.#sleep(random.between(1, 50));
      if (this.#cluster.leader !== this) throw new Error('there is no quorum');
      append();
    };
    return {
      current: () => {
        const index = this.#commitIndex;
        const { entry, epochs = [] } = log.at(index) ?? {};
        return { index, time: entry?.stamp ?? 0, leadMs: this.#leadMs, epochs, origin: null };
      },
      switchLayout: propose(() => log.switchLayout()),
      appendEntry: propose(() => log.appendEmpty()),
      noteRecorded: () => {},
    };
  }

  #createFakeCheckpoints(): ArchiverDeps['checkpoints'] {
    const { log } = this.#cluster;
    const leased = new Set<Checkpoint>();
    const store = {
      manifests: () => this.#markers.map(({ checkpoint }) => checkpoint?.manifest),
      lease: (root: ChunkName) => {
        const marker = this.#markers.find(({ checkpoint }) => checkpoint?.manifest.root === root);
        const checkpoint = marker?.checkpoint as Checkpoint;
        leased.add(checkpoint);
        return { renew: () => {}, release: () => leased.delete(checkpoint) };
      },
      get: (name: ChunkName, done: StoreCallback<Uint8Array | null>) => {
        const kept = [...leased, ...this.#markers.flatMap(({ checkpoint }) => checkpoint ?? [])];
        done(null, kept.find(({ chunks }) => chunks.has(name))?.chunks.get(name) ?? null);
      },
    };
    const take = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
      for (const newest = this.#markers.at(-1); this.#markers.at(-1) === newest; await this.#sleep(POLL_MS)) {
        signal.throwIfAborted();
        if (this.#cluster.leader === this) log.openMarker();
      }
    };
    return { store, take } as never;
  }

  #sleep(ms: number): Promise<void> {
    const { clock } = this.#cluster.site.sim.node(this.name);
    return new Promise((resolve) => clock.setTimer(ms, resolve));
  }
}

/**
 * Returns the factory of one process's writers. They report each successful upload of a checkpoint to the
 * site.
 */
function createWriters(
  site: Environment,
  client: ArchiveClient,
  ancestry: AncestryPort,
  warn: (message: string) => void,
): ArchiverDeps['createWriter'] {
  let previous: ArchiveWriter | undefined;
  return (source, term) => {
    const writer = new ArchiveWriter(client, source, ancestry, {
      ...OPTIONS,
      ...WRITER_OPTIONS,
      warn,
      term,
      previous,
    });
    const upload = writer.uploadCheckpoint.bind(writer);
    writer.uploadCheckpoint = async (given) => {
      const checkpoint = await upload(given);
      site.acknowledged(checkpoint);
      return checkpoint;
    };
    previous = writer;
    return writer;
  };
}
