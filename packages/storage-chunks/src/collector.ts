import { DamagedPart, type PartName, reach } from '@smalti/core';
import { call, run, type Steps, Stint, yieldToForeground } from '@smalti/core/steps';
import { type Environment, TURN_MS } from './files/environment.ts';
import type { Pack } from './files/pack.ts';
import type { NamedPart, PackFiles } from './files/pack-files.ts';
import { bytesInBatch, HEAD_BYTES, roundUp } from './format/batch.ts';
import type { Journal } from './journal.ts';
import type { Leases } from './leases.ts';
import type { PartIndex, Row } from './part-index.ts';

/** The maximum number of index rows examined in one turn of the event loop. */
const SLICE = 5000;
/** The number of index rows removed in one journal job. */
const FORGOTTEN = 512;
const DAY_MS = 86_400_000;
/** The delay before retrying a collection round that ran out of disk space. */
const FULL_MS = 10_000;
/** The bytes copied in one journal job. Puts wait while a job runs. */
const COPY_BYTES = 256 * 1024;

/** The collector's dependencies. */
export interface CollectorDeps {
  readonly env: Environment;
  readonly index: PartIndex;
  readonly files: PackFiles;
  readonly journal: Journal;
  readonly leases: Leases;
  /** Returns the roots of all manifests, or null while some are unknown. */
  readonly roots: () => readonly PartName[] | null;
}

/** The live and dead chunks of a pack. */
interface Content {
  readonly unneeded: Row[];
  readonly needed: Row[];
  /** The size that the live chunks would take if they were rewritten as a single batch. */
  neededBytes: number;
}

/**
 * A mark-and-sweep garbage collector for chunks. It removes packs that are less than half live, after copying their live chunks. It is
 * background work, which the scheduler's pacer limits. If more chunks may have become live during a round, it abandons the round and
 * starts another later.
 */
export class Collector {
  readonly #deps: CollectorDeps;
  #round = 0;
  /** Incremented whenever chunks may have become live without being marked by the current collection round. */
  #changes = 0;
  /** No collection round starts before this time. */
  readonly #notBefore: number;
  #wanted = false;
  /** True if a job of this collection round ran out of disk space. */
  #lacksRoom = false;
  #running = false;
  #stopped = false;
  #timer: { readonly due: number; cancel(): void } | null = null;

  constructor(parts: CollectorDeps) {
    this.#deps = parts;
    const { clock, options } = parts.env;
    this.#notBefore = clock.now() + options.graceMs;
  }

  /** Schedules a collection round, because some chunks may have become garbage. */
  wake(): void {
    this.#wanted = true;
    this.#schedule(this.#deps.env.options.collectAfterMs);
  }

  /** Abandons the current round and schedules another, because more chunks may have become live. */
  interrupt(): void {
    this.#changes += 1;
    this.wake();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** Schedules a collection round in `afterMs`, unless an earlier one is already scheduled. */
  #schedule(afterMs: number): void {
    const { clock } = this.#deps.env;
    const due = Math.max(clock.now() + afterMs, this.#notBefore);
    if (this.#stopped || this.#running || (this.#timer !== null && this.#timer.due <= due)) return;
    this.#timer?.cancel();
    const timer = clock.setTimer(due - clock.now(), () => {
      this.#timer = null;
      if (this.#stopped || this.#deps.journal.fault !== null) return;
      this.#running = true;
      this.#wanted = false;
      run(this.#collect(), () => this.#ended());
    });
    this.#timer = { due, cancel: () => timer.cancel() };
  }

  #ended(): void {
    this.#running = false;
    const { env, leases } = this.#deps;
    const { collectAfterMs } = env.options;
    const { nextEnd } = leases;
    const lackedRoom = this.#lacksRoom;
    this.#lacksRoom = false;
    if (lackedRoom) this.#schedule(Math.max(collectAfterMs, FULL_MS));
    if (this.#wanted) this.#schedule(collectAfterMs);
    // Wait at most a day: a lease may never expire, and timers need not support longer delays.
    else if (nextEnd !== null) {
      this.#schedule(Math.min(DAY_MS, Math.max(collectAfterMs, nextEnd - env.clock.now())));
    }
  }

  *#collect(): Steps<void> {
    const { index, files } = this.#deps;
    this.#round += 1;
    index.clock += 1;
    const began = { changes: this.#changes, clock: index.clock };
    const isStale = (): boolean => this.#stopped || this.#changes !== began.changes;
    if (!(yield* this.#mark(isStale))) return;
    const contents = yield* this.#weigh(began.clock);
    const isHalfEmpty = ({ end }: Pack, { neededBytes }: Content): boolean =>
      2 * (neededBytes === 0 ? 0 : roundUp(HEAD_BYTES + neededBytes)) < end;
    const emptied = new Set(
      [...contents.keys()].filter((pack) => isHalfEmpty(pack, contents.get(pack) as Content)),
    );
    // Seal all the packs to be emptied before copying, or chunks could be copied into a pack that is about to be emptied.
    for (const pack of emptied) files.seal(pack);
    for (const [pack, content] of contents) {
      if (isStale()) return;
      if (emptied.has(pack)) yield* this.#empty(pack, content, began.clock, isStale);
      else yield* this.#forget(pack, content.unneeded, began.clock, isStale);
    }
  }

  /** Marks the live chunks. Returns false if they could not all be determined. */
  *#mark(isStale: () => boolean): Steps<boolean> {
    const { roots, leases } = this.#deps;
    const kept = roots();
    if (kept === null) return false;
    for (const root of kept) {
      if (!(yield* this.#markTree(root, isStale))) {
        // The children of a missing chunk are unknown, and may still be needed.
        this.#deps.env.logger.warn('garbage collection is paused while a checkpoint has a missing chunk', {
          root,
        });
        return false;
      }
    }
    for (const root of leases.roots) yield* this.#markTree(root, isStale);
    return !isStale();
  }

  /** Marks the tree below `root`. Returns false if a chunk is missing. */
  *#markTree(root: PartName, isStale: () => boolean): Steps<boolean> {
    const { env, index, files } = this.#deps;
    const search = reach(root, env.hasher, (name) => index.isMarked(name, this.#round));
    const timeSlice = this.#timeSlice();
    let all = true;
    try {
      for (let step = search.next(); step.done !== true; ) {
        if (isStale()) return true;
        if ('names' in step.value) {
          for (const name of step.value.names) if (!index.mark(name, this.#round)) all = false;
          if (timeSlice.did(step.value.names.length)) yield* this.#pause(timeSlice);
          step = search.next();
        } else {
          env.scheduler.pacer?.worked(timeSlice.elapsedMs);
          const answers = yield* files.read(step.value.get);
          all &&= !answers.includes(null);
          yield* this.#pauseAfterIo(answers.reduce((sum, bytes) => sum + (bytes?.length ?? 0), 0));
          timeSlice.begin();
          step = search.next(answers);
        }
      }
    } catch (error) {
      if (!(error instanceof DamagedPart)) throw error;
      return false;
    }
    return all;
  }

  #isNeeded(row: Row, since: number): boolean {
    const { index, leases } = this.#deps;
    if (index.markOf(row) === this.#round) return true;
    const touched = index.touchedOf(row);
    return touched >= since || touched >= leases.since;
  }

  *#weigh(since: number): Steps<ReadonlyMap<Pack, Content>> {
    const { index, files } = this.#deps;
    const contents = new Map<Pack, Content>();
    for (const pack of files.packs) contents.set(pack, { unneeded: [], needed: [], neededBytes: 0 });
    const timeSlice = this.#timeSlice();
    for (const row of index.rows()) {
      const pack = index.packOf(row);
      const content = pack === null ? undefined : contents.get(pack);
      if (content !== undefined && this.#isNeeded(row, since)) {
        content.needed.push(row);
        content.neededBytes += bytesInBatch(index.lengthOf(row));
      } else {
        content?.unneeded.push(row);
        // A commit during this round must not assume that this chunk's subtree is complete.
        index.setWhole(row, 0);
      }
      if (timeSlice.did(1)) yield* this.#pause(timeSlice);
    }
    return contents;
  }

  /** Copies the live chunks of a pack, then removes the pack. */
  *#empty(pack: Pack, content: Content, since: number, isStale: () => boolean): Steps<void> {
    const { index, env } = this.#deps;
    const { needed } = content;
    const bytes = pack.end;
    for (let at = 0; at < needed.length; ) {
      const some: Row[] = [];
      for (let size = 0; at < needed.length && size < COPY_BYTES; at++) {
        const row = needed[at] as Row;
        some.push(row);
        size += index.lengthOf(row);
      }
      if (!(yield* this.#inJournal(() => this.#copy(pack, some), isStale))) return;
      yield* this.#pauseAfterIo(COPY_BYTES);
    }
    // The live chunks have been copied, unless they were damaged. A chunk that was put again meanwhile is live, and prevents the pack's
    // removal.
    yield* this.#forget(pack, [...needed, ...content.unneeded], since, isStale);
    yield* this.#inJournal(() => this.#remove(pack), isStale);
    if (pack.removed) env.meter.count('chunks.collected_bytes', bytes);
    else this.wake();
  }

  // biome-ignore lint/correctness/useYield: a job of the journal, and it need not wait
  *#forgetNow(pack: Pack, rows: readonly Row[], since: number): Steps<void> {
    const { index } = this.#deps;
    // An index row may have been reused for another chunk meanwhile. The check then applies to that new chunk.
    for (const row of rows) {
      if (index.packOf(row) === pack && !this.#isNeeded(row, since)) index.forget(row);
    }
  }

  /** Removes dead chunks from the index. Their bytes stay in the pack, but the store treats them as missing. */
  *#forget(pack: Pack, rows: readonly Row[], since: number, isStale: () => boolean): Steps<void> {
    for (let at = 0; at < rows.length; at += FORGOTTEN) {
      const some = rows.slice(at, at + FORGOTTEN);
      if (!(yield* this.#inJournal(() => this.#forgetNow(pack, some, since), isStale))) return;
    }
  }

  *#copy(pack: Pack, rows: readonly Row[]): Steps<void> {
    const { index, files } = this.#deps;
    const here = rows.filter((row) => index.packOf(row) === pack).map((row) => index.nameOf(row));
    const parts = yield* files.read(here);
    const good: NamedPart[] = here.flatMap((name, i) => {
      const bytes = parts[i] ?? null;
      return bytes === null ? [] : [[name, bytes] as const];
    });
    yield* files.write(good);
  }

  *#remove(pack: Pack): Steps<void> {
    // If any chunks were put into the pack, or put again, since the pack was examined, the pack stays until the next collection round.
    if (pack.parts === 0) yield* this.#deps.files.remove(pack);
  }

  #timeSlice(): Stint {
    const { clock, scheduler } = this.#deps.env;
    return new Stint(clock, scheduler, { ms: TURN_MS, most: SLICE });
  }

  /** Runs `work` as an exclusive journal job. Returns false if the work was skipped or failed. */
  #inJournal(work: () => Steps<void>, isStale: () => boolean): Steps<boolean> {
    const { journal } = this.#deps;
    let done = false;
    function* checked(): Steps<void> {
      if (isStale()) return;
      yield* work();
      done = true;
    }
    return call((told) => {
      journal.submit(checked, (error) => {
        // Retry later: something outside this store may free space.
        if (error?.code === 'STORAGE_FULL') this.#lacksRoom = true;
        told(null, done);
      });
    });
  }

  /** Ends a time slice, waits as long as the pacer requires, and starts the next slice. */
  *#pause(timeSlice: Stint): Steps<void> {
    const { clock, scheduler } = this.#deps.env;
    yield* yieldToForeground(clock, scheduler, timeSlice.elapsedMs);
    timeSlice.begin();
  }

  /**
   * After a read or a copy, waits as long as the pacer and `collectBytesPerSecond` require. The read or copy reports its own duration to
   * the pacer.
   */
  *#pauseAfterIo(bytes: number): Steps<void> {
    const { clock, scheduler, options } = this.#deps.env;
    yield* yieldToForeground(clock, scheduler, 0);
    const cappedMs = (bytes * 1000) / options.collectBytesPerSecond;
    if (cappedMs >= 1) yield (resume) => clock.setTimer(cappedMs, () => resume(null, undefined));
  }
}
