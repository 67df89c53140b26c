import { mkdtemp, realpath } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { PeerId } from '@smalti/core';
import { type ControlledHarness, DISK_CONTROL } from '../suite/disk-control.ts';
import { ComplianceError } from '../suite/expect.ts';
import { ChildStore } from './child-store.ts';
import { RealDisk } from './real-disk.ts';

/** The length of one step in milliseconds. A disk write takes a few dozen steps. */
const STEP_MS = 0.1;
/** A store that syncs each of 5,000 chunks can need minutes for one put. */
const CALLBACK_TIMEOUT_MS = 600_000;

/** The options that the factories of both kinds of store have. */
interface ChildProgram {
  readonly program: URL;
  readonly options?: unknown;
  readonly directory?: string;
}

/** Creates the directory of one harness, and returns its path without symbolic links. */
export async function createDirectory({ directory = tmpdir() }: ChildProgram): Promise<string> {
  return await realpath(await mkdtemp(join(directory, 'smalti-compliance-')));
}

/** The part of a harness that runs stores of any kind in child processes, on one directory. */
export class ChildHarness implements ControlledHarness {
  readonly #options: ChildProgram;
  readonly #disk: RealDisk;
  readonly #children = new Set<ChildStore>();
  /** The functions that fail the waits in progress. */
  readonly #pendingRejects = new Set<(error: Error) => void>();

  constructor(options: ChildProgram, directory: string) {
    this.#options = options;
    this.#disk = new RealDisk(directory, {
      newest: () => this.newest,
      killAll: () => this.crash(),
    });
  }

  /** The child that was started last. */
  protected get newest(): ChildStore {
    return [...this.#children].at(-1) as ChildStore;
  }

  get [DISK_CONTROL](): RealDisk {
    return this.#disk;
  }

  /** Starts a child process, and resolves when its store is open. */
  protected async start(node: PeerId): Promise<ChildStore> {
    const { program, options = null } = this.#options;
    const start = { directory: this.#disk.directory, node, options };
    const child = new ChildStore(fileURLToPath(program), start, this.#disk.launcher, (error) => {
      for (const fail of this.#pendingRejects) fail(error);
    });
    this.#children.add(child);
    try {
      await child.opened;
    } catch (error) {
      await this.#killChild(child);
      throw error;
    }
    return child;
  }

  /** Rejects if a child crashes meanwhile, because `work` would then never settle. */
  drive<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pendingRejects.add(reject);
      const message = `timed out after ${CALLBACK_TIMEOUT_MS} ms waiting for the store: it must call back, also after an error`;
      const timer = setTimeout(() => reject(new ComplianceError(message)), CALLBACK_TIMEOUT_MS).unref();
      void work.then(resolve, reject).then(() => {
        clearTimeout(timer);
        this.#pendingRejects.delete(reject);
      });
    });
  }

  async pass(steps: number): Promise<void> {
    await delay(Math.max(1, steps * STEP_MS));
  }

  async crash(): Promise<void> {
    for (const child of this.#children) await this.#killChild(child);
  }

  fill(): Promise<void> {
    return Promise.reject(new ComplianceError('the disk of a child process cannot be filled'));
  }

  free(): Promise<void> {
    return this.fill();
  }

  breakDown(): Promise<void> {
    return Promise.reject(new ComplianceError('the disk of a child process cannot be broken'));
  }

  readFiles(): Promise<ReadonlyMap<string, Uint8Array>> {
    return this.#disk.readFiles();
  }

  flipBit(path: string, offset: number): Promise<void> {
    return this.#disk.flipBit(path, offset);
  }

  async dispose(): Promise<void> {
    await this.crash();
    await this.#disk.remove();
  }

  async #killChild(child: ChildStore): Promise<void> {
    this.#children.delete(child);
    await child.kill();
  }
}
