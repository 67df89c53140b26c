import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExpiryMemory, PendingExpiry } from '@smalti/backup/internal';
import { NODE_FILES } from '../data-directory/layout.ts';

interface ArchiveRecord {
  readonly cluster: string;
  /** The location to which this node has last uploaded a checkpoint. */
  readonly uploaded: { readonly location: string } | null;
  /** The expired objects that this node could not delete yet. */
  readonly expiry?: PendingExpiry | null;
}

/**
 * The facts about an archive that a node keeps in its data directory. They let it notice an archive that was
 * emptied, and delete what expired before a restart. A missing or unreadable file only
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

  /** The cluster that this node has backed up last, if any. */
  get cluster(): string | undefined {
    return this.#record?.cluster;
  }

  hasUploaded(cluster: string, location: string): boolean {
    return this.#recordFor(cluster).uploaded?.location === location;
  }

  noteUpload(cluster: string, location: string): void {
    if (!this.hasUploaded(cluster, location))
      this.#save({ ...this.#recordFor(cluster), uploaded: { location } });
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
    return this.#record?.cluster === cluster ? this.#record : { cluster, uploaded: null };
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
    const { cluster, uploaded, expiry = null } = JSON.parse(text) as ArchiveRecord;
    const hasExpiry =
      Array.isArray(expiry?.generations) && Array.isArray(expiry.log) && expiry.log.every(Array.isArray);
    if (typeof cluster !== 'string') return null;
    return { cluster, uploaded, expiry: hasExpiry ? expiry : null };
  } catch {
    return null;
  }
}
