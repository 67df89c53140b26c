import { statSync, writeFileSync } from 'node:fs';
import { removeFile } from './private-file.ts';

/** Enough for some hundred votes, and to bring what waits in the write-ahead log into the database. */
const BYTES = 2 * 1024 * 1024;

/**
 * Room that is set apart in a file beside the database, for what has to be written though the disk is full: votes, without
 * which nobody leads, and the removal of entries, which makes room.
 */
export class Reserve {
  readonly #file: string;

  constructor(file: string) {
    this.#file = file;
  }

  /** Sets it apart, unless it is there. @throws Error `ENOSPC`. */
  take(): void {
    if (this.#bytes() === BYTES) return;
    try {
      writeFileSync(this.#file, new Uint8Array(BYTES), { mode: 0o600 });
    } catch (error) {
      this.give();
      throw error;
    }
  }

  /** Gives it back to the disk. False if there was none. */
  give(): boolean {
    const wasThere = this.#bytes() > 0;
    removeFile(this.#file);
    return wasThere;
  }

  #bytes(): number {
    return statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0;
  }
}
