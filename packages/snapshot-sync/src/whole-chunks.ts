import {
  type ChunkName,
  type Clock,
  DamagedChunk,
  type Hasher,
  type Manifest,
  type Reach,
  reach,
  type SnapshotView,
} from '@smalti/core';
import { NameSet } from './name-set.ts';

/** The number of concurrent reads, kept below the runtime's limit per session to leave capacity for other reads. */
const MAX_BATCH_CHUNKS = 32;
/** The scan is abandoned after this long. The runtime does not count it as progress, and ends a session after 30 s without any. */
const MAX_SCAN_MS = 20_000;

/**
 * The set of chunks reachable from complete local checkpoints. When another checkpoint refers to one of them, that whole subtree can be
 * skipped. Building the set reads only the chunks that have children, a few percent of the total.
 */
export class WholeChunks {
  readonly #view: SnapshotView;
  readonly #hasher: Hasher;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #deadline: number;
  readonly #sets: NameSet[] = [];
  readonly #left: Manifest[];
  readonly #changed: () => void;
  #done = false;

  /** `changed` is called when the set is complete. */
  constructor(view: SnapshotView, hasher: Hasher, clock: Pick<Clock, 'now'>, changed: () => void) {
    this.#view = view;
    this.#hasher = hasher;
    this.#clock = clock;
    this.#deadline = clock.now() + MAX_SCAN_MS;
    this.#changed = changed;
    // Manifests are ordered oldest first, so popping scans the newest first.
    this.#left = [...view.manifests()];
    this.#next();
  }

  /** True once all local checkpoints have been scanned, or the time for that is over. */
  get done(): boolean {
    return this.#done;
  }

  has(name: ChunkName): boolean {
    return this.#sets.some((set) => set.has(name));
  }

  get #isOverdue(): boolean {
    return this.#clock.now() >= this.#deadline;
  }

  #next(): void {
    const manifest = this.#left.pop();
    if (manifest === undefined || this.#isOverdue) {
      this.#done = true;
      this.#changed();
      return;
    }
    const found = new NameSet();
    const search = reach(manifest.root, this.#hasher, (name) => found.has(name) || this.has(name));
    this.#go(search, found, undefined);
  }

  #go(search: Reach, found: NameSet, answer: readonly (Uint8Array | null)[] | undefined): void {
    try {
      for (let step = search.next(answer); ; step = search.next()) {
        if (step.done === true) {
          this.#sets.push(found);
          break;
        }
        if ('get' in step.value) {
          this.#read(step.value.get, (chunks) => this.#go(search, found, chunks));
          return;
        }
        // Skip an incomplete checkpoint. Its remaining chunks can still be reused individually.
        if (step.value.names.some((name) => !this.#view.has(name))) break;
        for (const name of step.value.names) found.add(name);
      }
    } catch (error) {
      if (!(error instanceof DamagedChunk)) throw error;
    }
    this.#next();
  }

  /** Reads chunks in batches. If one is missing, or the scan is overdue, skips the whole checkpoint. */
  #read(names: readonly ChunkName[], then: (chunks: readonly Uint8Array[]) => void): void {
    const chunks: (Uint8Array | null)[] = [];
    let at = 0;
    const some = (): void => {
      const end = Math.min(names.length, at + MAX_BATCH_CHUNKS);
      let left = end - at;
      for (; at < end; at++) {
        const place = at;
        this.#view.get(names[place] as ChunkName, (_, bytes) => {
          chunks[place] = bytes;
          left -= 1;
          if (left > 0) return;
          if (chunks.includes(null) || this.#isOverdue) this.#next();
          else if (at < names.length) some();
          else then(chunks as Uint8Array[]);
        });
      }
    };
    some();
  }
}
