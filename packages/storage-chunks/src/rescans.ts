import { backoffMs, type Timer } from '@smalti/core';
import type { Steps } from '@smalti/core/steps';
import type { ChunkIndex } from './chunk-index.ts';
import type { Environment } from './files/environment.ts';
import type { Pack } from './files/pack.ts';
import type { PackFiles } from './files/pack-files.ts';
import type { Journal } from './journal.ts';
import { rescanPack } from './recovery.ts';

/** The first and the longest pause before a scan, in milliseconds. */
const FIRST_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 60_000;

interface RescanDeps {
  readonly env: Environment;
  readonly index: ChunkIndex;
  readonly files: PackFiles;
}

/**
 * Scans the packs again that had I/O errors at the start, or whose files went missing, until they can be read
 * or are removed.
 */
export class Rescanner {
  readonly #deps: RescanDeps;
  readonly #journal: Journal;
  readonly #onCompleted: () => void;
  /** Null while no scan is scheduled or running. */
  #timer: Timer | null = null;

  /** @param completed is called when a pack has been read to its end. */
  constructor(deps: RescanDeps, journal: Journal, completed: () => void) {
    this.#deps = deps;
    this.#journal = journal;
    this.#onCompleted = completed;
    deps.index.onPackLost = (pack) => this.#awaitReturn(pack);
    this.#schedule(0);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** An operator may move the file back, and no peer may have its chunks. */
  #awaitReturn(pack: Pack): void {
    pack.hasUnscanned = true;
    this.#deps.files.seal(pack);
    if (this.#timer === null) this.#schedule(0);
  }

  #schedule(attempt: number): void {
    this.#timer = null;
    const { env, files } = this.#deps;
    const packs = [...files.packs].filter((pack) => pack.hasUnscanned);
    if (this.#journal.fault !== null || packs.length === 0) return;
    this.#timer = env.clock.setTimer(backoffMs(FIRST_PAUSE_MS, attempt, MAX_PAUSE_MS), () =>
      this.#scanNext(packs, attempt),
    );
  }

  /** Each pack is one journal job, so that puts and commits run between them. */
  #scanNext(packs: Pack[], attempt: number): void {
    const pack = packs.shift();
    if (pack === undefined) this.#schedule(attempt + 1);
    else
      this.#journal.submit(
        () => this.#scan(pack),
        () => this.#scanNext(packs, attempt),
      );
  }

  *#scan(pack: Pack): Steps<void> {
    if (pack.removed) return;
    const { env, index, files } = this.#deps;
    yield* rescanPack(env, index, files, pack);
    if (!pack.hasUnscanned) this.#onCompleted();
  }
}
