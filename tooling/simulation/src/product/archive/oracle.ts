/**
 * Compares the archive with the true logs of the clusters that write to it. It knows the writer of each
 * object, and derives no ancestry from the epochs.
 */
import {
  ArchiveClient,
  type ArchivedCheckpoint,
  ArchivedHistory,
  type LogPoint,
  type RestorableRange,
} from '@smalti/backup';
import type { ClusterId } from '@smalti/core';
import { nodeHasher as hasher, inlineCompressor } from '@smalti/platform-node';
import type { SimRandom } from '@smalti/simulator';
import type { World } from '../world.ts';
import { DefaultStateOracle } from './default-state.ts';
import { FaultyArchive } from './faulty-archive.ts';
import { checkTime, type DatedHistory } from './restore-times.ts';
import { isSameEntry, type TrueLog, type TruePoint } from './true-log.ts';

export const { signal: NEVER_ABORTED } = new AbortController();
const CLUSTER_KEY_PATTERN = /^v2\/([0-9a-f]{32})\//;
const SEGMENT_KEY_PATTERN = /^v2\/\w+\/segments\/(\d+)-(\d+)-/;
const MANIFEST_KEY_PATTERN = /^v2\/.*\/manifests\/(\d+)-/;
const GENERATION_KEY_PATTERN = /^(.*\/)([^/]+)\/(packs|indexes|manifests)\//;
/** An audit asks each history for this many times, and restores a quarter as many indexes. */
const SAMPLE_COUNT = 24;
/** Two entries whose dates are this far apart, or in reverse order, get samples of their own. */
const MIN_SAMPLED_STEP_MS = 4_000;

/** A segment or a manifest. A manifest has no `first`. */
interface TrueObject {
  readonly first?: number;
  readonly last: TruePoint;
}

/** A history that has passed an audit. */
export interface AuditedHistory extends DatedHistory {
  readonly points: readonly TruePoint[];
  readonly ranges: readonly RestorableRange[];
  /** The logs that have all of its states. There are several while it has only their common past. */
  readonly logs: readonly TrueLog[];
  /** The sampled times that select a state. */
  readonly times: number[];
}

export class ArchiveOracle {
  /** Called after each put, before its writer gets the response. */
  onStored: ((key: string) => void) | null = null;
  readonly #world: World;
  readonly #defaultState: DefaultStateOracle;
  readonly #random: SimRandom;
  /** The highest point that each log has archived. */
  readonly #tips = new Map<TrueLog, TruePoint | null>();
  readonly #objects = new Map<string, TrueObject>();
  /** The points that must stay restorable for good. */
  readonly #keptPoints = new Set<TruePoint>();
  /** The keys of the stored manifests that arrived while their generation was the highest. */
  readonly #timelyManifests = new Set<string>();
  readonly #deletedGenerations = new Set<string>();
  #cluster = '' as ClusterId;
  #firstIndex = Number.POSITIVE_INFINITY;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.sim.random.fork('archive oracle');
    this.#defaultState = new DefaultStateOracle(world, (archive) => this.createClient(archive));
  }

  /** Returns a client for the operator. Its requests never fail, and take no virtual time. */
  createClient(archive = this.#world.archive): ArchiveClient {
    const compressor = inlineCompressor({ nextTurn: (work) => void Promise.resolve().then(work) });
    return new ArchiveClient(archive, { ...this.#world.sim.node('operator').ports, hasher, compressor });
  }

  /**
   * Returns the connection of one process of a cluster, and checks each deletion that the process requests.
   */
  connect(log: TrueLog): FaultyArchive {
    const { sim, archive } = this.#world;
    const connection = new FaultyArchive(sim, archive, (key) => {
      if (archive.objects.has(key)) this.#noteStored(log, key);
      else this.#timelyManifests.delete(key);
    });
    const [put, remove] = [connection.put.bind(connection), connection.delete.bind(connection)];
    this.#tips.set(log, this.#tips.get(log) ?? null);
    // Retention lists the archive after the upload of a checkpoint, so it must see every object that was
    // stored before.
    let visibleTips = new Map(this.#tips);
    let visibleManifests: readonly string[] = [];
    connection.put = (key, bytes) => {
      this.#notePut(log, key);
      if (MANIFEST_KEY_PATTERN.test(key)) {
        visibleTips = new Map(this.#tips);
        visibleManifests = [...archive.objects.keys()].filter((each) => MANIFEST_KEY_PATTERN.test(each));
      }
      return put(key, bytes);
    };
    connection.delete = (key) => {
      this.#checkDeletion(log, key, visibleTips);
      this.#checkChunkDeletion(log, key, visibleManifests);
      return remove(key);
    };
    return connection;
  }

  /** Returns true if `log` has archived a state that `other` never had. */
  hasBranched(log: TrueLog, other: TrueLog): boolean {
    const tip = this.#tips.get(log);
    return tip != null && !other.contains(tip);
  }

  /**
   * Returns false if the manifest arrived after a higher generation had begun, and too late to prevent the
   * deletion of its own. Its writer reports no backup, but repeats the upload in the higher generation.
   */
  isBackup({ generation, root }: ArchivedCheckpoint): boolean {
    if (!this.#deletedGenerations.has(generation)) return true;
    return [...this.#timelyManifests].some((key) => key.includes(`/${generation}/`) && key.includes(root));
  }

  /** Demands that every later audit still offers these states. */
  keep({ ranges, points }: AuditedHistory): void {
    for (const point of pointsIn(ranges, points)) this.#keptPoints.add(point);
  }

  /** Checks all histories while virtual time stands still. After a violation, the promise never resolves. */
  audit(): Promise<AuditedHistory[]> {
    return this.#hold(() => this.#audit());
  }

  #hold<T>(check: () => Promise<T>): Promise<T> {
    const world = this.#world;
    return world.hosts.time.hold(check).catch((error: Error) => {
      world.fail('backups-restore', error.message);
      return new Promise(() => {});
    });
  }

  #notePut(log: TrueLog, key: string): void {
    const [, cluster] = CLUSTER_KEY_PATTERN.exec(key) ?? [];
    if (cluster === undefined) return;
    this.#cluster = cluster as ClusterId;
    this.#defaultState.notePut(log, key);
    const { points } = log;
    const [, first, index = MANIFEST_KEY_PATTERN.exec(key)?.[1]] = SEGMENT_KEY_PATTERN.exec(key) ?? [];
    if (index === undefined) return;
    const last = points[Number(index) - 1];
    if (last === undefined) this.#world.fail('backups-restore', `${key} has an entry that is not committed`);
    else this.#objects.set(key, { last, ...(first !== undefined && { first: Number(first) }) });
  }

  #noteStored(log: TrueLog, key: string): void {
    const object = this.#objects.get(key);
    if (object !== undefined) {
      const { index } = object.last.entry;
      if (index > (this.#tips.get(log)?.entry.index ?? 0)) this.#tips.set(log, object.last);
      if (object.first === undefined) this.#firstIndex = Math.min(this.#firstIndex, index);
    }
    const [, folder = '', generation = '', kind] = GENERATION_KEY_PATTERN.exec(key) ?? [];
    const isHigher = (other: string) =>
      other.startsWith(folder) && (GENERATION_KEY_PATTERN.exec(other)?.[2] ?? '') > generation;
    if (kind === 'manifests') {
      if ([...this.#world.archive.objects.keys()].some(isHigher))
        this.#world.count('late manifest in the archive');
      else this.#timelyManifests.add(key);
    }
    this.onStored?.(key);
  }

  /**
   * A copy must spare its original even before that has archived a state of its own, because a running
   * original shows itself in time.
   */
  #checkDeletion(log: TrueLog, key: string, visibleTips: ReadonlyMap<TrueLog, TruePoint | null>): void {
    const world = this.#world;
    const fail = (text: string) => world.fail('backups-restore', `the ${log.name} deletes ${text}: ${key}`);
    const object = this.#objects.get(key);
    if (object === undefined) return;
    world.count(object.first === undefined ? 'deleted checkpoint' : 'deleted segment');
    if (!log.contains(object.last)) fail('a state that it never had');
    for (const [other, tip] of visibleTips) {
      const isVisible = other === log.original || (tip !== null && !log.contains(tip));
      if (isVisible && other.contains(object.last)) fail(`a state that it shares with the ${other.name}`);
    }
  }

  /** Only a late manifest that the deleting process cannot have listed may lose its chunks. */
  #checkChunkDeletion(log: TrueLog, key: string, visibleManifests: readonly string[]): void {
    const world = this.#world;
    const [, , generation, kind] = GENERATION_KEY_PATTERN.exec(key) ?? [];
    if (generation === undefined || kind === 'manifests') return;
    world.count('deleted pack or index');
    const isLeft = (each: string) => each.includes(`/${generation}/`) && world.archive.objects.has(each);
    if ([...this.#timelyManifests, ...visibleManifests].some(isLeft))
      world.fail(
        'backups-restore',
        `the ${log.name} deletes chunks of a generation that has a checkpoint: ${key}`,
      );
    this.#deletedGenerations.add(generation);
  }

  async #audit(): Promise<AuditedHistory[]> {
    const audited: AuditedHistory[] = [];
    for (const history of await ArchivedHistory.list(this.createClient(), this.#cluster, NEVER_ABORTED))
      audited.push(await this.#auditHistory(history));
    if (audited.length > this.#tips.size)
      throw new Error(`the archive shows ${audited.length} histories instead of ${this.#tips.size}`);
    if (audited.length > 1) this.#world.count('archive with a fork');
    const offered = new Set(audited.flatMap(({ ranges, points }) => pointsIn(ranges, points)));
    for (const point of this.#keptPoints)
      if (!offered.has(point)) throw new Error(`index ${point.entry.index} can no longer be restored`);
    for (const log of this.#tips.keys()) this.#checkCompleteness(log, audited);
    await this.#defaultState.check(this.#cluster);
    return audited;
  }

  async #auditHistory(history: ArchivedHistory): Promise<AuditedHistory> {
    const sizes = await history.wholeCheckpoints(NEVER_ABORTED);
    const whole = history.checkpoints.filter((each) => sizes.has(each));
    const damaged = history.checkpoints.find((each) => !sizes.has(each) && this.isBackup(each));
    if (damaged !== undefined) throw new Error(`the checkpoint at ${damaged.index} has lost chunks`);
    const logs = await this.#findLogs(history);
    const { points } = logs[0] as TrueLog;
    const ranges = history.ranges(whole);
    const audited = { history, whole, points, ranges, logs, firstIndex: this.#firstIndex, times: [] };
    const offered = pointsIn(ranges, points);
    const ends = ranges.flatMap(({ from, to }) => [from, to]);
    for (const point of [...ends, ...whole.map((each) => history.pointOf(each))]) checkDate(points, point);
    if (offered.length === 0) return audited;
    const samples = Array.from({ length: SAMPLE_COUNT / 4 }, () => this.#random.pick(offered).entry);
    for (const { index } of [...ends, ...samples]) await checkRestore(audited, index);
    await this.#checkTimes(audited, offered);
    return audited;
  }

  /** Returns the logs that have every checkpoint and every entry of a history. */
  async #findLogs(history: ArchivedHistory): Promise<TrueLog[]> {
    let logs = [...this.#tips.keys()].filter(({ points }) =>
      history.checkpoints.every(({ index, root }) => points[index - 1]?.root === root),
    );
    const batches = history.log(NEVER_ABORTED, (error) => {
      throw error;
    });
    for await (const { entries } of batches)
      logs = logs.filter(({ points }) =>
        entries.every((each) => isSameEntry(each, points[each.index - 1]?.entry)),
      );
    if (logs.length === 0) throw new Error(`the history ${history.name} mixes the states of two clusters`);
    return logs;
  }

  async #checkTimes(audited: AuditedHistory, offered: readonly TruePoint[]): Promise<void> {
    const [world, random, { logs }] = [this.#world, this.#random, audited];
    const points = audited.points.slice(2);
    const stepOf = ({ calendarTime, previous }: TruePoint) => calendarTime - (previous?.calendarTime ?? 0);
    const steps = points.filter((each) => stepOf(each) < 0 || stepOf(each) > MIN_SAMPLED_STEP_MS);
    const elections = points.filter(({ entry, previous }) => entry.term !== previous?.entry.term);
    const pools = [offered, points, steps, elections].filter((each) => each.length > 0);
    for (let i = 0; i < SAMPLE_COUNT; i++) {
      const point = random.pick(random.pick(pools));
      const between = point.calendarTime - random.next() * stepOf(point);
      const time = Math.floor(random.pick([point.calendarTime, point.trueTime, between, between]));
      const answer = await checkTime(audited, logs, time);
      world.count(`time that is ${answer}`);
      if (answer === 'selected' || answer === 'warned') audited.times.push(time);
    }
  }

  /** Checks that one history offers all states to which the log's checkpoints and segments lead. */
  #checkCompleteness(log: TrueLog, audited: readonly AuditedHistory[]): void {
    const objects = [...this.#objects]
      .flatMap(([key, each]) =>
        this.#world.archive.objects.has(key) && log.contains(each.last) ? [each] : [],
      )
      .sort((a, b) => (a.first ?? 0) - (b.first ?? 0));
    const reachable = objects.flatMap(({ first, last }) => {
      if (first !== undefined) return [];
      let end = last;
      for (const each of objects)
        if ((each.first ?? Infinity) <= end.entry.index + 1 && each.last.entry.index > end.entry.index)
          end = each.last;
      return [{ start: last.entry.index, end }];
    });
    const offersAll = ({ history, points }: AuditedHistory): boolean => {
      const ranges = history.ranges();
      return reachable.every(
        ({ start, end }) =>
          points[end.entry.index - 1] === end &&
          ranges.some(({ from, to }) => from.index <= start && end.entry.index <= to.index),
      );
    };
    if (reachable.length > 0 && !audited.some(offersAll))
      throw new Error(`no history offers all archived states of the ${log.name}`);
  }
}

async function checkRestore(
  { history, whole, points }: Pick<DatedHistory, 'history' | 'whole' | 'points'>,
  index: number,
): Promise<void> {
  const point = await history.find({ index }, NEVER_ABORTED, whole);
  if (point === null) throw new Error(`index ${index} is offered, but cannot be restored`);
  let reached = point.checkpoint.index;
  for await (const entries of point.entries(NEVER_ABORTED))
    if (!entries.every((each) => isSameEntry(each, points[reached++]?.entry)))
      throw new Error(`the restore of index ${index} has a wrong entry at ${reached}`);
  if (reached !== index) throw new Error(`the restore of index ${index} ends at ${reached}`);
  checkDate(points, point);
}

function checkDate(points: DatedHistory['points'], { index, time }: LogPoint): void {
  const errorMs = time - (points[index - 1]?.calendarTime ?? 0);
  if (errorMs !== 0) throw new Error(`the archived date of index ${index} is off by ${errorMs} ms`);
}

function pointsIn(ranges: readonly RestorableRange[], points: readonly TruePoint[]): TruePoint[] {
  return ranges.flatMap(({ from, to }) => points.slice(from.index - 1, to.index));
}
