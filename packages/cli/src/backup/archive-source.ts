/** Finds and reads the checkpoint that `smalti restore` and `smalti verify` take from an archive. */
import { stat } from 'node:fs/promises';
import { ArchiveClient, type ArchivedCheckpoint, CheckpointDownload, listCheckpoints } from '@smalti/backup';
import { SmaltiError, silentLogger } from '@smalti/core';
import { isS3Url, openArchive, UsageError } from '@smalti/node/internal';
import { nodePlatform } from '@smalti/platform-node';
import type { BackupSource } from '../settings/index.ts';

/** A command is interrupted by ending its process, so its requests are never aborted. */
const { signal } = new AbortController();
/** A message names at most this many other checkpoints. */
const MAX_ALTERNATIVES = 5;
const SELECTORS = ['at', 'generation', 'root'] as const;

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
      const flag = ([...SELECTORS, 'cluster', 'list'] as const).find((name) => source[name] !== undefined);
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
      `is not in the archive, which has ${clustersOf(checkpoints)}`,
    );
  }

  /**
   * Passes the selected checkpoint to `use`. If that checkpoint is damaged, the error suggests other checkpoints, but this method never
   * falls back to one.
   * @throws UsageError if the selection is ambiguous or empty; SmaltiError `ARCHIVE_FAILED`, `STORAGE_CORRUPT`.
   */
  async read<T>(use: (download: CheckpointDownload) => Promise<T>): Promise<T> {
    const selected = this.#select();
    try {
      return await use(await this.#open(selected));
    } catch (error) {
      if (!(error instanceof SmaltiError) || error.details.generation !== selected.generation) throw error;
      // The checkpoints of one generation share their packs, so only the last checkpoint of each generation is suggested.
      const rest = this.checkpoints.filter((each) => each !== selected);
      const others = [...new Map(rest.map((each) => [each.generation, each])).values()];
      const advice = others.length === 0 ? 'the archive has no other checkpoint' : `try ${flagsOf(others)}`;
      throw new SmaltiError(error.code, `${error.message}; ${advice}`, {
        cause: error,
        details: error.details,
      });
    }
  }

  /** An upload that replaces a lost pack writes a second manifest for the same state, and only the second manifest has all its packs. */
  async #open(selected: ArchivedCheckpoint): Promise<CheckpointDownload> {
    const copies = this.checkpoints.filter(
      (each) => each !== selected && each.root === selected.root && each.generation === selected.generation,
    );
    for (let next: ArchivedCheckpoint | undefined = selected; ; ) {
      try {
        return await CheckpointDownload.open(this.#client, next, signal);
      } catch (error) {
        next = copies.pop();
        if (next === undefined || (error as SmaltiError).code !== 'STORAGE_CORRUPT') throw error;
      }
    }
  }

  /** Selects by log index, because a deposed leader can write an older checkpoint into the highest generation. */
  #select(): ArchivedCheckpoint {
    const { at, generation, root } = this.#source;
    if (new Set(this.checkpoints.map(({ cluster }) => cluster)).size > 1) {
      throw new UsageError(
        '--cluster',
        undefined,
        `is missing: ${this.location} has ${clustersOf(this.checkpoints)}`,
      );
    }
    const matches = this.checkpoints.filter(
      (each) =>
        each.index === (at ?? each.index) &&
        each.generation === (generation ?? each.generation) &&
        each.root === (root ?? each.root),
    );
    const selected = matches.at(-1);
    if (selected === undefined) {
      const flag = SELECTORS.find((name) => this.#source[name] !== undefined) ?? 'at';
      throw new UsageError(
        `--${flag}`,
        this.#source[flag],
        `matches no checkpoint; use ${flagsOf(this.checkpoints)}`,
      );
    }
    // Detect a forked history. Within one history, group time never falls as the log index rises.
    const later = matches.findLast(({ index, time }) => index < selected.index && time > selected.time);
    if (later !== undefined) {
      const rule = `is missing: the data directories were rolled back or copied, and the archive has two histories; use ${flagsOf([selected, later])}`;
      throw new UsageError('--at', undefined, rule);
    }
    const rivals = matches.filter(({ index }) => index === selected.index);
    if (rivals.every((each) => each.root === selected.root)) return selected;
    const roots = rivals.map((each) => `${each.root} (${timeOf(each)})`).join(' and ');
    const rule = `is missing: copies of one data directory have archived different states at index ${selected.index}: ${roots}; choose one with --root`;
    throw new UsageError('--root', undefined, rule);
  }
}

export function timeOf({ time }: ArchivedCheckpoint): string {
  return new Date(time).toISOString();
}

function clustersOf(checkpoints: readonly ArchivedCheckpoint[]): string {
  const newest = new Map(checkpoints.map((each) => [each.cluster, each]));
  return [...newest.values()]
    .map((each) => `cluster ${each.cluster} (last checkpoint ${timeOf(each)})`)
    .join(', ');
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
