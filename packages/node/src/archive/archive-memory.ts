import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogPoint } from '@smalti/backup';
import type { ExpiryMemory, PendingExpiry } from '@smalti/backup/internal';
import { NODE_FILES } from '../data-directory/layout.ts';

const MAX_RECORDED_ELECTIONS = 32;

interface ArchiveRecord {
  readonly cluster: string;
  /** The first committed entry that this node saw in each of its last periods of leadership. */
  readonly elections: readonly LogPoint[];
  /** The last checkpoint that this node has uploaded. */
  readonly uploaded: (LogPoint & { readonly location: string }) | null;
  /** The expired objects that this node could not delete yet. */
  readonly expiry?: PendingExpiry | null;
}

/**
 * The facts about an archive that a node keeps in its data directory. They let it recognize its own history
 * after its log is compacted, and notice an archive that was emptied. A missing or unreadable file only
 * weakens those checks, so no method fails.
 */
export class ArchiveMemory {
  /** Empty if the node has no data directory. */
  readonly #dataDir: string;
  #record: ArchiveRecord | null = null;
  #isClosed = false;
  /** The file operations, which run one after another. */
  #fileQueue: Promise<void> = Promise.resolve();

  private constructor(data: string) {
    this.#dataDir = data;
  }

  static async open(data: string): Promise<ArchiveMemory> {
    const memory = new ArchiveMemory(data);
    if (data !== '')
      memory.#record = await readFile(join(data, NODE_FILES.archiveMemory), 'utf8').then(
        parseRecord,
        () => null,
      );
    return memory;
  }

  /** The cluster that this node has led last, if any. */
  get cluster(): string | undefined {
    return this.#record?.cluster;
  }

  pointsOf(cluster: string): readonly LogPoint[] {
    const { elections, uploaded } = this.#recordFor(cluster);
    return uploaded === null ? elections : [...elections, uploaded];
  }

  hasUploaded(cluster: string, location: string): boolean {
    return this.#recordFor(cluster).uploaded?.location === location;
  }

  noteElection(cluster: string, point: LogPoint): void {
    const remembered = this.#recordFor(cluster);
    this.#save({ ...remembered, elections: [...remembered.elections, point].slice(-MAX_RECORDED_ELECTIONS) });
  }

  noteUpload(cluster: string, location: string, { index, time }: LogPoint): void {
    this.#save({ ...this.#recordFor(cluster), uploaded: { location, index, time } });
  }

  expiryOf(cluster: string): ExpiryMemory {
    const memory = this;
    return {
      get expiry() {
        return memory.#recordFor(cluster).expiry ?? null;
      },
      set expiry(expiry) {
        if (expiry !== this.expiry) memory.#save({ ...memory.#recordFor(cluster), expiry });
      },
    };
  }

  /**
   * Waits for the pending writes. An upload that ends later must not write into a directory that the node has
   * released.
   */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#fileQueue;
  }

  #recordFor(cluster: string): ArchiveRecord {
    return this.#record?.cluster === cluster ? this.#record : { cluster, elections: [], uploaded: null };
  }

  #save(remembered: ArchiveRecord): void {
    this.#record = remembered;
    if (this.#dataDir === '' || this.#isClosed) return;
    const file = join(this.#dataDir, NODE_FILES.archiveMemory);
    this.#fileQueue = this.#fileQueue
      .then(() => writeFile(`${file}.new`, `${JSON.stringify(remembered)}\n`, { mode: 0o600 }))
      .then(() => rename(`${file}.new`, file))
      .catch(() => {});
  }
}

function parseRecord(text: string): ArchiveRecord | null {
  try {
    const { cluster, elections, uploaded, expiry = null } = JSON.parse(text) as ArchiveRecord;
    const points = uploaded === null ? elections : [...elections, uploaded];
    const numbers = points.flatMap(({ index, time }) => [index, time]);
    const hasExpiry =
      Array.isArray(expiry?.generations) && Array.isArray(expiry.log) && expiry.log.every(Array.isArray);
    if (!numbers.every(Number.isSafeInteger)) return null;
    return { cluster, elections, uploaded, expiry: hasExpiry ? expiry : null };
  } catch {
    return null;
  }
}
