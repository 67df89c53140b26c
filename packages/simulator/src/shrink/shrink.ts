import { ShrinkRuns } from './shrink-runs.ts';

/** The options of {@link shrink}. */
export interface ShrinkOptions<Item> {
  /**
   * Runs the items, which keep their original order, and returns whether the failure occurred. It must be
   * deterministic, but need not be monotonic. If it throws, shrinking stops.
   */
  readonly fails: (items: readonly Item[]) => Promise<boolean>;
  /**
   * The time of the failure, and a function that returns each item's time. Items after the failure are
   * dropped first.
   */
  readonly failure?: {
    /** The time at which the original run failed. */
    readonly at: number;
    /** Returns the time at which an item takes effect. */
    readonly timeOf: (item: Item) => number;
  };
  /**
   * Returns simpler replacements for an item, simplest first, or none. Repeated simplification must
   * terminate. This function is called once per item.
   */
  readonly simpler?: (item: Item) => readonly Item[];
  /** The maximum number of calls to `fails`. The default is 1,000. */
  readonly maxRuns?: number;
}

/** The result of shrinking. */
export interface Shrunk<Item> {
  /**
   * Items that reproduce the failure, in their original order. Some may have been replaced by simpler ones.
   */
  readonly items: readonly Item[];
  /** True if no single item can be removed or simplified. False if `maxRuns` was reached first. */
  readonly minimal: boolean;
  /** The number of calls to `fails`. */
  readonly runs: number;
}

const DEFAULT_MAX_RUNS = 1000;

/**
 * Minimizes a list of items that causes a failure. It trims the tail, then removes ever smaller ranges with
 * the ddmin algorithm of Zeller and Hildebrandt until every item is needed, and then simplifies the items. It
 * is deterministic, and never runs the same list twice.
 *
 * @throws Error if the original items do not fail, or `maxRuns` is less than 1.
 */
export async function shrink<Item>(
  items: readonly Item[],
  { fails, failure, simpler, maxRuns = DEFAULT_MAX_RUNS }: ShrinkOptions<Item>,
): Promise<Shrunk<Item>> {
  if (!(maxRuns >= 1)) throw new Error(`shrinking takes at least 1 run, not ${maxRuns}`);
  const runs = new ShrinkRuns(fails, maxRuns);
  if (!(await runs.fails(items))) throw new Error('the input to shrink does not fail');
  let best = items;
  if (failure !== undefined) {
    const before = items.filter((item) => failure.timeOf(item) <= failure.at);
    if (await runs.fails(before)) best = before;
  }
  best = await ddmin(await cutTail(best, runs), runs);
  const simplerOnce = memoize(simpler ?? (() => []));
  // Simplifying one item may make another unnecessary.
  for (let simplest = await simplify(best, simplerOnce, runs); simplest !== best;) {
    best = await ddmin(simplest, runs);
    simplest = await simplify(best, simplerOnce, runs);
  }
  return { items: best, minimal: !runs.usedUp, runs: runs.count };
}

/**
 * Finds a failing prefix by binary search. It is the shortest one if every extension of a failing prefix also
 * fails.
 */
async function cutTail<Item>(items: readonly Item[], runs: ShrinkRuns<Item>): Promise<readonly Item[]> {
  let passing = -1;
  let failing = items.length;
  while (failing - passing > 1) {
    const middle = (passing + failing) >> 1;
    if (await runs.fails(items.slice(0, middle))) failing = middle;
    else passing = middle;
  }
  return items.slice(0, failing);
}

/** Removes parts until no single item can be removed. */
async function ddmin<Item>(items: readonly Item[], runs: ShrinkRuns<Item>): Promise<readonly Item[]> {
  let best = items;
  let parts = 2;
  while (best.length > 0) {
    parts = Math.min(parts, best.length);
    const cuts = Array.from({ length: parts + 1 }, (_, i) => Math.floor((i * best.length) / parts));
    const ranges = cuts.slice(1).map((end, i) => [cuts[i] as number, end] as const);
    const part = (from: number, to: number): readonly Item[] => best.slice(from, to);
    const rest = (from: number, to: number): readonly Item[] => best.toSpliced(from, to - from);
    // Do not try each part alone if there are only one or two parts: a single part is the whole list, and
    // with two parts, each is the other's complement.
    const alone =
      parts > 2
        ? await firstFailing(
            ranges.map((range) => part(...range)),
            runs,
          )
        : undefined;
    const without =
      alone ??
      (await firstFailing(
        ranges.map((range) => rest(...range)),
        runs,
      ));
    if (without !== undefined) {
      best = without;
      parts = alone === undefined ? Math.max(parts - 1, 2) : 2;
    } else if (parts < best.length) parts *= 2;
    else break;
  }
  return best;
}

/**
 * Replaces items with simpler ones for as long as the failure remains. Returns the same array if nothing was
 * replaced.
 */
async function simplify<Item>(
  items: readonly Item[],
  simpler: (item: Item) => readonly Item[],
  runs: ShrinkRuns<Item>,
): Promise<readonly Item[]> {
  let best = items;
  for (let i = 0; i < best.length;) {
    const replaced = simpler(best[i] as Item).map((item) => best.with(i, item));
    const simplest = await firstFailing(replaced, runs);
    if (simplest === undefined) i++;
    else best = simplest;
  }
  return best;
}

async function firstFailing<Item>(
  lists: readonly (readonly Item[])[],
  runs: ShrinkRuns<Item>,
): Promise<readonly Item[] | undefined> {
  for (const list of lists) {
    if (await runs.fails(list)) return list;
  }
  return undefined;
}

function memoize<Item>(simpler: (item: Item) => readonly Item[]): (item: Item) => readonly Item[] {
  const known = new Map<Item, readonly Item[]>();
  return (item) => {
    const items = known.get(item) ?? simpler(item);
    known.set(item, items);
    return items;
  };
}
