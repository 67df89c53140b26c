import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Logger, SmaltiError } from '@smalti/core';
import { syncFolder } from '@smalti/platform-node';
import type { RestoreRecord } from '@smalti/raft';
import { NODE_FILES } from './layout.ts';
import { replaceFile } from './replace-file.ts';

type MarkerContent = Pick<RestoreRecord, 'cluster' | 'joined'>;

/**
 * Keeps the {@link RestoreRecord} of a restored node in its data directory, until the new cluster has formed.
 */
export class RestoreMarker implements RestoreRecord {
  readonly cluster: string;
  readonly joined: readonly string[];
  readonly #dataDir: string;
  readonly #logger: Logger;
  /** The chain of file operations, which run in order. This promise never rejects. */
  #fileQueue: Promise<void> = Promise.resolve();
  #isClosed = false;

  private constructor(data: string, { cluster, joined }: MarkerContent, logger: Logger) {
    this.cluster = cluster;
    this.joined = joined;
    this.#dataDir = data;
    this.#logger = logger;
  }

  /**
   * Marks a directory under construction as that of the first node of `cluster`.
   * @throws SmaltiError `STORAGE_ACCESS`, `STORAGE_FULL`.
   */
  static async create(data: string, cluster: string): Promise<void> {
    await writeMarker(data, { cluster, joined: [] }).catch((cause: NodeJS.ErrnoException) => {
      const code = cause.code === 'ENOSPC' || cause.code === 'EDQUOT' ? 'STORAGE_FULL' : 'STORAGE_ACCESS';
      throw new SmaltiError(code, `${join(data, NODE_FILES.restored)} cannot be written (${cause.code})`, {
        cause,
      });
    });
  }

  /**
   * Returns null if the directory has no marker. The caller must hold the directory's lock.
   * @throws SmaltiError `STORAGE_ACCESS`, `STORAGE_CORRUPT`.
   */
  static async open(data: string, logger: Logger): Promise<RestoreMarker | null> {
    const file = join(data, NODE_FILES.restored);
    const text = await readFile(file, 'utf8').catch((cause: NodeJS.ErrnoException) => {
      if (cause.code === 'ENOENT') return null;
      const message = `${file} cannot be read (${cause.code}); give the directory to the node's user, with chown -R`;
      throw new SmaltiError('STORAGE_ACCESS', message, { cause });
    });
    if (text === null) return null;
    const content = parseMarker(text);
    if (content !== null) return new RestoreMarker(data, content, logger);
    const message = `${file} is corrupt; delete it, and start the nodes that are not members yet with --join`;
    throw new SmaltiError('STORAGE_CORRUPT', message, { details: { file } });
  }

  update(joined: readonly string[]): void {
    this.#enqueue(() => writeMarker(this.#dataDir, { cluster: this.cluster, joined }));
  }

  end(): void {
    this.#enqueue(async () => {
      await rm(join(this.#dataDir, NODE_FILES.restored), { force: true });
      await syncFolder(this.#dataDir);
    });
  }

  /** Waits for the pending file operations. The next start makes up for later changes, from the log. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#fileQueue;
  }

  #enqueue(operation: () => Promise<void>): void {
    if (this.#isClosed) return;
    this.#fileQueue = this.#fileQueue.then(operation).catch(({ code }: NodeJS.ErrnoException) => {
      this.#logger.warn(
        `${join(this.#dataDir, NODE_FILES.restored)} cannot be updated (${code}); the next start tries again`,
      );
    });
  }
}

function writeMarker(data: string, content: MarkerContent): Promise<void> {
  return replaceFile(join(data, NODE_FILES.restored), `${JSON.stringify(content)}\n`);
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
