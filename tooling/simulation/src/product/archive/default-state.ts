/**
 * Checks that a restore without `--to` never gives an older state than the archive has, also after the loss
 * of an object, and that each reason for a refusal is true.
 */
import { type ArchiveClient, ArchivedHistory, type RestorePoint } from '@smalti/backup';
import { newerStatesOf } from '@smalti/backup/internal';
import type { ClusterId } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import type { World } from '../world.ts';
import { isSameEntry, type TrueLog, type TruePoint } from './true-log.ts';

const { signal } = new AbortController();
const STATE_KEY_PATTERN = /\/segments\/\d+-(\d+)-|\/manifests\/(\d+)-/;
const EPOCH_KEY_PATTERN = /\/epochs\/\w+-\w+-(\d+)-/;
const LOSABLE_KEY_PATTERN = /^v2\/.*\/(epochs|segments|manifests)\//;

export class DefaultStateOracle {
  readonly #world: World;
  readonly #random: SimRandom;
  readonly #createClient: (archive: MemoryArchive) => ArchiveClient;
  /** The last state of each segment and manifest, and the log that has sent it. */
  readonly #states = new Map<string, { readonly point: TruePoint; readonly log: TrueLog }>();
  /** The first entry of each epoch, by the epoch's key. */
  readonly #epochStarts = new Map<string, TruePoint>();
  readonly #logs = new Set<TrueLog>();

  constructor(world: World, createClient: (archive: MemoryArchive) => ArchiveClient) {
    this.#world = world;
    this.#random = world.sim.random.fork('default state');
    this.#createClient = createClient;
  }

  notePut(log: TrueLog, key: string): void {
    const [, last, index = last] = STATE_KEY_PATTERN.exec(key) ?? [];
    const point = log.points[Number(index) - 1];
    if (point !== undefined) this.#states.set(key, { point, log });
    const start = log.points[Number(EPOCH_KEY_PATTERN.exec(key)?.[1]) - 1];
    if (start !== undefined) this.#epochStarts.set(key, start);
    this.#logs.add(log);
  }

  /** @throws Error for a violation. */
  async check(cluster: ClusterId): Promise<void> {
    const { archive } = this.#world;
    await this.#checkArchive(archive, cluster, null);
    // Each kind of object is lost equally often, and always one of the four that were stored last.
    const kind = this.#random.pick(['epochs', 'segments', 'manifests']);
    const keys = [...archive.objects.keys()].filter((key) => LOSABLE_KEY_PATTERN.exec(key)?.[1] === kind);
    if (keys.length === 0) return;
    const [lost, damaged] = [this.#random.pick(keys.slice(-4)), new MemoryArchive()];
    for (const [key, bytes] of archive.objects) if (key !== lost) damaged.objects.set(key, bytes);
    await this.#checkArchive(damaged, cluster, lost);
  }

  async #checkArchive(archive: MemoryArchive, cluster: ClusterId, lost: string | null): Promise<void> {
    const histories = await ArchivedHistory.list(this.#createClient(archive), cluster, signal);
    const stored = [...this.#states].flatMap(([key, state]) =>
      archive.objects.has(key) ? { key, ...state } : [],
    );
    for (const history of histories) {
      const point = (await history.find(null, signal)) as RestorePoint;
      const { index } = point;
      const causes = newerStatesOf(history, index).map(({ cause }) => cause);
      for (const cause of causes) this.#world.count(`newer state that is ${cause}`);
      // The operator must name one of several histories, and a name silences the others.
      const isNamed = histories.length > 1 || causes.length > 0;
      const violation = (text: string): Error =>
        new Error(
          `a restore${isNamed ? ` of history ${history.name}` : ''} ${text}${lost === null ? '' : ` and has lost only ${lost}`}`,
        );
      const logs = await this.#findLogs(point);
      const [own] = logs;
      if (own === undefined) throw violation(`gives a state at index ${index} that no cluster has had`);

      const hasLoss = causes.some((cause) => cause.startsWith('lost'));
      if (hasLoss && lost === null) throw violation(`reports a loss in an intact archive: ${causes}`);
      const isUnfinished = causes.includes('unfinished');
      if (isUnfinished && logs.every(({ points }) => points.length === index))
        throw violation(`reports an unfinished upload, although the log ends at index ${index}`);

      // If several logs have the selected state, their later objects may belong to other histories.
      const isComparable = !isNamed || logs.length === 1;
      if (isComparable && !hasLoss && !isUnfinished) {
        const selected = own.points[index - 1] as TruePoint;
        const rivals = stored.filter(({ log }) => !isNamed || log === own);
        if (isNamed && this.#logs.size > 1) this.#world.count('named history after a fork');
        const newer = rivals.find(({ point, log }) => isNewer(point, log, selected));
        if (newer !== undefined)
          throw violation(`silently gives index ${index}, although the archive has ${newer.key}`);
      }

      const start = this.#epochStarts.get(lost ?? '');
      if (start === undefined || start.entry.index <= index || !logs.every((log) => log.contains(start)))
        continue;
      const behind = stored.find(
        ({ point, log }) => log.contains(start) && point.entry.index >= start.entry.index,
      );
      if (behind !== undefined && !causes.includes('lost-epoch'))
        throw violation(`reports no lost epoch after index ${index}, although the archive has ${behind.key}`);
    }
  }

  /** Returns the logs that have the checkpoint and all entries of a restore. */
  async #findLogs(point: RestorePoint): Promise<TrueLog[]> {
    const { index, root } = point.checkpoint;
    let logs = [...this.#logs].filter(({ points }) => points[index - 1]?.root === root);
    for await (const entries of point.entries(signal))
      logs = logs.filter(({ points }) =>
        entries.every((each) => isSameEntry(each, points[each.index - 1]?.entry)),
      );
    return logs;
  }
}

/** A higher index is newer within a log, and a later date across logs. */
function isNewer(point: TruePoint, log: TrueLog, selected: TruePoint): boolean {
  if (log.contains(selected)) return point.entry.index > selected.entry.index;
  let ancestor: TruePoint | undefined = selected;
  while (ancestor !== undefined && ancestor.entry.index > point.entry.index) ancestor = ancestor.previous;
  return ancestor !== point && point.calendarTime > selected.calendarTime;
}
