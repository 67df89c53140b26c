import { open, readFile, rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock, Logger } from '@smalti/core';
import { retryFileCall } from '@smalti/platform-node';
import { syncFolder } from '../service/index.ts';
import { type AuditEntry, bounded, entryOf } from './audit-entry.ts';

/** Where it is kept in the directory of a node: an entry a line, as JSON, the oldest first. */
export const AUDIT_FILE = 'audit.jsonl';

/** So many are kept; beyond them the oldest go. */
const MOST = 500;
/** No file of so many entries is larger, in bytes. */
const LARGEST_FILE = 16 * 1024 * 1024;
/** How soon it is tried again to write it, and how long that may hold up whoever closes it, in milliseconds. */
const RETRY_MS = 60_000;
const CLOSE_MS = 1_000;

/** What an audit needs of its node. */
export interface AuditParts {
  readonly clock: Pick<Clock, 'wallNow' | 'setTimer'>;
  readonly logger: Logger;
}

/**
 * What was ordered on a node, in memory and in a file that outlasts it. The file is written beside everything else: nobody waits
 * for it, and a disk that is full costs no more than what comes before it has room again and the node ends.
 */
export class AuditLog {
  readonly #file: string;
  readonly #directory: string;
  readonly #node: string;
  readonly #parts: AuditParts;
  #entries: readonly AuditEntry[];
  #isSaved = true;
  #saving: Promise<void> | null = null;
  #hasWarned = false;
  #isClosed = false;

  private constructor(directory: string, node: string, parts: AuditParts, entries: readonly AuditEntry[]) {
    this.#directory = directory;
    this.#file = join(directory, AUDIT_FILE);
    this.#node = node;
    this.#parts = parts;
    this.#entries = entries;
  }

  /** Of the node that has this directory. Never rejects: without its file it begins anew. */
  static async open(directory: string, node: string, parts: AuditParts): Promise<AuditLog> {
    return new AuditLog(directory, node, parts, await readAudit(directory));
  }

  /** The newest last. */
  get entries(): readonly AuditEntry[] {
    return this.#entries;
  }

  record(order: Pick<AuditEntry, 'order' | 'detail' | 'by' | 'outcome'>): AuditEntry {
    const { clock, logger } = this.#parts;
    const entry = bounded({ time: clock.wallNow(), node: this.#node, ...order });
    this.#entries = [...this.#entries, entry].slice(-MOST);
    const { time: _, node: __, ...facts } = entry;
    logger.info(`audit: ${entry.detail}`, { audit: true, ...facts });
    this.#isSaved = false;
    this.#save();
    return entry;
  }

  /** Waits for the disk, but not for long. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    // What had no room may have it now.
    if (!this.#isSaved) this.#save();
    const saving = this.#saving;
    if (saving === null) return;
    await new Promise<void>((resolve) => {
      const timer = this.#parts.clock.setTimer(CLOSE_MS, resolve);
      void saving.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** What comes while it is being written is written together, after that. */
  #save(): void {
    this.#saving ??= this.#write();
  }

  async #write(): Promise<void> {
    try {
      while (!this.#isSaved) {
        this.#isSaved = true;
        await this.#replace(this.#entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
        this.#hasWarned = false;
      }
    } catch (error) {
      this.#isSaved = false;
      this.#failed(error);
    } finally {
      this.#saving = null;
    }
  }

  /** After a crash there is the old one or the new one. */
  async #replace(text: string): Promise<void> {
    const file = await open(`${this.#file}.new`, 'w', 0o600);
    try {
      await file.writeFile(text);
      await file.sync();
    } finally {
      await file.close();
    }
    await retryFileCall(() => rename(`${this.#file}.new`, this.#file));
    await syncFolder(this.#directory);
  }

  #failed(error: unknown): void {
    const { clock, logger } = this.#parts;
    if (!this.#hasWarned) {
      const { code = String(error) } = error as NodeJS.ErrnoException;
      logger.warn(`${this.#file} cannot be written (${code}): it is tried again`, { code });
    }
    this.#hasWarned = true;
    if (this.#isClosed) return;
    clock.setTimer(RETRY_MS, () => {
      if (!this.#isClosed) this.#save();
    });
  }
}

/** What was ordered on the node of a directory, as far as its file can be read. Changes nothing. */
export async function readAudit(directory: string): Promise<readonly AuditEntry[]> {
  const file = join(directory, AUDIT_FILE);
  try {
    const found = await stat(file);
    if (!found.isFile() || found.size > LARGEST_FILE) return [];
    const lines = (await readFile(file, 'utf8')).split('\n');
    return lines.flatMap((line) => entryOf(line) ?? []).slice(-MOST);
  } catch {
    return [];
  }
}
