import { type Logger, SmaltiError } from '@smalti/core';
import type { RestoreRecord } from '../api/restore-record.ts';
import type { StoreDirectory } from './store-directory.ts';
import { STORE_PATHS } from './store-record.ts';

type MarkerContent = Pick<RestoreRecord, 'cluster' | 'joined'>;

/**
 * Keeps the {@link RestoreRecord} of a restored node in its data directory, until the new cluster has formed.
 */
export class RestoreMarker implements RestoreRecord {
  readonly cluster: string;
  joined: readonly string[];
  readonly #directory: StoreDirectory;
  readonly #logger: Logger;
  /** The chain of file operations, which run in order. This promise never rejects. */
  #fileQueue: Promise<void> = Promise.resolve();
  #isClosed = false;

  private constructor(directory: StoreDirectory, { cluster, joined }: MarkerContent, logger: Logger) {
    this.cluster = cluster;
    this.joined = joined;
    this.#directory = directory;
    this.#logger = logger;
  }

  /**
   * Marks a directory under construction as that of the first node of `cluster`.
   * @throws SmaltiError `STORAGE_*`.
   */
  static create(directory: StoreDirectory, cluster: string): Promise<void> {
    return writeMarker(directory, { cluster, joined: [] });
  }

  /**
   * Returns null if the directory has no marker. The caller must hold the directory's lock.
   * @throws SmaltiError `STORAGE_*`.
   */
  static async open(directory: StoreDirectory, logger: Logger): Promise<RestoreMarker | null> {
    const text = await directory.readText(STORE_PATHS.restored);
    if (text === null) return null;
    const content = parseMarker(text);
    if (content !== null) return new RestoreMarker(directory, content, logger);
    const file = `${directory.location}/${STORE_PATHS.restored}`;
    const message = `${file} is corrupt; delete it, and start the nodes that are not members yet with --join, or the option join`;
    throw new SmaltiError('STORAGE_CORRUPT', message, { details: { file } });
  }

  /** True once the marker has ended or is closed. A group that joins again then needs none. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  update(joined: readonly string[]): void {
    this.joined = joined;
    this.#enqueue(() => writeMarker(this.#directory, { cluster: this.cluster, joined }));
  }

  end(): void {
    this.#enqueue(() => this.#directory.remove(STORE_PATHS.restored));
    this.#isClosed = true;
  }

  /** Waits for the pending file operations. The next start makes up for later changes, from the log. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#fileQueue;
  }

  #enqueue(operation: () => Promise<void>): void {
    if (this.#isClosed) return;
    this.#fileQueue = this.#fileQueue.then(operation).catch(({ message }: Error) => {
      this.#logger.warn(
        `the file ${STORE_PATHS.restored} cannot be updated (${message}); the next start tries again`,
      );
    });
  }
}

function writeMarker(directory: StoreDirectory, content: MarkerContent): Promise<void> {
  return directory.writeText(STORE_PATHS.restored, `${JSON.stringify(content)}\n`);
}

function parseMarker(text: string): MarkerContent | null {
  try {
    const { cluster, joined } = JSON.parse(text);
    const isValid = Array.isArray(joined) && [cluster, ...joined].every((each) => typeof each === 'string');
    return isValid ? { cluster, joined } : null;
  } catch {
    return null;
  }
}
