import { open, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { GroupStatus } from '@smalti/raft';

const FILE = 'last-open';

/**
 * Distinguishes the original directory of a single-node group from a copy of that directory. A copy may predate members that joined later,
 * so a node that starts from a copy must wait an election timeout for those members before it leads.
 *
 * The directory holds a file that records its own inode and birth time, which no file-level copy preserves. The file is replaced at each
 * start, and removed when the group gains a member, so that files restored in place also count as a copy. A block-level snapshot is not
 * detected. If the check fails with an error, the directory counts as a copy, which only costs the wait.
 */
export class LastOpen {
  readonly #file: string;
  /** True if this start still has to be recorded, which happens once the node is online. */
  #isPending = false;
  /** The chain of file operations, which run in order. This promise never rejects. */
  #work: Promise<void> = Promise.resolve();

  constructor(data: string) {
    this.#file = join(data, FILE);
  }

  /**
   * Returns true if the directory is the one that was last open. The caller must hold the directory's lock.
   * @param isAlone whether the node starts without peers. Only then is this start recorded.
   */
  async renew(isAlone: boolean): Promise<boolean> {
    const isOriginal = await this.#isOriginal().catch(() => false);
    this.#forget();
    // Record this start only when the node is online, so that a copy counts as the original only after its node has waited for other
    // members.
    this.#isPending = isAlone;
    await this.#work;
    return isOriginal;
  }

  /** Records or forgets this start, depending on the members. Call it when the node goes online, and when the members change. */
  update(online: boolean, { members }: Pick<GroupStatus, 'members'>): void {
    if (members.length > 1) this.#forget();
    else if (online && this.#isPending) {
      this.#isPending = false;
      this.#work = this.#work.then(() => this.#record()).catch(() => {});
    }
  }

  /** Waits for the pending file operations. */
  async close(): Promise<void> {
    this.#isPending = false;
    await this.#work;
  }

  #forget(): void {
    this.#isPending = false;
    this.#work = this.#work.then(() => rm(this.#file, { force: true })).catch(() => {});
  }

  async #isOriginal(): Promise<boolean> {
    const stats = await stat(this.#file, { bigint: true });
    // If the file system has no birth times, a copy with a reused inode number could pass as the original.
    return stats.birthtimeNs > 0n && (await readFile(this.#file, 'utf8')) === identityOf(stats);
  }

  async #record(): Promise<void> {
    const file = await open(this.#file, 'wx', 0o600);
    try {
      await file.writeFile(identityOf(await file.stat({ bigint: true })));
    } finally {
      await file.close();
    }
  }
}

function identityOf({ ino, birthtimeNs }: { readonly ino: bigint; readonly birthtimeNs: bigint }): string {
  return `${ino} ${birthtimeNs}\n`;
}
