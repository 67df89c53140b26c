import { type ChunkName, invariant } from '@smalti/core';
import { isNameOf } from '@smalti/core/checkpoint';
import { call, run, type Steps, TimeSlice, yieldToForeground } from '@smalti/core/steps';
import type { ChunkIndex, Row } from './chunk-index.ts';
import { RowList } from './chunk-table.ts';
import type { CollectionSchedule, RoundResult } from './collection-schedule.ts';
import { closedError } from './errors.ts';
import { type Environment, TURN_MS } from './files/environment.ts';
import type { Pack } from './files/pack.ts';
import type { NamedChunk, PackFiles } from './files/pack-files.ts';
import { bytesInBatch, HEAD_BYTES, roundUpToSector } from './format/batch.ts';
import type { Journal } from './journal.ts';
import type { Leases } from './leases.ts';
import { type IncompleteTree, markTree, type Pause } from './tree-marker.ts';

/** The maximum number of index rows examined in one turn of the event loop. */
const MAX_ROWS_PER_TURN = 5000;
/** The number of index rows removed in one journal job. */
const ROWS_PER_REMOVAL = 512;
/** The bytes copied in one journal job. Puts wait while a job runs. */
const COPY_BYTES = 256 * 1024;

/** The collector's dependencies. */
export interface CollectorDeps {
  readonly env: Environment;
  readonly index: ChunkIndex;
  readonly files: PackFiles;
  readonly journal: Journal;
  readonly leases: Leases;
  readonly schedule: CollectionSchedule;
  /** Returns the roots of all manifests, or null while some are unknown. */
  readonly roots: () => readonly ChunkName[] | null;
}

/** The index's logical time and generation at the start of the mark phase. Newer chunks count as live. */
interface MarkStart {
  readonly clock: number;
  readonly generation: number;
}

/** The live and dead chunks of a pack. */
interface PackUsage {
  readonly unneeded: RowList;
  readonly needed: RowList;
  /** The size that the live chunks would take if they were rewritten as a single batch. */
  neededBytes: number;
}

/**
 * A mark-and-sweep garbage collector for chunks. It removes packs that are less than half live, after copying
 * their live chunks. It is background work, which the scheduler's pacer limits.
 *
 * Commits and leases do not interrupt a round, so it finishes however frequent they are. The invariant is
 * that every chunk of a manifest or a leased tree is marked or touched in this round before any chunk is
 * removed from the index. Chunks are removed only in journal jobs, which exclude commits. Each such job first
 * marks the trees of new leases.
 *
 * A commit during the mark phase relies on earlier rounds, so that it stays cheap, and marks nothing. The
 * phase therefore ends with a journal job that marks the manifests of that moment and raises
 * `ChunkIndex.wholeSince`. From then on, a commit marks its own tree.
 */
export class Collector {
  readonly #deps: CollectorDeps;
  /** The leased roots that the current round has not marked yet. */
  #unmarkedRoots = new Set<ChunkName>();
  /**
   * The roots of which the current round has visited every stored chunk. An incomplete tree gets no marks
   * that would show this.
   */
  readonly #walkedRoots = new Set<ChunkName>();
  /** True if a job of this collection round ran out of disk space. */
  #isDiskFull = false;
  /** The inner nodes whose loss has paused collection, with their bytes if a put has supplied them. */
  readonly #lostParents = new Map<ChunkName, Uint8Array | null>();
  /**
   * The problems that the current round has met: an incomplete tree, a subtree that it cannot mark, and an
   * I/O error.
   */
  #problems = { incomplete: false, unknown: false, unreadable: false };
  #isRunning = false;
  #isStopped = false;

  constructor(deps: CollectorDeps) {
    this.#deps = deps;
  }

  /** Keeps the current round from collecting the tree of a new lease. */
  protect(root: ChunkName): void {
    if (this.#isRunning) this.#unmarkedRoots.add(root);
  }

  /**
   * Takes the inner nodes that collection waits for from a put. On a full disk, that put cannot succeed until
   * garbage is collected.
   */
  supply(chunks: ReadonlyMap<ChunkName, Uint8Array>): void {
    for (const [name, known] of this.#lostParents) {
      const bytes = chunks.get(name);
      if (known !== null || bytes === undefined || !isNameOf(name, bytes, this.#deps.env.hasher)) continue;
      this.#lostParents.set(name, new Uint8Array(bytes));
      this.#deps.schedule.wakeUrgently();
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Runs one round. Rounds must not overlap. */
  runRound(done: (result: RoundResult) => void): void {
    this.#isRunning = true;
    this.#isDiskFull = false;
    this.#problems = { incomplete: false, unknown: false, unreadable: false };
    this.#walkedRoots.clear();
    run(this.#collect(), (error, isFinished) => {
      this.#isRunning = false;
      done({
        isFinished: error === null && isFinished === true,
        wasDiskFull: this.#isDiskFull,
        hadUnreadable: this.#problems.unreadable,
      });
    });
  }

  /** Returns false if the round was given up. */
  *#collect(): Steps<boolean> {
    const { files } = this.#deps;
    const markStart = yield* this.#mark();
    if (markStart === null) return false;
    const contents = yield* this.#measurePacks(markStart);
    const isHalfEmpty = ({ end }: Pack, { neededBytes }: PackUsage): boolean =>
      2 * (neededBytes === 0 ? 0 : roundUpToSector(HEAD_BYTES + neededBytes)) < end;
    // Replacing a pack with an unscanned part ends its rescans.
    const emptied = new Set(
      [...contents.keys()]
        .filter((pack) => pack.hasUnscanned || isHalfEmpty(pack, contents.get(pack) as PackUsage))
        .filter((pack) => !this.#mayHoldLostChunk(pack, markStart)),
    );
    // Seal all the packs to be emptied before copying, or chunks could be copied into a pack that is about to
    // be emptied.
    for (const pack of emptied) files.seal(pack);
    // The emptiest packs come first, because a full disk needs their space for the copies.
    for (const [pack, content] of [...contents].sort(([, a], [, b]) => a.neededBytes - b.neededBytes)) {
      if (this.#isStopped || this.#problems.unknown) return false;
      if (emptied.has(pack)) yield* this.#compactPack(pack, content, markStart);
      else yield* this.#unindexDead(pack, [...content.unneeded], markStart);
    }
    return !this.#problems.unknown;
  }

  /** Starts a round and marks the live chunks. Returns null if they could not all be determined. */
  *#mark(): Steps<MarkStart | null> {
    const { index, journal, roots, leases } = this.#deps;
    index.clock += 1;
    // A lease without a root protects its chunks for the whole round, because a leased root may come to
    // reference them meanwhile.
    const clock = Math.min(index.clock, leases.since);
    // Start in a journal job, because the roots are unknown while a commit is half done.
    let generation = 0;
    const kept = yield* call<readonly ChunkName[] | null>((done) => {
      let found: readonly ChunkName[] | null = null;
      // biome-ignore lint/correctness/useYield: a journal job that does not wait
      function* start(): Steps<void> {
        found = roots();
        if (found !== null) generation = ++index.generation;
      }
      journal.submit(start, () => done(null, found));
    });
    this.#unmarkedRoots = new Set(leases.roots);
    if (kept === null || this.#isStopped) return null;
    const pause: Pause = (workedMs, readBytes) => this.#pause(workedMs, readBytes);
    yield* this.#markRoots(kept, pause);
    // Catch up with the commits and leases since, so that little is left for the journal job, which is not
    // paced.
    if (!this.#problems.unknown) yield* this.#markRoots(roots() ?? [], pause);
    if (this.#problems.unknown || !(yield* this.#runInJournal(() => this.#endMarking(generation))))
      return null;
    if (!this.#problems.incomplete) this.#lostParents.clear();
    return this.#problems.unknown ? null : { clock, generation };
  }

  *#endMarking(generation: number): Steps<void> {
    const { index, roots } = this.#deps;
    const kept = roots();
    if (kept === null) this.#problems.unknown = true;
    else yield* this.#markRoots(kept);
    if (this.#problems.unknown) return;
    index.wholeSince = Math.max(index.wholeSince, generation);
  }

  /**
   * Marks the trees of the manifests with the roots `kept`, and those of the leases that are not marked yet.
   */
  *#markRoots(kept: readonly ChunkName[], pause?: Pause): Steps<void> {
    const { logger } = this.#deps.env;
    for (const root of kept) {
      const incomplete = yield* this.#markTree(root, pause);
      if (incomplete === null || incomplete.lostParents.length === 0) continue;
      // The children of a missing inner node are unknown, and may still be needed.
      logger.warn('garbage collection is paused while a checkpoint has a missing chunk', { root });
      this.#noteLostParents(incomplete.lostParents);
    }
    for (const root of [...this.#unmarkedRoots]) yield* this.#markLeased(root, pause);
  }

  /**
   * Marks a leased tree. It may lack inner nodes, as during a download, so only an unreadable one pauses
   * collection.
   */
  *#markLeased(root: ChunkName, pause?: Pause): Steps<void> {
    this.#unmarkedRoots.delete(root);
    const incomplete = yield* this.#markTree(root, pause);
    this.#noteLostParents(incomplete?.lostParents.filter((name) => this.#deps.index.has(name)) ?? []);
  }

  /** The chunks of an incomplete tree are only touched, so that a commit still checks them. */
  *#markTree(root: ChunkName, pause?: Pause): Steps<IncompleteTree | null> {
    const { index } = this.#deps;
    if (this.#walkedRoots.has(root)) return null;
    const options = { generation: index.generation, pause, spares: this.#lostParents };
    const incomplete = yield* markTree(this.#deps, root, options);
    // An inner node that arrives later may refer to old chunks, which this walk has not seen.
    if (incomplete === null || incomplete.lostParents.length === 0) this.#walkedRoots.add(root);
    this.#problems.incomplete ||= incomplete !== null;
    for (const row of incomplete?.rows ?? []) {
      index.touchRow(row);
      this.#problems.unreadable ||= index.isUnreadable(row);
    }
    return incomplete;
  }

  #noteLostParents(lostParents: readonly ChunkName[]): void {
    this.#problems.unknown ||= lostParents.length > 0;
    for (const name of lostParents) if (!this.#lostParents.has(name)) this.#lostParents.set(name, null);
  }

  /**
   * A later scan may be able to read a lost chunk. If it was lost during this round, the next one finds out
   * whether a tree needs it.
   */
  #mayHoldLostChunk({ damagedIn = 0, hasUnscanned = false }: Pack, markStart: MarkStart): boolean {
    return damagedIn > markStart.generation || (this.#problems.incomplete && (damagedIn > 0 || hasUnscanned));
  }

  #isNeeded(row: Row, markStart: MarkStart): boolean {
    const { index } = this.#deps;
    return index.completeIn(row) >= markStart.generation || index.touchedAt(row) >= markStart.clock;
  }

  *#measurePacks(markStart: MarkStart): Steps<ReadonlyMap<Pack, PackUsage>> {
    const { env, index, files } = this.#deps;
    const contents = new Map<Pack, PackUsage>();
    for (const pack of files.packs)
      contents.set(pack, { unneeded: new RowList(), needed: new RowList(), neededBytes: 0 });
    const timeSlice = new TimeSlice(env.clock, env.scheduler, { ms: TURN_MS, most: MAX_ROWS_PER_TURN });
    for (const row of index.rows()) {
      const pack = index.packOf(row);
      const content = pack === null ? undefined : contents.get(pack);
      if (content !== undefined && this.#isNeeded(row, markStart)) {
        content.needed.push(row);
        content.neededBytes += bytesInBatch(index.lengthOf(row));
      } else {
        content?.unneeded.push(row);
      }
      if (!timeSlice.did(1)) continue;
      yield* this.#pause(timeSlice.elapsedMs, 0);
      timeSlice.begin();
    }
    return contents;
  }

  /** Copies the live chunks of a pack, then removes the pack. */
  *#compactPack(pack: Pack, content: PackUsage, markStart: MarkStart): Steps<void> {
    const { index, env } = this.#deps;
    // Neighbouring chunks are read together.
    const needed = [...content.needed].sort((a, b) => index.offsetOf(a) - index.offsetOf(b));
    const bytes = pack.end;
    for (let at = 0; at < needed.length;) {
      const some: Row[] = [];
      for (let size = 0; at < needed.length && size < COPY_BYTES; at++) {
        const row = needed[at] as Row;
        some.push(row);
        size += index.lengthOf(row);
      }
      if (!(yield* this.#runInJournal(() => this.#copyChunks(pack, some)))) return;
      yield* this.#pause(0, COPY_BYTES);
    }
    // The live chunks have been copied, unless they were damaged or unreadable. A chunk that was put,
    // committed or leased meanwhile is live, and prevents the pack's removal.
    yield* this.#unindexDead(pack, [...needed, ...content.unneeded], markStart);
    yield* this.#runInJournal(() => this.#removePack(pack, markStart));
    if (pack.removed) env.meter.count('chunks.collected_bytes', bytes);
    else if (!this.#problems.unreadable) this.#deps.schedule.wake();
  }

  *#unindexDeadNow(pack: Pack, rows: readonly Row[], markStart: MarkStart): Steps<void> {
    const { index } = this.#deps;
    // The iteration includes roots that are leased while it runs. No chunk can be put during this job, so one
    // walk per root is enough.
    const walked = new Set<ChunkName>();
    for (const root of this.#unmarkedRoots) {
      if (walked.has(root)) this.#unmarkedRoots.delete(root);
      else yield* this.#markLeased(root);
      walked.add(root);
    }
    if (this.#problems.unknown) return;
    invariant(
      index.wholeSince >= markStart.generation,
      'no unmarked subtree counts as complete during a sweep',
    );
    // An index row may have been reused for another chunk meanwhile. The check then applies to that new
    // chunk.
    for (const row of rows) {
      if (index.packOf(row) === pack && !this.#isNeeded(row, markStart)) index.forget(row);
    }
  }

  /**
   * Removes dead chunks from the index. Their bytes stay in the pack, but the store treats them as missing.
   */
  *#unindexDead(pack: Pack, rows: readonly Row[], markStart: MarkStart): Steps<void> {
    for (let at = 0; at < rows.length; at += ROWS_PER_REMOVAL) {
      const some = rows.slice(at, at + ROWS_PER_REMOVAL);
      if (!(yield* this.#runInJournal(() => this.#unindexDeadNow(pack, some, markStart)))) return;
    }
  }

  *#copyChunks(pack: Pack, rows: readonly Row[]): Steps<void> {
    const { index, files } = this.#deps;
    const here = rows.filter((row) => index.packOf(row) === pack).map((row) => index.nameOf(row));
    const chunks = yield* files.read(here);
    const good: NamedChunk[] = here.flatMap((name, i) => {
      const bytes = chunks[i] ?? null;
      return bytes === null ? [] : [[name, bytes] as const];
    });
    this.#problems.unreadable ||= here.some((name, i) => chunks[i] === null && index.has(name));
    yield* files.write(good);
  }

  *#removePack(pack: Pack, markStart: MarkStart): Steps<void> {
    if (this.#mayHoldLostChunk(pack, markStart)) return;
    // If any chunks were put into the pack, or put again, since the pack was examined, the pack stays until
    // the next collection round. So does a pack that is still being read: waiting for a read that hangs would
    // stop all collection.
    if (pack.chunks === 0 && pack.reading === 0) yield* this.#deps.files.remove(pack);
  }

  /** Runs `work` as an exclusive journal job. Returns false if the work failed. */
  #runInJournal(work: () => Steps<void>): Steps<boolean> {
    const { journal } = this.#deps;
    return call((done) => {
      journal.submit(work, (error) => {
        // Retry later: something outside this store may free space.
        if (error?.code === 'STORAGE_FULL') this.#isDiskFull = true;
        done(null, error === null);
      });
    });
  }

  /**
   * Waits as long as the pacer and `collectBytesPerSecond` require. Reads and copies report their own
   * duration to the pacer.
   *
   * @throws SmaltiError `STORAGE_CLOSED` if the store was closed meanwhile, which ends the round.
   */
  *#pause(workedMs: number, bytes: number): Steps<void> {
    const { clock, scheduler, options, disk } = this.#deps.env;
    yield* yieldToForeground(clock, scheduler, workedMs);
    const cappedMs = (bytes * 1000) / options.collectBytesPerSecond;
    if (cappedMs >= 1) yield (resume) => clock.setTimer(cappedMs, () => resume(null, undefined));
    if (this.#isStopped) throw closedError(disk.location);
  }
}
