import { statSync, writeFileSync } from 'node:fs';
import { removeFile } from './private-file.ts';

/**
 * The size of the reserved disk space. It is enough for a few hundred votes, and for merging the write-ahead
 * log into the database.
 */
const RESERVE_BYTES = 2 * 1024 * 1024;

/**
 * Disk space reserved in a file next to the database, for two kinds of write that must succeed on a full
 * disk. Votes must be stored so that a leader can be elected. Entries must be removable so that space can be
 * freed.
 */
export class DiskReserve {
  readonly #path: string;

  constructor(file: string) {
    this.#path = file;
  }

  /**
   * Reserves the space, unless it is already reserved.
   * @throws Error `ENOSPC`.
   */
  acquire(): void {
    if (this.#bytes() === RESERVE_BYTES) return;
    try {
      writeFileSync(this.#path, new Uint8Array(RESERVE_BYTES), { mode: 0o600 });
    } catch (error) {
      this.release();
      throw error;
    }
  }

  /** Releases the reserved space. Returns false if there was none. */
  release(): boolean {
    const wasThere = this.#bytes() > 0;
    removeFile(this.#path);
    return wasThere;
  }

  #bytes(): number {
    return statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0;
  }
}
