/** Finds and reads the state that `smalti restore` and `smalti verify` take from an archive. */
import { stat } from 'node:fs/promises';
import {
  ArchiveClient,
  type ArchivedCheckpoint,
  ArchivedHistory,
  CheckpointDownload,
  type LogPoint,
  listCheckpoints,
  listClusters,
  type RestorePoint,
} from '@smalti/backup';
import { SmaltiError, silentLogger } from '@smalti/core';
import { isS3Url, openArchive, UsageError } from '@smalti/node/internal';
import { nodePlatform } from '@smalti/platform-node';
import type { BackupSource } from '../settings/index.ts';

/** A command is interrupted by ending its process, so its requests are never aborted. */
export const signal: AbortSignal = new AbortController().signal;
/** A message names at most this many other checkpoints. */
const MAX_ALTERNATIVES = 5;
const SELECTORS = ['at', 'generation', 'root'] as const;

/** A state that is being read from an archive. */
export interface ArchivedState {
  readonly download: CheckpointDownload;
  readonly point: RestorePoint;
  /** The last group time in the archive, also after `point`. */
  readonly lastGroupTime: number;
}

/** The checkpoints of an archive that match the flags of a command. */
export class ArchiveSource {
  readonly location: string;
  /** In ascending order of log index. */
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly #client: ArchiveClient;
  readonly #source: BackupSource;

  private constructor(
    client: ArchiveClient,
    source: BackupSource,
    checkpoints: readonly ArchivedCheckpoint[],
  ) {
    this.location = client.location;
    this.checkpoints = checkpoints.filter(({ cluster }) => cluster === (source.cluster ?? cluster));
    this.#client = client;
    this.#source = source;
  }

  /**
   * Lists the archive that `source` specifies. Returns null if `source` specifies a backup file.
   * @throws UsageError; SmaltiError `ARCHIVE_FAILED`, `STORAGE_VERSION`, or `STORAGE_ACCESS` if there is no checkpoint.
   */
  static async open(source: BackupSource): Promise<ArchiveSource | null> {
    const { file, archive: plugin } = source;
    if (plugin === undefined && !isS3Url(file) && !(await isDirectory(file))) {
      const flag = ([...SELECTORS, 'to', 'history', 'cluster', 'list'] as const).find(
        (name) => source[name] !== undefined,
      );
      if (flag === undefined) return null;
      throw new UsageError(
        `--${flag}`,
        undefined,
        `needs an archive, but ${file} is not a directory or an s3:// URL`,
      );
    }
    const client = new ArchiveClient(
      plugin ?? (await openArchive(file)),
      nodePlatform({ logger: silentLogger }),
    );
    const checkpoints = await listCheckpoints(client, signal);
    if (checkpoints.length === 0) {
      const message = `${client.location}: has no checkpoints; give the --archive location of the nodes, or the path of a backup file`;
      throw new SmaltiError('STORAGE_ACCESS', message);
    }
    const opened = new ArchiveSource(client, source, checkpoints);
    if (opened.checkpoints.length > 0) return opened;
    throw new UsageError(
      '--cluster',
      source.cluster,
      `is not in the archive, which has ${await clustersIn(client)}`,
    );
  }

  /** Lists the histories of the selected clusters. */
  async histories(): Promise<readonly ArchivedHistory[]> {
    const histories: ArchivedHistory[] = [];
    for (const cluster of new Set(this.checkpoints.map((each) => each.cluster)))
      histories.push(...(await ArchivedHistory.list(this.#client, cluster, signal)));
    const { history: name } = this.#source;
    const named = histories.filter((each) => name === undefined || each.isNamed(name));
    if (named.length > 0 || name === undefined) return named;
    throw new UsageError('--history', name, `is not in the archive; use ${historyFlagsOf(histories)}`);
  }

  /**
   * Passes the selected state to `use`. If that state is damaged, the error suggests others, but this method never falls back to one.
   * @param warn receives a message if the archive has later entries that cannot be reached.
   * @throws UsageError if the selection is ambiguous or empty; SmaltiError `ARCHIVE_FAILED`, `STORAGE_CORRUPT`.
   */
  async read<T>(use: (state: ArchivedState) => Promise<T>, warn: (message: string) => void): Promise<T> {
    const { history, point, checkpoints } = await this.#select();
    if (!this.#selectsCheckpoint() && this.#source.to === undefined && history.end.index > point.index) {
      const gap = `the archive has entries up to ${showPoint(history.end)}, but they cannot be restored, because entries after ${point.index} are missing`;
      if (history.hasLostSegmentAfter(point.index))
        throw new SmaltiError(
          'STORAGE_CORRUPT',
          `${this.location}: ${gap}; --to ${point.index} selects the state before them`,
        );
      warn(gap);
    }
    try {
      return await use(await this.#open(history, point, checkpoints));
    } catch (error) {
      if (!(error instanceof SmaltiError)) throw error;
      const advice = adviceOn(error, history, point);
      if (advice === null) throw error;
      if (await this.#isDeleted(point)) {
        const message = `${this.location}: the state at index ${point.index} was deleted while it was read, as the retention of a running cluster does; run the command again`;
        throw new SmaltiError('ARCHIVE_FAILED', message, { retryable: true, cause: error });
      }
      throw new SmaltiError(
        error.code,
        `${error.message}. Only the download may be damaged, so run the command again; if that fails too, ${advice}`,
        {
          cause: error,
          details: error.details,
        },
      );
    }
  }

  /** If the checkpoint cannot be opened, another manifest of it, or an older checkpoint with a longer log, gives the same state. */
  async #open(
    history: ArchivedHistory,
    selected: RestorePoint,
    checkpoints: readonly ArchivedCheckpoint[],
  ): Promise<ArchivedState> {
    let [left, damage] = [checkpoints, null as unknown];
    for (let point: RestorePoint | null = selected; point !== null; ) {
      const { checkpoint } = point;
      try {
        const download = await CheckpointDownload.open(this.#client, checkpoint, signal);
        return { point, download, lastGroupTime: history.lastGroupTime };
      } catch (error) {
        if ((error as SmaltiError).code !== 'STORAGE_CORRUPT') throw error;
        damage ??= error;
      }
      left = left.filter((each) => each !== checkpoint);
      point = await history.find({ index: selected.index }, signal, left);
    }
    throw damage;
  }

  /** Returns true if a new listing has no way from the point's checkpoint to its index. */
  async #isDeleted({ checkpoint, index }: RestorePoint): Promise<boolean> {
    const { cluster, generation, root } = checkpoint;
    for (const history of await ArchivedHistory.list(this.#client, cluster, signal)) {
      const same = history.checkpoints.filter((each) => each.generation === generation && each.root === root);
      if ((await history.find({ index }, signal, same)) !== null) return false;
    }
    return true;
  }

  #selectsCheckpoint(): boolean {
    return SELECTORS.some((name) => this.#source[name] !== undefined);
  }

  async #select(): Promise<{
    history: ArchivedHistory;
    point: RestorePoint;
    checkpoints: readonly ArchivedCheckpoint[];
  }> {
    if (new Set(this.checkpoints.map(({ cluster }) => cluster)).size > 1)
      throw new UsageError(
        '--cluster',
        undefined,
        `is missing: ${this.location} has ${await clustersIn(this.#client)}`,
      );
    const { at, generation, root, to } = this.#source;
    const matchesOf = ({ checkpoints }: ArchivedHistory): ArchivedCheckpoint[] =>
      checkpoints.filter(
        (each) =>
          each.index === (at ?? each.index) &&
          each.generation === (generation ?? each.generation) &&
          each.root === (root ?? each.root),
      );
    const histories = (await this.histories()).filter((each) => matchesOf(each).length > 0);
    const [history] = histories;
    if (history === undefined) {
      const flag = SELECTORS.find((name) => this.#source[name] !== undefined) ?? 'at';
      throw new UsageError(
        `--${flag}`,
        this.#source[flag],
        `matches no checkpoint; use ${flagsOf(this.checkpoints)}`,
      );
    }
    const checkpoints = matchesOf(history);
    const alone = this.#selectsCheckpoint() && to === undefined ? checkpoints.at(-1) : undefined;
    // A checkpoint from before the fork belongs to every history.
    if (histories.length > 1 && histories.some((each) => matchesOf(each).at(-1)?.root !== alone?.root)) {
      const rule = `is missing: data directories were copied or rolled back, and the archive has ${histories.length} histories of this cluster; use ${historyFlagsOf(histories)}`;
      throw new UsageError('--history', undefined, rule);
    }
    const point = await history.find(
      alone === undefined ? (to ?? null) : { index: alone.index },
      signal,
      checkpoints,
    );
    if (point !== null) return { history, point, checkpoints };
    const ranges = history.ranges(checkpoints).slice(-MAX_ALTERNATIVES);
    const shown = ranges.map(({ from, to }) =>
      from.index === to.index ? showPoint(to) : `${showPoint(from)} to ${showPoint(to)}`,
    );
    const rule = `is not in a range that can be restored. The newest ranges are ${shown.join('; ')}. Without --to, the newest state is used`;
    throw new UsageError('--to', to && ('index' in to ? to.index : timeOf(to)), rule);
  }
}

export function timeOf({ time }: { readonly time: number }): string {
  return new Date(time).toISOString();
}

function showPoint(point: LogPoint): string {
  return `${timeOf(point)} (index ${point.index})`;
}

/** Suggests flags that avoid the damage. Returns null if the error is not about damage in the archive. */
function adviceOn(
  { details }: SmaltiError,
  history: ArchivedHistory,
  { checkpoint }: RestorePoint,
): string | null {
  if (typeof details.segment === 'number') return `--to ${details.segment - 1} selects the state before them`;
  if (details.generation === undefined) return null;
  // The checkpoints of one generation share their packs, so only the last checkpoint of each generation is suggested.
  const rest = history.checkpoints.filter((each) => each !== checkpoint);
  const others = [...new Map(rest.map((each) => [each.generation, each])).values()];
  if (others.length === 0) return 'the archive has no other checkpoint';
  const withLog = history.ranges(others).some(({ from, to }) => from.index < to.index);
  return `try ${flagsOf(others)}${withLog ? '; add --to to continue from there with the log' : ''}`;
}

function historyFlagsOf(histories: readonly ArchivedHistory[]): string {
  return histories.map(({ name, end }) => `--history ${name}, which ends at ${showPoint(end)}`).join(', or ');
}

async function clustersIn(client: ArchiveClient): Promise<string> {
  const clusters = await listClusters(client, signal);
  return clusters.map((each) => `cluster ${each.cluster} (last backup ${timeOf(each)})`).join(', ');
}

/** Returns the command-line flags that select a checkpoint, for each of the newest few `checkpoints`. */
function flagsOf(checkpoints: readonly ArchivedCheckpoint[]): string {
  return checkpoints
    .toSorted((a, b) => b.index - a.index)
    .slice(0, MAX_ALTERNATIVES)
    .map((each) => `--at ${each.index} --generation ${each.generation} (${timeOf(each)})`)
    .join(', or ');
}

async function isDirectory(path: string): Promise<boolean> {
  return path !== '-' && ((await stat(path).catch(() => null))?.isDirectory() ?? false);
}
