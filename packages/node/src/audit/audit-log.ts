import { readFile, stat } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { type Clock, type Logger, silentLogger } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';
import { NODE_FILES } from '../data-directory/layout.ts';
import { replaceFile } from '../data-directory/replace-file.ts';
import { type AuditEntry, type AuditOrder, parseAuditEntry, truncateEntry } from './audit-entry.ts';

/** The maximum number of entries. Beyond it, the oldest are dropped. */
const MAX_AUDIT_ENTRIES = 500;
/** A file with `MAX_AUDIT_ENTRIES` entries cannot exceed this size, in bytes. */
const MAX_FILE_BYTES = 16 * 1024 * 1024;
/** The delay before a failed write is retried, and the longest that `close` waits for a write. */
const RETRY_MS = 60_000;
const CLOSE_TIMEOUT_MS = 1_000;

/** The dependencies of an audit log. */
export interface AuditDeps {
  readonly clock: Pick<Clock, 'wallNow' | 'setTimer'>;
  readonly logger: Logger;
}

/**
 * A record of a node's admin operations, kept in memory and in a file. The file is written in the background, so no caller waits for it.
 * A full disk loses entries only if the node stops before space is freed.
 */
export class AuditLog {
  readonly #file: string;
  readonly #nodeId: string;
  readonly #deps: AuditDeps;
  #entries: readonly AuditEntry[];
  #isSaved = true;
  #pendingSave: Promise<void> | null = null;
  #hasWarned = false;
  #isClosed = false;

  private constructor(directory: string, node: string, deps: AuditDeps, entries: readonly AuditEntry[]) {
    this.#file = join(directory, NODE_FILES.audit);
    this.#nodeId = node;
    this.#deps = deps;
    this.#entries = entries;
  }

  /** Opens the audit log in a node's directory. Never rejects: if the file cannot be read, the log starts empty. */
  static async open(directory: string, node: string, deps: AuditDeps): Promise<AuditLog> {
    return new AuditLog(directory, node, deps, await readAudit(directory));
  }

  /** The entries, oldest first. */
  get entries(): readonly AuditEntry[] {
    return this.#entries;
  }

  record(order: AuditOrder): AuditEntry {
    const { clock, logger } = this.#deps;
    const entry = truncateEntry({ time: clock.wallNow(), node: this.#nodeId, ...order });
    this.#entries = [...this.#entries, entry].slice(-MAX_AUDIT_ENTRIES);
    const { time: _, node: __, ...facts } = entry;
    logger.info(`audit: ${entry.detail}`, { audit: true, ...facts });
    this.#isSaved = false;
    this.#save();
    return entry;
  }

  /** Waits up to `CLOSE_TIMEOUT_MS` for pending writes. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    // Retry a failed write: the disk may have space now.
    if (!this.#isSaved) this.#save();
    const saving = this.#pendingSave;
    if (saving === null) return;
    await new Promise<void>((resolve) => {
      const timer = this.#deps.clock.setTimer(CLOSE_TIMEOUT_MS, resolve);
      void saving.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** Entries that arrive during a write are batched into the next write. */
  #save(): void {
    this.#pendingSave ??= this.#write();
  }

  async #write(): Promise<void> {
    try {
      while (!this.#isSaved) {
        this.#isSaved = true;
        await replaceFile(this.#file, this.#entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
        this.#hasWarned = false;
      }
    } catch (error) {
      this.#isSaved = false;
      this.#onWriteError(error);
    } finally {
      this.#pendingSave = null;
    }
  }

  #onWriteError(error: unknown): void {
    const { clock, logger } = this.#deps;
    if (!this.#hasWarned) {
      const { code = String(error) } = error as NodeJS.ErrnoException;
      logger.warn(`cannot write ${this.#file} (${code}); the write will be retried`, { code });
    }
    this.#hasWarned = true;
    if (this.#isClosed) return;
    clock.setTimer(RETRY_MS, () => {
      if (!this.#isClosed) this.#save();
    });
  }
}

/** Returns the readable entries of the audit file in a node's directory, without modifying anything. */
export async function readAudit(directory: string): Promise<readonly AuditEntry[]> {
  const file = join(directory, NODE_FILES.audit);
  try {
    const found = await stat(file);
    if (!found.isFile() || found.size > MAX_FILE_BYTES) return [];
    const lines = (await readFile(file, 'utf8')).split('\n');
    return lines.flatMap((line) => parseAuditEntry(line) ?? []).slice(-MAX_AUDIT_ENTRIES);
  } catch {
    return [];
  }
}

/** Records in the audit log how a directory was created, before its node first starts. */
export async function auditCreation(
  directory: string,
  node: string,
  made: Pick<AuditEntry, 'order' | 'detail'>,
): Promise<void> {
  const audit = await AuditLog.open(directory, node, { clock: nodeClock, logger: silentLogger });
  audit.record({ ...made, by: `${userName()}, on the command line`, outcome: 'done' });
  await audit.close();
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // The user may have no name, for example in a container.
    return `user ${process.getuid?.() ?? 'unknown'}`;
  }
}
