import { setTimeout as delay } from 'node:timers/promises';
import { declareBorrower, type Manifest, type SnapshotStore, toPeerId } from '@smalti/core';
import type { SnapshotStoreAbility, SnapshotStoreFactory } from '../snapshot-store/harness.ts';
import { find, readStoredFiles } from '../suite/stored-files.ts';
import { ChildHarness, createDirectory } from './child-harness.ts';
import type { ChildStore } from './child-store.ts';
import { CLOCK_TARGET, type SnapshotStoreFacts } from './protocol.ts';

/** The options for testing a checkpoint store in a child process. */
export interface ChildProcessSnapshotStore {
  /**
   * The file URL of the child's program, which must call `serveSnapshotStore`. Node.js runs it directly, so a
   * `.ts` file may use only syntax that Node.js can strip.
   */
  readonly program: URL;
  /** An extra argument for `open`. It must be JSON-serializable. */
  readonly options?: unknown;
  /**
   * Default: `reopen`, `crash`, `lock`. Add `damage` if the store writes each chunk in one piece and reads it
   * without a cache. Add `files`, unless the store's library writes to a file at every start. The other
   * abilities need control of the disk, and cannot be declared here.
   */
  readonly abilities?: readonly ('reopen' | 'crash' | 'lock' | 'damage' | 'files')[];
  /** The parent of the test directories. The default is the system's temporary directory. */
  readonly directory?: string;
}

const ABILITIES: readonly SnapshotStoreAbility[] = ['reopen', 'crash', 'lock'];
/** A wait advances the clock in this many jumps, so that a timer which another one sets also fires. */
const JUMPS_PER_WAIT = 8;
/** The real time that the store gets after each jump. */
const JUMP_PAUSE_MS = 5;

/**
 * Creates a factory for checkpoint stores on a real disk, including those built on native libraries. Each
 * store runs in a child process and is crashed with `kill -9`. The cases for missing syncs and I/O errors
 * need Linux with `strace` and `prlimit`, and are skipped elsewhere.
 *
 * The suite advances the `clock` of the store's context, which the store must use for its leases and its
 * garbage collection. Starting processes is slow, so use few seeds.
 *
 * @example
 * ```ts
 * import { registerCases, snapshotStoreSuite } from '@smalti/compliance';
 * import { childProcessSnapshotStore } from '@smalti/compliance/child-process';
 * import { describe, it } from 'node:test';
 *
 * const factory = childProcessSnapshotStore({ program: new URL('./my-store-process.ts', import.meta.url) });
 * registerCases({ describe, it }, 'my store, killed', snapshotStoreSuite(factory, { seeds: 2 }));
 * ```
 */
export function childProcessSnapshotStore(options: ChildProcessSnapshotStore): SnapshotStoreFactory {
  return {
    abilities: options.abilities ?? ABILITIES,
    create: async () => new SnapshotStoreChildHarness(options, await createDirectory(options)),
  };
}

class SnapshotStoreChildHarness extends ChildHarness {
  async open(): Promise<SnapshotStore> {
    return createProxy(await this.start(toPeerId('n1')));
  }

  async wait(ms: number): Promise<void> {
    for (let jump = 0; jump < JUMPS_PER_WAIT; jump++) {
      this.newest.call(CLOCK_TARGET, 'advance', ms / JUMPS_PER_WAIT);
      await delay(JUMP_PAUSE_MS);
    }
  }

  now(): number {
    return this.newest.call(CLOCK_TARGET, 'now') as number;
  }

  async damage(bytes: Uint8Array): Promise<void> {
    for (const { path, offset } of find(await readStoredFiles(this), Buffer.from(bytes), bytes.length >> 1))
      await this.flipBit(path, offset);
  }
}

/** Returns a store that forwards the calls of the cases to the child. */
function createProxy(child: ChildStore): SnapshotStore {
  const { properties, supportsGetNow, supportsGetMany, supportsHasTree } = child.facts as SnapshotStoreFacts;
  const store: SnapshotStore = {
    ...properties,
    manifests: () => child.call(0, 'manifests') as readonly Manifest[],
    has: (name) => child.call(0, 'has', name) as boolean,
    get: (name, done) => child.submit(0, 'get', [name], done),
    put: (chunks, done) => child.submit(0, 'put', [chunks], done),
    commit: (manifest, done) => child.submit(0, 'commit', [manifest], done),
    drop: (anchor, done) => child.submit(0, 'drop', [anchor], done),
    close: (done) => child.submit(0, 'close', [], done),
    lease(root, untilMs) {
      const target = child.call(0, 'lease', root, untilMs) as number;
      return {
        get root() {
          return child.get(target, 'root') as typeof root;
        },
        renew: (until) => void child.call(target, 'renew', until),
        // A lease ends with its process.
        release: () => void (child.isKilled || child.call(target, 'release')),
      };
    },
  };
  if (supportsGetNow) store.getNow = (name) => child.call(0, 'getNow', name) as Uint8Array | null;
  if (supportsHasTree) store.hasTree = (name) => child.call(0, 'hasTree', name) as boolean;
  if (supportsGetMany) {
    store.getMany = (names, _allocate, done) => child.submit(0, 'getMany', [names], done);
    for (const method of [store.get, store.getMany]) declareBorrower(method);
  }
  return store;
}
