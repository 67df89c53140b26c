/**
 * Checks that a restore without `--to` never gives an older state than the archive has, also after the loss
 * of an object, and that it reports no loss in an intact archive.
 */
import { type ArchiveClient, ArchivedHistory, type RestorePoint } from '@smalti/backup';
import { newerStatesOf } from '@smalti/backup/internal';
import type { ClusterId } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import type { World } from '../world.ts';
import type { TrueLog, TruePoint } from './true-log.ts';

const { signal } = new AbortController();
const STATE_KEY_PATTERN = /\/segments(?:-1)?\/\d+-(\d+)-|\/manifests\/(\d+)-/;
const LOSABLE_KEY_PATTERN = /^v2\/.*\/(epochs|segments|manifests)\//;

export class DefaultStateOracle {
  readonly #world: World;
  readonly #random: SimRandom;
  readonly #createClient: (archive: MemoryArchive) => ArchiveClient;
  /** The last state of each segment and manifest, in both layouts, and the log that has sent it. */
  readonly #states = new Map<string, { readonly point: TruePoint; readonly log: TrueLog }>();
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
    this.#logs.add(log);
  }

  /** @throws Error for a violation. */
  async check(cluster: ClusterId): Promise<void> {
    const { archive } = this.#world;
    await this.#checkArchive(archive, cluster, null);
    // Each kind of object is lost equally often, and mostly one of its last.
    const kind = this.#random.pick(['epochs', 'segments', 'manifests']);
    const keys = [...archive.objects.keys()].filter((key) => LOSABLE_KEY_PATTERN.exec(key)?.[1] === kind);
    if (keys.length === 0) return;
    const [lost, damaged] = [this.#random.pick(keys.slice(-4)), new MemoryArchive()];
    for (const [key, bytes] of archive.objects) if (key !== lost) damaged.objects.set(key, bytes);
    await this.#checkArchive(damaged, cluster, lost);
  }

  async #checkArchive(archive: MemoryArchive, cluster: ClusterId, lost: string | null): Promise<void> {
    const histories = await ArchivedHistory.list(this.#createClient(archive), cluster, signal);
    const stored = [...this.#states].filter(([key]) => archive.objects.has(key));
    for (const history of histories) {
      const { index, checkpoint } = (await history.find(null, signal)) as RestorePoint;
      const causes = newerStatesOf(history, index).map(({ cause }) => cause);
      const isLoss = (cause: string): boolean => cause.startsWith('lost');
      for (const cause of causes) this.#world.count(`newer state that is ${cause}`);
      if (lost === null && causes.some(isLoss))
        throw new Error(`a restore of index ${index} reports a loss in an intact archive: ${causes}`);
      // The operator must name one of several histories, and a name silences the others.
      const isNamed = histories.length > 1 || causes.length > 0;
      if (causes.some((cause) => isLoss(cause) || cause === 'unfinished')) continue;
      // Until a bridge joins the two layouts, each counts as another history.
      if (isNamed && (this.#logs.size > 1 || checkpoint.epoch === undefined)) continue;
      const selected = [...this.#logs]
        .filter(({ points }) => points[checkpoint.index - 1]?.root === checkpoint.root)
        .flatMap(({ points }) => points[index - 1] ?? []);
      const [key] =
        stored.find(
          ([key, { point, log }]) =>
            (!isNamed || key.startsWith('v2/')) && selected.every((each) => isNewer(point, log, each)),
        ) ?? [];
      if (key !== undefined)
        throw new Error(
          `a restore${isNamed ? ` of history ${history.name}` : ''} silently gives index ${index}, although the archive has ${key}${lost === null ? '' : ` and has lost only ${lost}`}`,
        );
    }
  }
}

/** A higher index is newer within a log, and a later date across logs. */
function isNewer(point: TruePoint, log: TrueLog, selected: TruePoint): boolean {
  if (log.contains(selected)) return point.entry.index > selected.entry.index;
  let ancestor: TruePoint | undefined = selected;
  while (ancestor !== undefined && ancestor.entry.index > point.entry.index) ancestor = ancestor.previous;
  return ancestor !== point && point.calendarTime > selected.calendarTime;
}
