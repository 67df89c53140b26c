import {
  type PartName,
  type SmaltiError,
  type SnapshotStore,
  type StoreCallback,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { type ChunksOptions, type ChunksOwner, openChunks } from '@smalti/storage-chunks';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { type Checkpoint, checkpointAt, GROUP } from './draw-checkpoint.ts';

/** The owner of the checkpoints. */
export const OWNER: ChunksOwner = {
  node: toPeerId('alone'),
  incarnation: toIncarnation('0f'.repeat(16)),
  group: GROUP,
};

/** Small limits, so that garbage collection runs soon. */
export const SMALL: ChunksOptions = {
  packBytes: 64 * 1024,
  batchBytes: 4_096,
  collectAfterMs: 10,
  graceMs: 0,
};

/** Opens the program's checkpoint store. */
export function opening(
  { ports }: StandaloneProgram,
  options = SMALL,
): (done: StoreCallback<SnapshotStore | null>) => void {
  return (done) => openChunks({ ...ports, owner: OWNER, options }, done);
}

/** A checkpoint store together with a model of its expected contents. */
export class KeptCheckpoints {
  readonly #program: StandaloneProgram;
  #store: SnapshotStore | null = null;
  /** The committed checkpoints, oldest first. */
  #kept: readonly Checkpoint[] = [];
  /**
   * While a change is in flight, the checkpoints as they will be after that change. After a restart the store may hold these instead of
   * `#kept`.
   */
  #underWay: readonly Checkpoint[] | null = null;
  #last = 0;

  /** Opens the store. */
  constructor(program: StandaloneProgram) {
    this.#program = program;
    this.open();
  }

  get store(): SnapshotStore {
    check(this.#store !== null, 'the store is open');
    return this.#store;
  }

  get kept(): readonly Checkpoint[] {
    return this.#kept;
  }

  /** Opens the store and compares it with the model. */
  open(): void {
    this.#store = this.#program.call(opening(this.#program)) as SnapshotStore;
    const found = this.#indices;
    const match = [this.#kept, this.#underWay ?? this.#kept].find((each) => indicesOf(each) === found);
    check(match !== undefined, `after a start the checkpoints are at ${found}, not ${indicesOf(this.#kept)}`);
    this.#kept = match;
    this.#underWay = null;
    this.look();
  }

  /** Opens the store after corruption. Missing chunks can be stored again, and no read may return the contents of a different chunk. */
  openDamaged(): void {
    this.#store = this.#program.call(opening(this.#program)) as SnapshotStore;
    for (const checkpoint of this.#kept) {
      for (const [name, bytes] of checkpoint.parts) this.#read(name, bytes);
      this.#put(checkpoint);
    }
    this.look();
  }

  /** Stores and commits another checkpoint. Returns the error, or null. */
  keep(): SmaltiError | null {
    this.#last += 1 + this.#program.random.below(3);
    const checkpoint = checkpointAt(this.#last);
    const after = [...this.#kept, checkpoint];
    this.#underWay = after;
    const error = this.#put(checkpoint);
    if (error === null) this.#kept = after;
    return error;
  }

  /** Starts dropping the oldest checkpoint. */
  drop(): void {
    const [oldest, ...others] = this.#kept;
    if (oldest === undefined) return;
    this.#underWay = others;
    this.store.drop(oldest.manifest.anchor, (error) => {
      check(error === null, `a checkpoint is not dropped: ${error?.message}`);
      this.#kept = others;
    });
  }

  /** Checks that all committed checkpoints are present and intact. */
  look(): void {
    const found = this.#indices;
    check(found === indicesOf(this.#kept), `the checkpoints are at ${found}, not ${indicesOf(this.#kept)}`);
    for (const { manifest, parts } of this.#kept) {
      for (const [name, bytes] of parts) {
        const isThere = this.#read(name, bytes);
        check(isThere, `the checkpoint at ${manifest.anchor.index} lacks part ${name}`);
      }
    }
  }

  close(): void {
    this.#program.call((done) => this.store.close(done));
    this.#store = null;
  }

  get #indices(): string {
    return this.store
      .manifests()
      .map(({ anchor }) => anchor.index)
      .join();
  }

  #put({ manifest, parts }: Checkpoint): SmaltiError | null {
    const lease = this.store.lease(null, Number.POSITIVE_INFINITY);
    const put = this.#program.ask((done) => this.store.put(parts, done));
    const { error } =
      put.error === null ? this.#program.ask((done) => this.store.commit(manifest, done)) : put;
    lease.release();
    return error;
  }

  /** Returns false if the chunk is missing. */
  #read(name: PartName, bytes: Uint8Array): boolean {
    const found = this.#program.call<Uint8Array | null>((done) => this.store.get(name, done));
    check(found === null || nodeHasher.equal(found, bytes), `part ${name} is returned with other bytes`);
    return found !== null;
  }
}

function indicesOf(checkpoints: readonly Checkpoint[]): string {
  return checkpoints.map(({ manifest }) => manifest.anchor.index).join();
}
