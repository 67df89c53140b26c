import {
  type Anchor,
  type ChunkName,
  type Clock,
  DecodeError,
  type Entry,
  type Hasher,
  type ItemCursor,
  type Scheduler,
  SmaltiError,
  type SnapshotItem,
  type SnapshotStore,
  sameCursor,
  showCursor,
} from '@smalti/core';
import {
  type CheckpointRoot,
  DamagedChunk,
  nameOfChunk,
  openRoot,
  type Walk,
  type WalkAnswer,
} from '@smalti/core/checkpoint';
import {
  NEWEST_CHECKPOINT_VERSION,
  observeWalk,
  rootVersionOf,
  type WalkedLeaf,
} from '@smalti/core/internal';
import { call, run, type Steps, TimeSlice } from '@smalti/core/steps';
import { tooOldError } from '../api/too-old.ts';
import { type GenesisEntry, openGenesisEntry } from '../bootstrap/bootstrap.ts';
import { StateSection } from '../cutting/state-sections.ts';
import { decodeEntryConfiguration } from '../engine/log/log.ts';

/** The milliseconds of reading after which the reader yields to the event loop. */
const SLICE_MS = 5;

/** The bytes of chunks, with null for a missing or damaged one. */
type Chunks = readonly (Uint8Array | null)[];

/** The dependencies of a checkpoint reader. */
export interface CheckpointReaderDeps {
  readonly store: Pick<SnapshotStore, 'get'>;
  readonly hasher: Hasher;
  readonly clock: Pick<Clock, 'now'>;
  readonly scheduler: Scheduler;
}

/**
 * Reads a checkpoint from a store, section by section, verifies every chunk against its hash, and yields to
 * the event loop regularly. It reads a few batches of chunks ahead, so that the disk works while items are
 * processed. Damage is thrown as {@link DamagedChunk} or `DecodeError`, which {@link toCallerError} converts
 * into errors for callers.
 */
export class CheckpointReader {
  readonly #deps: CheckpointReaderDeps;
  readonly #anchor: Anchor;
  /** Returns true once the result is no longer needed. */
  readonly #isCancelled: () => boolean;
  readonly #timeSlice: TimeSlice;
  /**
   * The batches that the walk has announced and not yet requested. The outgrown tables of a `Map` would keep
   * the finished ones until a full garbage collection.
   */
  readonly #readsAhead: { readonly first: ChunkName | undefined; readonly read: Steps<Chunks> }[] = [];
  #rootBytes = 0;

  constructor(deps: CheckpointReaderDeps, anchor: Anchor, over: () => boolean, sliceFactor = 1) {
    this.#deps = deps;
    this.#anchor = anchor;
    this.#isCancelled = over;
    this.#timeSlice = new TimeSlice(deps.clock, deps.scheduler, {
      ms: sliceFactor * SLICE_MS,
      most: Number.POSITIVE_INFINITY,
    });
  }

  get title(): string {
    return `the checkpoint at ${showCursor(this.#anchor.at)}`;
  }

  get hasher(): Hasher {
    return this.#deps.hasher;
  }

  /** The size of the root chunk, once it has been read. */
  get rootBytes(): number {
    return this.#rootBytes;
  }

  *root(): Steps<CheckpointRoot> {
    const name = this.#anchor.root;
    const [bytes] = yield* this.#readChunks([name]);
    if (bytes === undefined || bytes === null) throw new DamagedChunk(name, 'it is missing');
    const version = rootVersionOf(bytes);
    if (version > NEWEST_CHECKPOINT_VERSION && nameOfChunk(bytes, this.#deps.hasher) === name)
      throw this.unsupportedVersionError(
        `it has format ${version}, but this node supports up to ${NEWEST_CHECKPOINT_VERSION}`,
      );
    const root = openRoot(name, bytes, this.#deps.hasher);
    this.#rootBytes = bytes.length;
    if (sameCursor(root.anchor, this.#anchor.at)) return root;
    throw this.#invalidContentError(`its root is for ${showCursor(root.anchor)}`);
  }

  /** Reads the genesis entry of the checkpoint's cluster. */
  *genesisEntry(root: CheckpointRoot): Steps<GenesisEntry> {
    let frame = new Uint8Array(0);
    yield* this.items(root, StateSection.birth, ([item]) => {
      frame = item?.value.slice() ?? frame;
    });
    const genesisEntry = openGenesisEntry(frame, this.#deps.hasher);
    const { cluster, group } = genesisEntry.genesis;
    if (cluster === root.cluster && group === root.group) return genesisEntry;
    throw this.#invalidContentError('its genesis entry belongs to another group');
  }

  /** Returns the entry that holds the active configuration at the checkpoint's index. */
  configuration(root: CheckpointRoot, genesisEntry: GenesisEntry): Entry {
    const [entry, ...more] = genesisEntry.framer.open(root.configuration.slice());
    const fits = entry !== undefined && more.length === 0 && entry.index <= root.anchor.index;
    if (fits && decodeEntryConfiguration(entry) !== null) return entry;
    throw this.#invalidContentError('its configuration is invalid');
  }

  /**
   * Passes a section's items to `take`, in order. Those that can be read in place go to `takeFrom` instead,
   * if it is given. `onLeaf` receives each leaf after its items.
   */
  *items(
    root: CheckpointRoot,
    name: string,
    take: (items: readonly SnapshotItem[]) => void,
    takeFrom?: (items: ItemCursor) => void,
    onLeaf?: (leaf: WalkedLeaf) => void,
  ): Steps<void> {
    const section = root.sections.find((each) => each.name === name);
    if (section === undefined) throw this.#invalidContentError(`it has no section ${name}`);
    const walk: Walk = observeWalk(section, root.format, this.#deps.hasher, {
      onUpcoming: (names) => this.#readsAhead.push({ first: names[0], read: readAhead(this.#deps, names) }),
      onLeaf,
    });
    let answer: WalkAnswer;
    for (let step = walk.next(); step.done !== true; step = walk.next(answer)) {
      if ('items' in step.value) {
        if (takeFrom !== undefined && step.value.cursor !== undefined) takeFrom(step.value.cursor());
        else take(step.value.items);
        answer = undefined;
      } else {
        answer = yield* this.#readChunks(step.value.get);
      }
      yield* this.#yieldIfDue();
    }
  }

  /** Calls `step` until it returns true, and yields to the event loop regularly. */
  *repeat(step: () => boolean): Steps<void> {
    while (!step()) yield* this.#yieldIfDue();
  }

  /** Converts an error for callers. An error about damage names the damaged chunk. */
  toCallerError(error: unknown): unknown {
    if (error instanceof DamagedChunk) {
      const text = `${this.title} is damaged: ${error.message}`;
      return new SmaltiError('STORAGE_CORRUPT', text, { details: { part: error.part }, cause: error });
    }
    const isOfBytes = error instanceof DecodeError || error instanceof RangeError;
    return isOfBytes ? this.#invalidContentError(error.message) : error;
  }

  /** Returns the error for an intact checkpoint that only a later release can read. */
  unsupportedVersionError(why: string): SmaltiError {
    return tooOldError('STORAGE_VERSION', `${this.title} cannot be read, because ${why}`);
  }

  *#readChunks(names: readonly ChunkName[]): Steps<Chunks> {
    const at = this.#readsAhead.findIndex(({ first }) => first === names[0]);
    const [ahead] = at < 0 ? [] : this.#readsAhead.splice(at, 1);
    const found = yield* ahead?.read ?? getChunks(this.#deps.store, names);
    this.#timeSlice.begin();
    return found;
  }

  *#yieldIfDue(): Steps<void> {
    if (this.#isCancelled()) throw new SmaltiError('ABORTED', `${this.title}: it is no longer needed`);
    if (this.#timeSlice.did(1)) yield* this.#timeSlice.rest();
  }

  /**
   * The content matches the agreed root hash, so the invalid content comes from a bug, and fetching the chunk
   * again would not help.
   */
  #invalidContentError(what: string): SmaltiError {
    const text = `${this.title} is invalid: ${what}`;
    return new SmaltiError('STORAGE_CORRUPT', text, { details: { part: this.#anchor.root } });
  }
}

/**
 * Starts to read chunks, and returns the steps that wait for them. Only those steps throw an error of the
 * store. They always end the current turn of the event loop, because a store starts the next read only then.
 */
function readAhead({ store, scheduler }: CheckpointReaderDeps, names: readonly ChunkName[]): Steps<Chunks> {
  let result: [Error | null, Chunks] | null = null;
  let onRead: ((error: Error | null, chunks: Chunks) => void) | null = null;
  run(getChunks(store, names), (error, chunks) => {
    result = [error, chunks ?? []];
    onRead?.(...result);
  });
  return call((done) => {
    const known = result;
    if (known === null) onRead = done;
    else scheduler.nextTurn(() => done(...known));
  });
}

/**
 * Reads one or more chunks at once. A missing or damaged one gives null.
 * @throws the store's errors.
 */
export function* getChunks(store: Pick<SnapshotStore, 'get'>, names: readonly ChunkName[]): Steps<Chunks> {
  const found: (Uint8Array | null)[] = [];
  yield* call<void>((done) => {
    let left = names.length;
    let failed: SmaltiError | null = null;
    for (const [i, name] of names.entries()) {
      store.get(name, (error, bytes) => {
        found[i] = bytes;
        failed ??= error;
        left -= 1;
        if (left === 0) done(failed);
      });
    }
  });
  return found;
}
