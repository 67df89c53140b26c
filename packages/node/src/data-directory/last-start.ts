import { appendFile, open, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock, Timer } from '@smalti/core';
import type { KvMachine } from '@smalti/keyspace';
import { syncFolder } from '@smalti/platform-node';
import type { GroupStatus } from '@smalti/raft';
import { NODE_FILES } from './layout.ts';

const PRIVATE_LINE = 'private\n';

/** What the record of the last start shows. */
export interface LastStart {
  /** True if the directory is the one that was last open, and not a copy. */
  readonly isOriginal: boolean;
  /** True if only the process that last had the directory open could hold its locks and jobs. */
  readonly wasPrivate: boolean;
}

/**
 * Records two facts about the last start of a single-node group, in a file that a start replaces. The file is
 * removed when the group gains a member. A missing or unreadable file is always safe, and only costs a wait.
 *
 * **Original or copy.** A copy of the directory may predate members that joined later, so a node that starts
 * from a copy must wait an election timeout for those members before it leads. The file records its own inode
 * and birth time, which no file-level copy preserves. Files restored in place also count as a copy. A
 * block-level snapshot is not detected.
 *
 * **Private.** The leases of a node without ports end with its process, so the next start need not protect
 * them from a wrong clock. But such a node may inherit leases from clients of an earlier start. It is
 * recorded as private only when those leases have run out.
 */
export class LastStartRecord {
  readonly #dataDir: string;
  readonly #file: string;
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #leaseSource: Pick<KvMachine, 'longestLeaseMs'> | null;
  #wasPrivate = false;
  /** True if this start still has to be recorded, which happens once the node is online. */
  #isRecordPending = false;
  /** Fires when the inherited leases have run out. */
  #leaseExpiryTimer: Timer | null = null;
  /** The chain of file operations, which run in order. This promise never rejects. */
  #fileQueue: Promise<void> = Promise.resolve();

  /**
   * @param leases null if this start can never be private, because the node has a port or its machine's
   * leases are unknown.
   */
  constructor(
    data: string,
    clock: Pick<Clock, 'setTimer'>,
    leases: Pick<KvMachine, 'longestLeaseMs'> | null,
  ) {
    this.#dataDir = data;
    this.#file = join(data, NODE_FILES.lastStart);
    this.#clock = clock;
    this.#leaseSource = leases;
  }

  /**
   * Reads and removes the record of the last start. The caller must hold the directory's lock.
   * @param isAlone whether the node starts without peers. Only then is this start recorded.
   */
  async renew(isAlone: boolean): Promise<LastStart> {
    const last = await this.#read().catch(() => ({ isOriginal: false, wasPrivate: false }));
    this.#wasPrivate = last.wasPrivate;
    // The record stays true, and keeping it means that a crash during this start cannot lose it.
    if (last.wasPrivate && last.isOriginal && this.#leaseSource !== null) return last;
    if (last.wasPrivate && this.#leaseSource === null) {
      // Clients may take leases from now on, so the old record must not return after a power failure.
      await rm(this.#file);
      await syncFolder(this.#dataDir);
    }
    this.#deleteRecord();
    // Record this start only when the node is online, so that a copy counts as the original only after its
    // node has waited for other members.
    this.#isRecordPending = isAlone;
    await this.#fileQueue;
    return last;
  }

  /**
   * Records or forgets this start, depending on the members. Call it when the node goes online, and when the
   * members change.
   */
  update(online: boolean, { members }: Pick<GroupStatus, 'members'>): void {
    if (members.length > 1) this.#deleteRecord();
    else if (online && this.#isRecordPending) {
      this.#isRecordPending = false;
      this.#enqueue(() => this.#writeRecord());
      if (this.#leaseSource === null) return;
      const recordPrivate = (): void => this.#enqueue(() => appendFile(this.#file, PRIVATE_LINE));
      const inheritedMs = this.#wasPrivate ? 0 : this.#leaseSource.longestLeaseMs();
      if (inheritedMs === 0) recordPrivate();
      else this.#leaseExpiryTimer = this.#clock.setTimer(inheritedMs, recordPrivate);
    }
  }

  /** Waits for the pending file operations. */
  async close(): Promise<void> {
    this.#stopRecording();
    await this.#fileQueue;
  }

  #stopRecording(): void {
    this.#isRecordPending = false;
    this.#leaseExpiryTimer?.cancel();
  }

  #deleteRecord(): void {
    this.#stopRecording();
    this.#enqueue(() => rm(this.#file, { force: true }));
  }

  #enqueue(operation: () => Promise<void>): void {
    this.#fileQueue = this.#fileQueue.then(operation).catch(() => {});
  }

  async #read(): Promise<LastStart> {
    const stats = await stat(this.#file, { bigint: true });
    const text = await readFile(this.#file, 'utf8');
    // If the file system has no birth times, a copy with a reused inode number could pass as the original.
    const isOriginal = stats.birthtimeNs > 0n && text.startsWith(formatFileId(stats));
    return { isOriginal, wasPrivate: text.endsWith(PRIVATE_LINE) };
  }

  async #writeRecord(): Promise<void> {
    const file = await open(this.#file, 'wx', 0o600);
    try {
      await file.writeFile(formatFileId(await file.stat({ bigint: true })));
    } finally {
      await file.close();
    }
  }
}

function formatFileId({ ino, birthtimeNs }: { readonly ino: bigint; readonly birthtimeNs: bigint }): string {
  return `${ino} ${birthtimeNs}\n`;
}
