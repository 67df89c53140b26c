import { mkdtemp, realpath } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { PeerId } from '@smalti/core';
import { type ControlledHarness, DISK_CONTROL } from '../log-store/disk-control.ts';
import type { LogStoreAbility, LogStoreFactory } from '../log-store/harness.ts';
import { ComplianceError } from '../suite/expect.ts';
import { ChildStore } from './child-store.ts';
import { RealDisk } from './real-disk.ts';

/** The options for testing a store in a child process. */
export interface ChildProcessLogStore {
  /**
   * The file URL of the child's program, which must call `serveLogStore`. Node.js runs it directly, so a
   * `.ts` file may use only syntax that Node.js can strip.
   */
  readonly program: URL;
  /** An extra argument for `open`. It must be JSON-serializable. */
  readonly options?: unknown;
  /**
   * Default: `reopen`, `crash`, `lock`, `foreign`. Add the ability `files`, unless the store's library writes
   * to a file, such as a diagnostic log, at every start. The other abilities need control of the disk, and
   * cannot be declared here.
   */
  readonly abilities?: readonly ('reopen' | 'crash' | 'lock' | 'foreign' | 'files')[];
  /** The parent of the test directories. The default is the system's temporary directory. */
  readonly directory?: string;
}

/** The length of one step in milliseconds. A disk write takes a few dozen steps. */
const STEP_MS = 0.1;
const CALLBACK_TIMEOUT_MS = 120_000;
const ABILITIES: readonly LogStoreAbility[] = ['reopen', 'crash', 'lock', 'foreign'];

/**
 * Creates a factory for stores on a real disk, including those built on native libraries. Each store runs in
 * a child process and is crashed with `kill -9`. The cases for missing syncs and I/O errors need Linux with
 * `strace` and `prlimit`, and are skipped elsewhere.
 *
 * Starting processes is slow, so use few seeds.
 *
 * @example
 * ```ts
 * import { logStoreSuite, registerCases } from '@smalti/compliance';
 * import { childProcessLogStore } from '@smalti/compliance/child-process';
 * import { describe, it } from 'vitest';
 *
 * const factory = childProcessLogStore({ program: new URL('./my-store-process.ts', import.meta.url) });
 * registerCases({ describe, it }, 'my store, killed', logStoreSuite(factory, { seeds: 2 }));
 * ```
 */
export function childProcessLogStore(options: ChildProcessLogStore): LogStoreFactory {
  return {
    abilities: options.abilities ?? ABILITIES,
    create: async () => {
      const directory = await mkdtemp(join(options.directory ?? tmpdir(), 'smalti-compliance-'));
      return new ChildHarness(options, await realpath(directory));
    },
  };
}

class ChildHarness implements ControlledHarness {
  readonly #options: ChildProcessLogStore;
  readonly #disk: RealDisk;
  readonly #children = new Set<ChildStore>();
  /** The functions that fail the waits in progress. */
  readonly #pendingRejects = new Set<(error: Error) => void>();

  constructor(options: ChildProcessLogStore, directory: string) {
    this.#options = options;
    this.#disk = new RealDisk(directory, {
      newest: () => [...this.#children].at(-1) as ChildStore,
      killAll: () => this.crash(),
    });
  }

  get [DISK_CONTROL](): RealDisk {
    return this.#disk;
  }

  async open(node: PeerId): Promise<ChildStore['store']> {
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
    return child.store;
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
