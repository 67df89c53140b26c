import type { Anchor, SnapshotStore } from '@smalti/core';
import { formatBytes } from '@smalti/core-internal';
import type { GroupContext } from '../../context/context.ts';

const MIB = 1024 * 1024;
/** Rewritten bytes need this share more, for inner nodes and for the copies that garbage collection makes. */
const OVERHEAD_SHARE = 0.3;
/** The margin is at least one log segment, unless less than that is rewritten. */
const MIN_MARGIN_BYTES = 16 * MIB;
/** How long a measurement is used before the conversion and during it, in milliseconds. */
const MAX_AGE_MS = { before: 5_000, during: 1_000 };

export interface ConversionSpaceDeps {
  readonly context: Pick<GroupContext, 'note' | 'wake'>;
  readonly store: Pick<SnapshotStore, 'manifests' | 'measureFreeSpace'>;
  readonly stepBytes: number;
  /**
   * True if this node asks for the conversion. Any other node cannot know whether one is due, so it warns
   * only once that has begun.
   */
  readonly isRequested: boolean;
}

/**
 * Decides whether this node's disk has space for the conversion to checkpoint format 2, which rewrites the
 * state in steps. Starting the conversion needs free space for the whole state, because the conversion cannot
 * be undone, and the old chunks are freed only later. Each further step needs space only for the bytes that
 * it rewrites.
 */
export class ConversionSpace {
  /** A store that cannot measure its space counts as having enough. */
  verdict: 'unmeasured' | 'enough' | 'short';
  readonly #deps: ConversionSpaceDeps;
  #measured: { readonly at: number; readonly checkpoint: Anchor | null } | null = null;
  #isMeasuring = false;

  constructor(deps: ConversionSpaceDeps) {
    this.#deps = deps;
    this.verdict = deps.store.measureFreeSpace === undefined ? 'enough' : 'unmeasured';
  }

  /**
   * Measures again if the last result is old, or precedes `checkpoint`, which is this node's newest.
   *
   * @returns the milliseconds until the next call is needed. A node with enough space needs none, unless it
   * expects a conversion.
   */
  poll(now: number, checkpoint: Anchor | null, phase: 'before' | 'during'): number {
    const { store, context, stepBytes, isRequested } = this.#deps;
    if (store.measureFreeSpace === undefined || this.#isMeasuring) return Number.POSITIVE_INFINITY;
    const leftMs =
      this.#measured?.checkpoint === checkpoint ? this.#measured.at + MAX_AGE_MS[phase] - now : 0;
    const expectsConversion = isRequested || phase === 'during';
    // Another member's report can start a step at any time, and does not wake this node.
    const keepsMeasuring = this.verdict === 'short' || (expectsConversion && checkpoint !== null);
    if (leftMs > 0) return keepsMeasuring ? leftMs : Number.POSITIVE_INFINITY;
    this.#measured = { at: now, checkpoint };
    const stateBytes = store.manifests().at(-1)?.bytes ?? 0;
    if (stateBytes === 0) {
      this.verdict = 'enough';
      return Number.POSITIVE_INFINITY;
    }
    // A later step is about as large as the first at most, so it has no more than half of the state.
    const bytes = phase === 'before' ? stateBytes : Math.min(stepBytes, stateBytes / 2);
    const neededBytes = bytes + Math.max(OVERHEAD_SHARE * bytes, Math.min(bytes, MIN_MARGIN_BYTES));
    this.#isMeasuring = true;
    store.measureFreeSpace((error, freeBytes) => {
      this.#isMeasuring = false;
      const isShort = error === null && freeBytes < neededBytes;
      if (isShort && this.verdict !== 'short' && expectsConversion)
        context.note(
          'warn',
          `the conversion to checkpoint format 2 waits for disk space: this node has ${formatBytes(freeBytes)} free, and needs ${formatBytes(neededBytes - freeBytes)} more. Free some space or enlarge the volume; the group works as usual meanwhile`,
        );
      this.verdict = isShort ? 'short' : 'enough';
      context.wake();
    });
    return Number.POSITIVE_INFINITY;
  }
}
