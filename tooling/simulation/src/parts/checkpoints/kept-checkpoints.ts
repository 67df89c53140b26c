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
import { check, type LoneProgram } from '../lone-program.ts';
import { type Checkpoint, checkpointAt, GROUP } from './draw-checkpoint.ts';

/** Whose checkpoints they are. */
export const OWNER: ChunksOwner = {
  node: toPeerId('alone'),
  incarnation: toIncarnation('0f'.repeat(16)),
  group: GROUP,
};

/** So that something is collected soon. */
export const SMALL: ChunksOptions = {
  packBytes: 64 * 1024,
  batchBytes: 4_096,
  collectAfterMs: 10,
  graceMs: 0,
};

/** Opens the store of that program. */
export function opening(
  { ports }: LoneProgram,
  options = SMALL,
): (done: StoreCallback<SnapshotStore | null>) => void {
  return (done) => openChunks({ ...ports, owner: OWNER, options }, done);
}

/** A store of checkpoints, next to what has to be in it. */
export class KeptCheckpoints {
  readonly #program: LoneProgram;
  #store: SnapshotStore | null = null;
  /** Those that were committed, oldest first. */
  #kept: readonly Checkpoint[] = [];
  /** What may be there instead at the next start. */
  #underWay: readonly Checkpoint[] | null = null;
  #last = 0;

  /** It is open. */
  constructor(program: LoneProgram) {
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

  /** Opens it, and compares. */
  open(): void {
    this.#store = this.#program.call(opening(this.#program)) as SnapshotStore;
    const found = this.#indices;
    const match = [this.#kept, this.#underWay ?? this.#kept].find((each) => indicesOf(each) === found);
    check(
      match !== undefined,
      `after a start there are the checkpoints at ${found}, not ${indicesOf(this.#kept)}`,
    );
    this.#kept = match;
    this.#underWay = null;
    this.look();
  }

  /** Opens it after something was damaged: what is missing then can be put again, and nothing of it is another's. */
  openDamaged(): void {
    this.#store = this.#program.call(opening(this.#program)) as SnapshotStore;
    for (const checkpoint of this.#kept) {
      for (const [name, bytes] of checkpoint.parts) this.#read(name, bytes);
      this.#put(checkpoint);
    }
    this.look();
  }

  /** Puts another checkpoint and commits it. Returns why that is refused, or null. */
  keep(): SmaltiError | null {
    this.#last += 1 + this.#program.random.below(3);
    const checkpoint = checkpointAt(this.#last);
    const after = [...this.#kept, checkpoint];
    this.#underWay = after;
    const error = this.#put(checkpoint);
    if (error === null) this.#kept = after;
    return error;
  }

  /** Begins to drop the oldest. */
  drop(): void {
    const [oldest, ...others] = this.#kept;
    if (oldest === undefined) return;
    this.#underWay = others;
    this.store.drop(oldest.manifest.anchor, (error) => {
      check(error === null, `a checkpoint is not dropped: ${error?.message}`);
      this.#kept = others;
    });
  }

  /** Everything that was committed is there, whole. */
  look(): void {
    const found = this.#indices;
    check(
      found === indicesOf(this.#kept),
      `there are the checkpoints at ${found}, not ${indicesOf(this.#kept)}`,
    );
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

  /** False if it is missing. */
  #read(name: PartName, bytes: Uint8Array): boolean {
    const found = this.#program.call<Uint8Array | null>((done) => this.store.get(name, done));
    check(found === null || nodeHasher.equal(found, bytes), `part ${name} is given with other bytes`);
    return found !== null;
  }
}

function indicesOf(checkpoints: readonly Checkpoint[]): string {
  return checkpoints.map(({ manifest }) => manifest.anchor.index).join();
}
