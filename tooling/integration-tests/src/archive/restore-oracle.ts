/**
 * Compares what an archive offers with the logs of the clusters that write to it, and with what it offered
 * earlier.
 */
import {
  ArchiveClient,
  type ArchivedCheckpoint,
  ArchivedHistory,
  CheckpointDownload,
  type RestorableRange,
  type RestoreTarget,
} from '@smalti/backup';
import { type Entry, EntryKind, type GroupLog, payloadOf, toClusterId, toHex } from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { nodeHasher as hasher } from '@smalti/platform-node';
import { appendArchived } from '@smalti/raft';
import { decodeSkip, nameOfEntry, sameEntry } from '@smalti/raft/internal';
import { checkTime } from '@smalti/simulation/restore-times';
import type { SimRandom, Simulation } from '@smalti/simulator';
import type { MemoryArchive } from '@smalti/storage-memory';
import { CLUSTER, DAY_MS, type LogPoint, type ModelLog, trueTimeOf } from './model-log.ts';

const NEW_CLUSTER = toClusterId('d4'.repeat(16));
const RETENTION_DAYS = 7;
/** Each audit restores the ends of every range, and this many random indexes and times in it. */
const SAMPLES_PER_RANGE = 2;
/** It also asks for this many times of offered entries, and as many of all entries. */
const SAMPLED_TIMES = 4;
const { signal } = new AbortController();

/** One history as `verify --list` shows it. */
interface ListedHistory {
  readonly history: ArchivedHistory;
  readonly whole: readonly ArchivedCheckpoint[];
  readonly ranges: readonly RestorableRange[];
  /** The logs that agree with every state that was restored from this history. */
  logs: readonly ModelLog[];
}

export class RestoreOracle {
  readonly problems = new Set<string>();
  readonly logs: ModelLog[] = [];
  /** The logs whose cluster has ended so long ago that none of its requests can still arrive. */
  readonly ended = new Set<ModelLog>();
  /** The points just before a large drop in size. */
  readonly beforeDrops = new Set<LogPoint>();
  readonly counts = {
    restores: 0,
    histories: 0,
    writers: 0,
    deletedSegments: 0,
    deletedManifests: 0,
  };
  /** The points that the last audit found on offer. */
  restorablePoints: ReadonlySet<LogPoint> = new Set();
  readonly #sim: Simulation;
  readonly #random: SimRandom;
  readonly #archive: MemoryArchive;
  readonly #client: ArchiveClient;
  /**
   * The successful uploads, by generation and root. Other manifests may be incomplete, and need not be kept.
   */
  readonly #ackedUploads = new Map<string, ArchivedCheckpoint>();
  /** The points that must stay on offer, each until a true time. */
  readonly #guaranteedPoints = new Map<LogPoint, { readonly until: number; readonly reason: string }>();
  /** The log that has written each segment and manifest that belongs to no other log. */
  readonly #logByObject = new Map<string, ModelLog>();
  /** The logs that have archived a state that no other log has. */
  readonly #divergedLogs = new Set<ModelLog>();
  /**
   * The log that has deleted each root's manifest while no other log had archived a state of its
   * own. The archive then showed one history, so only the days of that log count for this checkpoint.
   */
  readonly #soleDeleterByRoot = new Map<string, ModelLog>();
  /** When each root's manifest was last written. */
  readonly #manifestWrittenAt = new Map<string, number>();
  /** The checkpoints that were downloaded since the last deletion in their generation. */
  readonly #verifiedRoots = new Map<string, CheckpointRoot>();
  /** The lowest index of any manifest that was written. */
  #firstIndex = Number.POSITIVE_INFINITY;

  constructor(sim: Simulation, archive: MemoryArchive) {
    this.#sim = sim;
    this.#random = sim.random.fork('oracle');
    this.#archive = archive;
    this.#client = new ArchiveClient(archive, { ...sim.node('operator').ports, hasher });
  }

  acknowledged(checkpoint: ArchivedCheckpoint): void {
    this.#ackedUploads.set(checkpointId(checkpoint), checkpoint);
    this.#soleDeleterByRoot.delete(checkpoint.root);
  }

  changed(writer: ModelLog, key: string): void {
    if (!this.#archive.objects.has(key)) {
      const generation = key.split('/').at(-3) as string;
      for (const id of this.#verifiedRoots.keys())
        if (id.startsWith(generation)) this.#verifiedRoots.delete(id);
    }
    const [, last, index = last, root] = /segments\/\d+-(\d+)|manifests\/(\d+)-\d+-(\w+)/.exec(key) ?? [];
    if (index === undefined) return;
    if (this.#archive.objects.has(key)) {
      this.#logByObject.set(key, writer);
      if (this.#divergesAt(writer, Number(index))) this.counts.writers = this.#divergedLogs.add(writer).size;
      if (root === undefined) return;
      this.#manifestWrittenAt.set(root, trueTimeOf(this.#sim));
      this.#firstIndex = Math.min(this.#firstIndex, Number(index));
      return;
    }
    this.counts[root === undefined ? 'deletedSegments' : 'deletedManifests'] += 1;
    const isAlone = [...this.#divergedLogs].every((log) => log === writer);
    if (root !== undefined && isAlone && this.#divergedLogs.has(writer))
      this.#soleDeleterByRoot.set(root, writer);
    const owner = this.#logByObject.get(key) ?? writer;
    if (owner.at(Number(index)) !== writer.at(Number(index)))
      this.problems.add(`another history is deleted: ${writer.name} has deleted ${key}`);
  }

  /** Returns true if a log has archived a state that another log lacks. */
  hasDiverged(log: ModelLog): boolean {
    return this.#divergedLogs.has(log);
  }

  /** Returns true if the archive has a segment of this log that ends with its last entry. */
  hasLastSegment(log: ModelLog): boolean {
    return [...this.#archive.objects.keys()].some((key) => {
      const [, last] = /segments\/\d+-(\d+)/.exec(key) ?? [];
      return Number(last) === log.points.length && this.#logByObject.get(key) === log;
    });
  }

  #divergesAt(log: ModelLog, index: number): boolean {
    return this.logs.some((other) => other.at(index) !== log.at(index));
  }

  /**
   * Virtual time must stand still during an audit.
   * @param isComplete restores every index and its time, instead of a sample.
   */
  async audit(isComplete: boolean): Promise<void> {
    const offered = new Set<LogPoint>();
    const kept = new Set<string>();
    const histories = await ArchivedHistory.list(this.#client, CLUSTER, signal);
    this.counts.histories = Math.max(this.counts.histories, histories.length);
    for (const history of histories) {
      const sizes = await history.wholeCheckpoints(signal);
      const whole = history.checkpoints.filter((each) => sizes.has(each));
      const offer: ListedHistory = { history, whole, ranges: history.ranges(whole), logs: this.logs };
      for (const { to } of offer.ranges) await this.#restoreAndCheck(offer, { index: to.index });
      for (const range of offer.ranges) await this.#checkRange(offer, range, isComplete);
      await checkGaps(offer);
      await this.#checkTimes(offer, isComplete);
      for (const point of pointsIn(offer.ranges, offer.logs[0] as ModelLog)) offered.add(point);
      for (const { root } of whole) kept.add(root);
      this.#recordGuarantees(offer);
    }
    this.restorablePoints = offered;
    for (const [point, { until, reason }] of this.#guaranteedPoints) {
      if (until <= trueTimeOf(this.#sim)) this.#guaranteedPoints.delete(point);
      else if (!offered.has(point)) throw new Error(`${reason} is lost: index ${point.entry.index}`);
    }
    for (const log of this.logs) this.#checkDailyRetention(log, kept);
  }

  async #checkRange(offer: ListedHistory, range: RestorableRange, isComplete: boolean): Promise<void> {
    const { from, to } = range;
    const log = offer.logs[0] as ModelLog;
    const points = pointsIn([range], log);
    for (const { index, time } of [from, to]) {
      const errorMs = time - (log.at(index) as LogPoint).calendarTime;
      if (errorMs !== 0) throw new Error(`a wrong time is offered: index ${index} is off by ${errorMs} ms`);
    }
    const samples = Array.from({ length: points.length > 1 ? SAMPLES_PER_RANGE : 0 }, () =>
      this.#random.pick(points),
    );
    for (const { entry } of isComplete ? points : [points[0] as LogPoint, ...samples])
      await this.#restoreAndCheck(offer, { index: entry.index });
  }

  /** Asks for times of the whole true log, including its gaps and the part that retention has deleted. */
  async #checkTimes({ history, whole, logs, ranges }: ListedHistory, isComplete: boolean): Promise<void> {
    const [random, log] = [this.#random, logs[0] as ModelLog];
    const dated = { history, whole, firstIndex: this.#firstIndex };
    const offered = pointsIn(ranges, log);
    const sample = (points: readonly LogPoint[]) => random.shuffle(points).slice(0, SAMPLED_TIMES);
    for (const { calendarTime, trueTime } of isComplete ? log.points : [offered, log.points].flatMap(sample))
      await checkTime(dated, logs, random.pick([calendarTime, trueTime]) + random.pick([-1, 0, 1_000]));
  }

  /** Restores as `smalti restore` does, compares the result with the logs, and returns its index. */
  async #restoreAndCheck(offer: ListedHistory, target: NonNullable<RestoreTarget>): Promise<number> {
    const what = JSON.stringify(target);
    const point = await offer.history.find(target, signal, offer.whole);
    if (point === null) throw new Error(`an offered point cannot be restored: ${what}`);
    const { checkpoint, index } = point;
    const written: Entry[] = [];
    const write: GroupLog['write'] = ({ entries = [] }, done) => {
      written.push(...entries);
      done(null, undefined);
    };
    const entries = {
      checkpoint: await this.#download(checkpoint),
      skips: await point.skips(signal),
      batches: point.entries(signal),
    };
    await appendArchived({ write } as GroupLog, NEW_CLUSTER, entries, hasher);
    this.counts.restores += 1;
    const count = ('index' in target ? target.index : index) - checkpoint.index;
    const matches = this.logs.filter(
      (log) =>
        log.at(checkpoint.index)?.checkpoint?.manifest.root === checkpoint.root &&
        written.length >= count &&
        written.slice(0, count).every((entry, i) => isCopyOf(entry, log.at(checkpoint.index + 1 + i)?.entry)),
    );
    if (matches.length === 0) throw new Error(`a point restores to a state that no cluster had: ${what}`);
    offer.logs = offer.logs.filter((log) => matches.includes(log));
    if (offer.logs.length === 0) throw new Error(`a history mixes the states of two clusters: ${what}`);
    if (point.time !== offer.logs[0]?.at(index)?.calendarTime)
      throw new Error(`a restore reports a wrong time: index ${index}`);
    checkSkips(offer, written, count);
    return index;
  }

  async #download(checkpoint: ArchivedCheckpoint): Promise<CheckpointRoot> {
    const known = this.#verifiedRoots.get(checkpointId(checkpoint));
    if (known !== undefined) return known;
    const download = await CheckpointDownload.open(this.#client, checkpoint, signal);
    await download.verify();
    this.#verifiedRoots.set(checkpointId(checkpoint), download.root);
    return download.root;
  }

  #recordGuarantees({ history, whole, logs }: ListedHistory): void {
    const log = logs[0] as ModelLog;
    const promise = (point: LogPoint, until: number, reason: string): void => {
      if (until > (this.#guaranteedPoints.get(point)?.until ?? 0))
        this.#guaranteedPoints.set(point, { until, reason });
    };
    const ranges = history.ranges(whole.filter((each) => this.#ackedUploads.has(checkpointId(each))));
    const roots = new Set(whole.map(({ root }) => root as string));
    for (const point of pointsIn(ranges, log)) {
      promise(point, point.trueTime + DAY_MS, 'a point of the last day');
      if (this.beforeDrops.has(point))
        promise(point, point.trueTime + RETENTION_DAYS * DAY_MS, 'the state before a drop in size');
      const isOwn = this.logs.every((each) => each === log || each.at(point.entry.index) !== point);
      const isCheckpoint = roots.has(point.checkpoint?.manifest.root ?? '');
      if (logs.length === 1 && this.ended.has(log) && (isOwn || isCheckpoint))
        promise(point, Number.POSITIVE_INFINITY, 'a point of another history');
    }
  }

  /**
   * Checks that each recent day has its last checkpoint, by the store's clock, and by group time since its
   * last jump.
   */
  #checkDailyRetention(log: ModelLog, kept: ReadonlySet<string>): void {
    const isOwn = ({ index, root }: ArchivedCheckpoint) =>
      log.at(index)?.checkpoint?.manifest.root === root && (this.#soleDeleterByRoot.get(root) ?? log) === log;
    const uploads = [...this.#ackedUploads.values()].filter(isOwn).sort((a, b) => a.index - b.index);
    const keptPoints = log.points.filter(({ checkpoint }) => kept.has(checkpoint?.manifest.root ?? ''));
    const sinceJump = uploads.filter(
      ({ index, time }) => time - (log.at(index) as LogPoint).trueTime === log.aheadMs,
    );
    const clocks = [
      {
        aheadMs: 0,
        dated: uploads.map((each) => ({ ...each, time: this.#manifestWrittenAt.get(each.root) ?? 0 })),
      },
      { aheadMs: log.aheadMs, dated: sinceJump },
    ];
    for (const { aheadMs, dated } of clocks) {
      const today = dayOf(trueTimeOf(this.#sim) + aheadMs);
      for (const [day, index] of new Map(dated.map((each) => [dayOf(each.time), each.index]))) {
        const isAsGood = ({ entry, trueTime }: LogPoint) =>
          entry.index >= index && dayOf(trueTime + aheadMs) <= day;
        // Writing a shared checkpoint again does not make it younger for the other cluster, which may delete
        // it.
        const point = log.at(index) as LogPoint;
        const isShared = this.logs.some((other) => other !== log && other.at(index) === point);
        const since = isShared ? dayOf(point.trueTime + aheadMs) : day;
        if (since >= today - RETENTION_DAYS && !keptPoints.some(isAsGood))
          throw new Error(`the last checkpoint of a day is lost: index ${index} of ${log.name}`);
      }
    }
  }
}

async function checkGaps({ history, whole, ranges }: ListedHistory): Promise<void> {
  for (const index of ranges.map(({ to }) => to.index + 1)) {
    const isOffered = ranges.some(({ from, to }) => from.index <= index && index <= to.index);
    if (!isOffered && (await history.find({ index }, signal, whole)) !== null)
      throw new Error(`a restore crosses a gap: index ${index}`);
  }
}

/** Checks that a restored log ends with nothing but skips, and skips every command whose skip is on offer. */
function checkSkips({ logs, ranges }: ListedHistory, written: readonly Entry[], count: number): void {
  if (written.slice(count).some(({ kind }) => kind !== EntryKind.skip))
    throw new Error('a restore copies entries after its point');
  const skipped = written.filter(isSkip).map((each) => decodeSkip(payloadOf(each)).entry);
  const offered = pointsIn(ranges, logs[0] as ModelLog).filter(({ entry }) => isSkip(entry));
  for (const { entry: skip } of offered) {
    const { index } = decodeSkip(payloadOf(skip)).entry;
    const command = written.slice(0, count).find((each) => each.index === index);
    if (command !== undefined && !skipped.some((each) => sameEntry(each, nameOfEntry(command))))
      throw new Error(`a restore does not skip the command at index ${index}`);
  }
}

/**
 * Returns true if the copy has the effect of the original. A new cluster leaves the checkpoints of the old
 * one behind.
 */
function isCopyOf(copy: Entry, original: Entry | undefined): boolean {
  if (copy.index !== original?.index || copy.term !== original.term || copy.stamp !== original.stamp)
    return false;
  if (original.kind === EntryKind.marker || original.kind === EntryKind.outcome)
    return copy.kind === EntryKind.empty;
  return (
    copy.kind === original.kind && (isSkip(copy) || toHex(payloadOf(copy)) === toHex(payloadOf(original)))
  );
}

function isSkip({ kind }: Entry): boolean {
  return kind === EntryKind.skip;
}

function pointsIn(ranges: readonly RestorableRange[], { points }: ModelLog): LogPoint[] {
  return ranges.flatMap(({ from, to }) => points.slice(from.index - 1, to.index));
}

function checkpointId({ generation, root }: ArchivedCheckpoint): string {
  return `${generation} ${root}`;
}

function dayOf(time: number): number {
  return Math.floor(time / DAY_MS);
}
