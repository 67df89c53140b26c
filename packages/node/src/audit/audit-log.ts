import { readFile, stat } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { type Clock, type Logger, silentLogger } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';
import { NODE_FILES } from '../data-directory/layout.ts';
import { replaceFile } from '../data-directory/replace-file.ts';
import { type AuditEntry, type AuditOrder, parseAuditEntry, truncateEntry } from './audit-entry.ts';

/** The maximum number of entries in each file. Beyond it, the oldest are dropped. */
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
 * A record of a node's admin operations, kept in memory and in two files. They are written in the background,
 * so no caller waits for them. A full disk loses entries only if the node stops before space is freed.
 */
export class AuditLog {
  readonly #directory: string;
  readonly #nodeId: string;
  readonly #deps: AuditDeps;
  #entries: readonly AuditEntry[];
  readonly #unsavedFiles = new Set<string>();
  #pendingSave: Promise<void> | null = null;
  #hasWarned = false;
  #isClosed = false;

  private constructor(directory: string, node: string, deps: AuditDeps, entries: readonly AuditEntry[]) {
    this.#directory = directory;
    this.#nodeId = node;
    this.#deps = deps;
    this.#entries = entries;
  }

  /**
   * Opens the audit log in a node's directory. Never rejects: if the file cannot be read, the log starts
   * empty.
   */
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
    const file = fileOf(entry);
    const evicted = this.#entriesIn(file).at(-MAX_AUDIT_ENTRIES);
    this.#entries = [...this.#entries.filter((each) => each !== evicted), entry];
    const { time: _, node: __, ...facts } = entry;
    logger.info(`audit: ${entry.detail}`, { audit: true, ...facts });
    this.#unsavedFiles.add(file);
    this.#save();
    return entry;
  }

  /** Waits up to `CLOSE_TIMEOUT_MS` for pending writes. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    // Retry a failed write: the disk may have space now.
    this.#save();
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
    if (this.#unsavedFiles.size > 0) this.#pendingSave ??= this.#write();
  }

  async #write(): Promise<void> {
    // The loop also visits a file that is added again while it is being written.
    for (const file of this.#unsavedFiles) {
      this.#unsavedFiles.delete(file);
      const path = join(this.#directory, file);
      const lines = this.#entriesIn(file).map((entry) => `${JSON.stringify(entry)}\n`);
      try {
        await replaceFile(path, lines.join(''));
        this.#hasWarned = false;
      } catch (error) {
        this.#unsavedFiles.add(file);
        this.#onWriteError(path, error);
        break;
      }
    }
    this.#pendingSave = null;
  }

  #entriesIn(file: string): AuditEntry[] {
    return this.#entries.filter((entry) => fileOf(entry) === file);
  }

  #onWriteError(path: string, error: unknown): void {
    const { clock, logger } = this.#deps;
    if (!this.#hasWarned) {
      const { code = String(error) } = error as NodeJS.ErrnoException;
      logger.warn(`cannot write ${path} (${code}); the write will be retried`, { code });
    }
    this.#hasWarned = true;
    if (this.#isClosed) return;
    clock.setTimer(RETRY_MS, () => {
      if (!this.#isClosed) this.#save();
    });
  }
}

/** Returns the readable entries of the audit files in a node's directory, without modifying anything. */
export async function readAudit(directory: string): Promise<readonly AuditEntry[]> {
  const files = [NODE_FILES.audit, NODE_FILES.callAudit].map((file) => readEntries(join(directory, file)));
  const [orders = [], calls = []] = await Promise.all(files);
  // Each file keeps its order, because the clock may have been set back.
  const merged: AuditEntry[] = [];
  for (const order of orders) {
    while (calls[0] !== undefined && calls[0].time < order.time) merged.push(...calls.splice(0, 1));
    merged.push(order);
  }
  return [...merged, ...calls];
}

function fileOf({ order }: AuditEntry): string {
  return order === 'calls' ? NODE_FILES.callAudit : NODE_FILES.audit;
}

async function readEntries(file: string): Promise<AuditEntry[]> {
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
