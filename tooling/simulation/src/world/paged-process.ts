import type { CheckpointView, ChunkName, SnapshotStore } from '@smalti/core';
import type { GroupStatus, PagingOptions } from '@smalti/raft';
import { SimRandom } from '@smalti/simulator';
import type { PagingPoint } from './crash-points.ts';
import type { Member } from './member.ts';
import type { PagedHooks } from './paged-machine.ts';
import { Readiness } from './readiness.ts';
import type { PagingSettings } from './settings.ts';
import type { World } from './world.ts';

/**
 * A node applies nothing above this multiple of its overlay's limit, or above the second in a catch-up or if
 * it cannot write a checkpoint.
 */
const OVERLAY_PAUSE_FACTOR = 2;
const STUCK_PAUSE_FACTOR = 4;
/** The share of processes whose machine needs full passes, and the share of views that a machine declines. */
const FULL_PASS_SHARE = 1 / 3;
const DECLINED_SHARE = 1 / 8;
/**
 * The share of restarts after which a node's own checkpoints are slow, so that it lags, and how many writes
 * are delayed for how long.
 */
const SLOW_CUT_SHARE = 1 / 4;
const SLOW_PUTS = 3;
const SLOW_PUT_MS = 2_000;
/** A view's read fails after this many failed reads of the disk in a row. */
const READ_ATTEMPTS = 2;
/**
 * This share of the reads of the initial state fails, until a process has had the maximum of failed reads.
 */
const INITIAL_FAILURE_SHARE = 1 / 100;
const MAX_INITIAL_FAILURES = 2;
const INITIAL_READ_ERROR = 'the file of the initial state is unreadable';
/** The view of an initial state that has items reports this root. */
const INITIAL_ROOT = '0'.repeat(64);

/**
 * Observes one process of a node that runs with `paging`, and injects the faults that must hit one of its
 * reads.
 */
export class PagedProcess implements PagedHooks {
  readonly options: Required<PagingOptions>;
  readonly hasFullPasses: boolean;
  /** The store that the node uses. */
  readonly store: SnapshotStore;
  failedReads = 0;
  /** The root of the view that the machine received last, or null for the initial state. */
  root: ChunkName | null = null;
  /** Called once, just before a view next reads a chunk that the store has. */
  beforeRead: ((chunk: ChunkName) => void) | null = null;
  /**
   * The status when damage was found, until pending promises have settled. A listener that receives an
   * earlier event late needs it, because the repair sets the applied index back.
   */
  beforeRepair: GroupStatus | null = null;
  /** The intact chunks whose read has failed because of {@link failReads}, until the next repair. */
  readonly #failedChunks = new Set<ChunkName>();
  readonly #world: World;
  readonly #member: Member;
  readonly #isAlive: () => boolean;
  readonly #random: SimRandom;
  #isInspecting = false;
  #pendingPuts = 0;
  #slowPutsLeft: number;
  #isCheckDue = false;
  /** True from the report of damage until the next install. */
  #isDamaged = false;
  #readiness: Readiness | null = null;
  /**
   * The term in which the node was found level, with a small overlay. Null if it has installed a state or
   * been offline since.
   */
  #caughtUpTerm: number | null = null;

  /** Returns null if this start of the node is unpaged. */
  static draw(
    world: World,
    member: Member,
    settings: PagingSettings,
    store: SnapshotStore,
    alive: () => boolean,
  ): PagedProcess | null {
    member.starts += 1;
    const random = new SimRandom(`paging ${member.id} ${member.starts} ${world.settings.seed}`);
    const isPaged = random.chance(settings.share);
    if (member.starts > 1 && isPaged !== (member.paged !== null)) world.count('paging switched');
    return isPaged ? new PagedProcess(world, member, random, settings, store, alive) : null;
  }

  private constructor(
    world: World,
    member: Member,
    random: SimRandom,
    settings: PagingSettings,
    store: SnapshotStore,
    alive: () => boolean,
  ) {
    this.#world = world;
    this.#member = member;
    this.#isAlive = alive;
    this.#random = random;
    this.options = {
      cacheBytes: random.pick(settings.cacheBytes),
      overlayBytes: random.pick(settings.overlayBytes),
    };
    this.hasFullPasses = random.chance(FULL_PASS_SHARE);
    this.#slowPutsLeft = member.starts > 1 && random.chance(SLOW_CUT_SHARE) ? SLOW_PUTS : 0;
    this.store = this.#wrapStore(store);
    world.count('paged start');
    world.note(`${member.id} pages with ${JSON.stringify(this.options)}`);
    const unlisten = member.sim.disk.onOperation(({ kind, path }) => {
      if (!alive()) unlisten();
      // Only the collector writes to a pack while no chunk is being put.
      else if (kind === 'write' && /\/pack-\d+$/.test(path) && this.#pendingPuts === 0)
        this.#reachCrashPoint('while the collector moves a chunk');
    });
  }

  /** Makes the disk fail this many reads, all of them of a view. */
  failReads(times: number): void {
    this.beforeRead = (chunk) => {
      this.#member.sim.disk.fail({ kind: 'read', times: Math.min(times, READ_ATTEMPTS) });
      if (times >= READ_ATTEMPTS) this.#failedChunks.add(chunk);
      if (times > READ_ATTEMPTS) this.failReads(times - READ_ATTEMPTS);
    };
  }

  beforeInitialRead(): void {
    if (this.#isInspecting || this.#member.condition !== 'up' || this.failedReads >= MAX_INITIAL_FAILURES)
      return;
    if (!this.#random.chance(INITIAL_FAILURE_SHARE)) return;
    this.failedReads += 1;
    this.#world.count('failed read of the initial state');
    this.#world.note(`${this.#member.id} fails to read its initial state`);
    throw new Error(INITIAL_READ_ERROR);
  }

  declinesView(): boolean {
    const declines = this.#random.chance(DECLINED_SHARE);
    if (declines) this.#world.count('view declined');
    return declines;
  }

  inspect<T>(work: () => T): T {
    this.#isInspecting = true;
    try {
      return work();
    } finally {
      this.#isInspecting = false;
    }
  }

  applying(overlayBytes: number): void {
    const factor = overlayBytes / this.options.overlayBytes;
    const isCatchingUp = this.#trackCatchUp();
    if (factor <= OVERLAY_PAUSE_FACTOR) return;
    this.#world.count('overlay above twice its limit');
    if (factor > STUCK_PAUSE_FACTOR || !(this.#member.wasFull || isCatchingUp))
      this.#violate(
        'the overlay is bounded',
        `applies a command with an overlay of ${overlayBytes} bytes, and its limit is ${this.options.overlayBytes}`,
      );
  }

  /** Returns true if the node may still have the larger overlay of a catch-up. */
  #trackCatchUp(): boolean {
    const { group } = this.#member;
    if (group === null) return true;
    this.#readiness ??= new Readiness(group, () => {
      this.#caughtUpTerm = null;
    });
    if (!this.#readiness.ready) return true;
    // The readiness learns of an election only when promises settle.
    if (this.#caughtUpTerm === this.#world.oracle.mirror(this.#member.id).hard.term) return false;
    if (this.#isCheckDue) return true;
    this.#isCheckDue = true;
    this.#world.sim.schedule(1, 'has a catch-up ended', () => {
      this.#isCheckDue = false;
      if (!this.#isAlive()) return;
      const { term, applied, committed, checkpoints } = group.status();
      const isSmall = (checkpoints?.paging?.overlayBytes ?? 0) <= this.options.overlayBytes;
      if (applied.term === term && isSmall && applied.index >= committed.index) this.#caughtUpTerm = term;
    });
    return true;
  }

  opened({ root }: CheckpointView): void {
    this.root = root === INITIAL_ROOT ? null : root;
    if (this.#member.condition === 'up') this.#reachCrashPoint('after a view is opened for an install');
  }

  stored({ root }: CheckpointView, isPrivate: boolean): void {
    this.root = root;
    this.#world.count(isPrivate ? 'private checkpoint' : 'snapshot stored');
    if (isPrivate) this.#reachCrashPoint('after a private checkpoint is stored');
    else if (!this.store.manifests().some((each) => each.root === root && each.agreed)) {
      const header = root === null ? undefined : this.#world.oracle.checkpoints.headers.get(root);
      if (this.#world.formatSwitch?.isStep(header?.anchor.index))
        this.#reachCrashPoint('after a converting cut, before the agreement');
      this.#reachCrashPoint('after stored, before the agreement');
    }
  }

  wentBack(from: number, to: number): void {
    if (this.#member.group?.status().checkpoints?.diverged === null)
      this.#violate(
        'only a repair sets a state back',
        `installs the state at ${to} after it has applied ${from}`,
      );
  }

  misused(what: string): void {
    this.#violate('an unverified state is never used', `has a state machine whose ${what}`);
  }

  /** Called when the node reports that its paged state is damaged. */
  damaged(message: string): void {
    const { oracle } = this.#world;
    const { id } = this.#member;
    this.#isDamaged = true;
    this.#world.count('paged state damaged');
    this.beforeRepair = this.#member.group?.status() ?? null;
    this.#world.starting += 1;
    this.#world.sim.schedule(0, 'promises have settled', () => {
      this.#world.starting -= 1;
      this.beforeRepair = null;
    });
    const isInjected = [
      INITIAL_READ_ERROR,
      ...this.#failedChunks,
      ...oracle.checkpoints.corruptChunksOf(id),
    ].some((cause) => message.includes(cause));
    if (!isInjected && !oracle.checkpoints.corruptNodes.has(id) && !oracle.mirror(id).damaged)
      this.#violate('a view keeps its chunks', `has a sound disk, but reports: ${message}`);
  }

  /** Called when a state has been installed. */
  restored(): void {
    this.#caughtUpTerm = null;
    if (!this.#isDamaged) return;
    this.#isDamaged = false;
    this.#failedChunks.clear();
    const isFetched = this.#member.group?.status().sync?.session?.progress?.phase === 'installing';
    this.#world.count(isFetched ? 'repair from peers' : 'local repair');
    // The replay is too short for the clients' reads to hit it often. The machine checks at which index it is
    // queried.
    this.#world.sim.schedule(1, 'read during a replay', () =>
      this.#member.live?.ask('any', () => {}, { consistency: 'weak' }),
    );
  }

  #wrapStore(store: SnapshotStore): SnapshotStore {
    return {
      descriptor: store.descriptor,
      durable: store.durable ?? false,
      checkpointVersion: store.checkpointVersion ?? 1,
      manifests: () => store.manifests(),
      has: (name) => store.has(name),
      hasTree: (name) => store.hasTree?.(name) === true,
      collectNow: () => store.collectNow?.(),
      get: (name, done) => store.get(name, done),
      getNow: (name) => this.#readChunkNow(store, name),
      put: (chunks, done, onProgress) => {
        const point = this.#crashPointOfPut();
        this.#pendingPuts += 1;
        store.put(
          chunks,
          (error) => {
            this.#pendingPuts -= 1;
            if (point !== null) this.#reachCrashPoint(point);
            if (!this.#isAlive()) return;
            if (point === null || this.#world.isHealed || this.#slowPutsLeft-- <= 0) done(error);
            else
              this.#world.sim.schedule(
                SLOW_PUT_MS,
                'a slow put ends',
                () => void (this.#isAlive() && done(error)),
              );
          },
          onProgress,
        );
      },
      commit: (manifest, done, onProgress) => store.commit(manifest, done, onProgress),
      drop: (anchor, done) => store.drop(anchor, done),
      lease: (root, untilMs) => store.lease(root, untilMs),
      onFault: (listener) => store.onFault?.(listener),
      onDamage: (listener) => store.onDamage?.(listener),
      close: (done) => store.close(done),
    };
  }

  /** The status omits a private cut, but only a cut or a sync session puts chunks. */
  #crashPointOfPut(): PagingPoint | null {
    const status = this.#member.group?.status();
    if (this.#world.formatSwitch?.isStep(status?.checkpoints?.cutting?.marker.index))
      return 'during a converting cut';
    if (status?.checkpoints?.cutting != null) return 'during a cut';
    return status === undefined || status.sync?.session != null ? null : 'during a private cut';
  }

  #readChunkNow(store: SnapshotStore, name: ChunkName): Uint8Array | null {
    if (this.#isInspecting) return this.#world.oracle.checkpoints.bytesOf(name);
    const { beforeRead } = this;
    if (beforeRead !== null && store.has(name)) {
      this.beforeRead = null;
      beforeRead(name);
    }
    const bytes = store.getNow?.(name) ?? null;
    if (bytes !== null) return bytes;
    this.failedReads += 1;
    this.#world.count('failed read');
    return null;
  }

  #reachCrashPoint(point: PagingPoint): void {
    if (this.#isAlive()) this.#world.crashPoints.pagingReached(this.#member.id, point);
  }

  #violate(invariant: string, what: string): void {
    if (this.#isAlive()) this.#world.oracle.violate(invariant, `${this.#member.id} ${what}`);
  }
}
