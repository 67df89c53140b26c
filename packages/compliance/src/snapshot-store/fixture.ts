import { setTimeout as delay } from 'node:timers/promises';
import type { ChunkName, Manifest, SnapshotStore, StoreCallback } from '@smalti/core';
import { type ControlledHarness, DISK_CONTROL, type DiskControl } from '../suite/disk-control.ts';
import { ComplianceError, check, same } from '../suite/expect.ts';
import type { StoreFiles } from '../suite/refusal.ts';
import { skip } from '../suite/skip.ts';
import type { Checkpoint } from './checkpoints.ts';
import type { SnapshotStoreAbility, SnapshotStoreHarness } from './harness.ts';

/** A wait that is longer than any store may take to garbage-collect a few chunks. */
const GC_WAIT_MS = 120_000;
const POLL_MS = 10;

/** Wraps a snapshot store's calls in promises, for the cases. */
export class SnapshotStoreFixture {
  readonly harness: SnapshotStoreHarness;
  readonly #abilities: readonly SnapshotStoreAbility[];
  readonly #disk: DiskControl | undefined;

  constructor(harness: SnapshotStoreHarness, abilities: readonly SnapshotStoreAbility[]) {
    this.harness = harness;
    this.#abilities = abilities;
    this.#disk = (harness as Partial<ControlledHarness>)[DISK_CONTROL];
  }

  /** The control of the store's disk. Skips the case if the harness has none. */
  get disk(): DiskControl {
    return (
      this.#disk ?? skip('this case needs the harness of childProcessSnapshotStore or simulatedSnapshotStore')
    );
  }

  /** The store's files. Skips the case if the harness cannot reach them. */
  get files(): Required<StoreFiles> {
    if (this.#disk !== undefined) return this.#disk;
    return this.#abilities.includes('files')
      ? (this.harness as Required<StoreFiles>)
      : skip('not declared: files');
  }

  open(): Promise<SnapshotStore> {
    return this.harness.drive(this.harness.open());
  }

  /**
   * Opens the store with a lease that never ends, so that it collects none of the chunks that a case puts.
   */
  async openForPuts(): Promise<SnapshotStore> {
    const store = await this.open();
    store.lease(null, Number.POSITIVE_INFINITY);
    return store;
  }

  close(store: SnapshotStore): Promise<void> {
    return this.call((done) => store.close(done));
  }

  get(store: SnapshotStore, name: ChunkName): Promise<Uint8Array | null> {
    return this.call<Uint8Array | null>((done) => store.get(name, done));
  }

  put(store: SnapshotStore, chunks: ReadonlyMap<ChunkName, Uint8Array>): Promise<void> {
    return this.call((done) => store.put(chunks, done));
  }

  commit(store: SnapshotStore, manifest: Manifest): Promise<void> {
    return this.call((done) => store.commit(manifest, done));
  }

  /** Stores all chunks of a checkpoint, and commits the checkpoint. */
  async save(store: SnapshotStore, { manifest, chunks }: Checkpoint): Promise<void> {
    const lease = store.lease(null, Number.POSITIVE_INFINITY);
    await this.put(store, chunks);
    await this.commit(store, manifest);
    lease.release();
  }

  drop(store: SnapshotStore, { manifest }: Checkpoint): Promise<void> {
    return this.call((done) => store.drop(manifest.anchor, done));
  }

  waitForGc(): Promise<void> {
    return this.harness.wait(GC_WAIT_MS);
  }

  /** Gives a store on a real disk the time to make `holds` true. Returns at once for any other store. */
  async waitForBackground(holds: () => boolean | Promise<boolean>): Promise<void> {
    for (let left = this.#disk?.backgroundMs ?? 0; left > 0 && !(await holds()); left -= POLL_MS)
      await delay(POLL_MS);
  }

  /**
   * Waits for garbage collection before a case checks what it has kept. On a real disk, a collection takes
   * real time, so the wait lasts until the root of `garbage` is gone.
   */
  async waitForGcOf(store: SnapshotStore, garbage: Checkpoint): Promise<void> {
    await this.waitForGc();
    await this.waitForBackground(() => !store.has(garbage.manifest.root));
  }

  /**
   * Waits for garbage collection, and asserts that it has removed the chunks of `garbage` that `kept` lacks.
   */
  async expectCollected(
    store: SnapshotStore,
    garbage: Checkpoint,
    when: string,
    kept?: Checkpoint,
  ): Promise<void> {
    const names = [...garbage.chunks.keys()].filter((name) => !kept?.chunks.has(name));
    const findLeft = () => names.find((name) => store.has(name));
    await this.waitForGc();
    await this.waitForBackground(() => findLeft() === undefined);
    const left = findLeft();
    check(
      left === undefined,
      `the store never frees a chunk: it still has ${left} ${GC_WAIT_MS} ms after ${when}. Collect the chunks that no manifest or lease reaches`,
    );
  }

  /** Asserts that a checkpoint is stored completely and unchanged. */
  async expectComplete(store: SnapshotStore, { manifest, chunks }: Checkpoint): Promise<void> {
    const shown = store.manifests().find(({ root }) => root === manifest.root);
    check(shown !== undefined, `the checkpoint at ${manifest.anchor.index} is missing`);
    await this.expectChunks(store, chunks, ` of the checkpoint at ${manifest.anchor.index}`);
  }

  /** Asserts that chunks are stored unchanged. `whose` follows a chunk's name in the message. */
  async expectChunks(store: SnapshotStore, chunks: Checkpoint['chunks'], whose = ''): Promise<void> {
    for (const [name, bytes] of chunks) {
      check(store.has(name), `chunk ${name}${whose} is missing`);
      const got = await this.get(store, name);
      check(got !== null, `chunk ${name}${whose} cannot be read`);
      check(Buffer.from(got).equals(bytes), `chunk ${name} differs from the bytes that were put`);
    }
  }

  /** Asserts that the store has exactly these manifests. */
  expectManifests(store: SnapshotStore, manifests: readonly Manifest[]): void {
    same(store.manifests().map(manifestTuple), manifests.map(manifestTuple), 'the manifests, oldest first');
  }

  /** Submits an operation and runs until it calls back. The callback must run once, and not synchronously. */
  call<T = void>(submitted: (done: StoreCallback<T>) => void): Promise<T> {
    const answer = new Promise<T>((resolve, reject) => {
      let within = true;
      let wasCalled = false;
      submitted((error, value) => {
        if (within || wasCalled) throw new ComplianceError('a callback was called synchronously, or twice');
        wasCalled = true;
        if (error !== null) reject(error);
        else resolve(value);
      });
      within = false;
    });
    return this.harness.drive(answer);
  }
}

function manifestTuple({ anchor, root, format, bytes, agreed }: Manifest): unknown[] {
  return [anchor.index, anchor.term, root, format, bytes, agreed];
}
