/**
 * Detects that the directory of an archive accepts files, but would not keep them through the loss of the
 * node.
 */
import { realpath, stat, statfs } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { SmaltiError } from '@smalti/core';

/** Where a path lies, or would lie if it were created. */
export interface Placement {
  /** The path without symbolic links. */
  readonly path: string;
  readonly exists: boolean;
  readonly device: number;
  /** The type of the file system, as `statfs` reports it. */
  readonly type: number;
}

/** Linux's numbers for the types of file system. */
const TMPFS = 0x01021994;
const RAMFS = 0x858458f6;
const OVERLAY = 0x794c7630;

/** Watches the volume on which the directory of an archive lies. */
export class ArchiveVolume {
  readonly #configuredPath: string;
  readonly #directory: string;
  readonly #dataDirectory: string | undefined;
  readonly #locate: (path: string) => Promise<Placement>;
  /** The directory's placement at the last successful check. */
  #lastPlacement: Placement | null = null;
  /** Why the volume would not outlast the node; null if no reason is evident. */
  #riskReason: string | null = null;
  #hasVanished = false;

  /** @param data the data directory of the node, if it has one. */
  constructor(directory: string, data: string | undefined, locate = locatePath) {
    this.#configuredPath = directory;
    this.#directory = resolve(directory);
    this.#dataDirectory = data ? resolve(data) : undefined;
    this.#locate = locate;
  }

  get warnings(): readonly string[] {
    const warnings: string[] = [];
    if (this.#riskReason !== null) {
      const relativeHint = isAbsolute(this.#configuredPath) ? '' : ' Its path was given as a relative one.';
      warnings.push(
        `the archive ${this.#directory} ${this.#riskReason}.${relativeHint} Mount a volume there that all nodes share, or use s3://bucket/prefix`,
      );
    }
    if (this.#hasVanished)
      warnings.push(
        `the archive ${this.#directory} disappeared while this node was running, with all earlier backups: find out what deleted or unmounted it`,
      );
    return warnings;
  }

  /**
   * Examines the directory, and updates `warnings`. Call it before a change, and before reporting that an
   * object is absent.
   * @throws SmaltiError `ARCHIVE_FAILED` if the directory was on a volume of its own, which is no longer
   * mounted.
   */
  async check(): Promise<void> {
    const [last, now] = [this.#lastPlacement, await this.#locate(this.#directory)];
    if (now.device !== last?.device) {
      const risk = await this.#assessRisk(now);
      // A volume that is mounted again may have another device number, so a new number alone is no failure.
      if (last !== null && this.#riskReason === null && risk !== null) {
        const message = `${this.#directory}: its volume is no longer mounted, and the path now ${risk}; mount the volume again`;
        throw new SmaltiError('ARCHIVE_FAILED', message, { retryable: true });
      }
      this.#riskReason = risk;
    }
    if (last?.exists && !now.exists) this.#hasVanished = true;
    this.#lastPlacement = now;
  }

  async #assessRisk({ path, device, type }: Placement): Promise<string | null> {
    const data = this.#dataDirectory === undefined ? null : await this.#locate(this.#dataDirectory);
    if (type === TMPFS || type === RAMFS) return 'lies in memory (tmpfs), so a restart loses it';
    if (type === OVERLAY)
      return 'lies in the file system of a container (overlay), and is lost with that container';
    if (device === data?.device) {
      return `${path}${sep}`.startsWith(`${data.path}${sep}`)
        ? 'lies inside the data directory, and is lost with it'
        : 'lies on the same file system as the data directory, and is lost with that disk';
    }
    // On Windows, `/` is the root of the current drive, which may be a network share.
    if (process.platform !== 'win32' && device === (await this.#locate('/')).device)
      return 'lies on the root file system, and is lost with this machine';
    return null;
  }
}

/** Examines the path, or else its nearest ancestor that exists. */
async function locatePath(path: string): Promise<Placement> {
  for (let at = path; ; at = dirname(at)) {
    try {
      const { dev: device } = await stat(at);
      // Some network and virtual drives support neither call.
      const real = await realpath(at).catch(() => at);
      const { type } = await statfs(at).catch(() => ({ type: 0 }));
      return { path: join(real, relative(at, path)), exists: at === path, device, type };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || at === dirname(at)) throw error;
    }
  }
}
