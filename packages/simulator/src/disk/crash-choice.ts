import { invariant } from '@smalti/core';
import type { SimRandom } from '../random/sim-random.ts';

/** One piece of unsynced state whose fate a power loss decides. */
export interface CrashItem {
  /**
   * The kind of decision:
   * - `pending`: whether an operation in flight reached the cache (0 no, 1 yes);
   * - `length`: which of a file's lengths survives;
   * - `sector`: which of a sector's contents survives;
   * - `name`: whether a directory change survives (0 no, 1 yes);
   * - `tear`: the offset at which a sector is torn (0 for no tear).
   */
  readonly kind: 'pending' | 'length' | 'sector' | 'name' | 'tear';
  readonly path: string;
  /** The file offset, for `sector` and `tear`. */
  readonly offset?: number;
}

/**
 * Decides which unsynced state survives a power loss. For each unsynced item, `options` is the number of
 * possible outcomes. They are numbered from 0 (the state at the last sync) to `options - 1` (the newest).
 */
export type CrashChoice = (
  | { /** Decides each item randomly. */ readonly random: SimRandom }
  | { /** Keeps all unsynced state, or none of it. */ readonly keep: 'everything' | 'nothing' }
  | {
      /** Picks the fate of each unsynced item, as a number from 0 to below `options`. */
      readonly choose: (item: CrashItem, options: number) => number;
    }
) & {
  /**
   * Also tears sectors, so that one starts with new contents and ends with the previous ones. By default
   * sectors are atomic.
   */
  readonly tornSectors?: boolean;
};

/** Decides one item by returning a number from 0 to `options - 1`. */
export type Chooser = (item: CrashItem, options: number) => number;

/** Converts a `CrashChoice` to a function. */
export function toChooser(choice: CrashChoice): Chooser {
  const decide: Chooser =
    'random' in choice
      ? (_item, options) => choice.random.below(options)
      : 'keep' in choice
        ? (_item, options) => (choice.keep === 'everything' ? options - 1 : 0)
        : choice.choose;
  return (item, options) => {
    if (item.kind === 'tear' && choice.tornSectors !== true) return 0;
    const outcome = decide(item, options);
    invariant(
      Number.isInteger(outcome) && outcome >= 0 && outcome < options,
      `invalid choice ${outcome} of ${options} options`,
    );
    return outcome;
  };
}
