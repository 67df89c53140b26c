import type { DeadlineSet } from '../ordered-map.ts';
import type { KvInteger } from '../values/integer.ts';

/** One step of the work handles a page of this many deadlines, which takes about a millisecond. */
const DEADLINES_PER_PAGE = 4096;
/** Each pass of the radix sort orders the times by one digit of this base. */
const RADIX = 2048;

/**
 * Deadlines in the order of their arrival. One array for all would be copied whenever it grows, which blocks
 * the event loop.
 */
interface Page {
  readonly keys: string[];
  readonly times: KvInteger[];
}

/** The time of each deadline, clamped to the safe integers from 0 on, and its position among the pages. */
interface SortEntries {
  readonly times: Float64Array;
  readonly positions: Uint32Array;
}

/**
 * Fills a set of deadlines while a checkpoint is loaded. Deadlines arrive in the order of their keys, so
 * inserting each at once would miss the processor's cache at every level of the tree. The loader collects
 * them, sorts them by time, and appends them.
 */
export class DeadlineLoader {
  readonly #deadlines: DeadlineSet;
  #pages: Page[] = [];
  #fillSteps: Iterator<void> | null = null;

  constructor(deadlines: DeadlineSet) {
    this.#deadlines = deadlines;
  }

  add(key: string, at: KvInteger): void {
    let page = this.#pages.at(-1);
    if (page === undefined || page.keys.length === DEADLINES_PER_PAGE) {
      page = { keys: [], times: [] };
      this.#pages.push(page);
    }
    page.keys.push(key);
    page.times.push(at);
  }

  /**
   * Does one step of the work. Returns true, and does nothing, if the set has all deadlines that were added.
   */
  finish(): boolean {
    if (this.#fillSteps === null) {
      if (this.#pages.length === 0) return true;
      this.#fillSteps = fillDeadlines(this.#deadlines, this.#pages);
      this.#pages = [];
    }
    if (this.#fillSteps.next().done === true) this.#fillSteps = null;
    return false;
  }
}

/**
 * The sort only saves time: a deadline that it has misplaced, such as one beyond the safe integers, is
 * inserted with a search.
 */
function* fillDeadlines(deadlines: DeadlineSet, pages: readonly Page[]): Generator<void, void> {
  const { times, positions } = yield* sortByTime(pages);
  const pageOf = (i: number) => pages[Math.floor((positions[i] as number) / DEADLINES_PER_PAGE)] as Page;
  const slotOf = (i: number) => (positions[i] as number) % DEADLINES_PER_PAGE;
  const keys = new Array<string>(Math.min(times.length, DEADLINES_PER_PAGE));
  yield* forEachPage(times.length, (from, to) => {
    // In a loop of its own, the cache misses of these reads overlap.
    for (let i = from; i < to; i++) keys[i - from] = pageOf(i).keys[slotOf(i)] as string;
    for (let i = from; i < to; i++) {
      const time = times[i] as number;
      const at =
        time > 0 && time < Number.MAX_SAFE_INTEGER ? time : (pageOf(i).times[slotOf(i)] as KvInteger);
      const deadline = { at, key: keys[i - from] as string };
      if (!deadlines.append(deadline, undefined)) deadlines.set(deadline, undefined);
    }
  });
}

/**
 * Sorts the deadlines, earliest first. The radix sort is stable, so equal times keep the order of their keys.
 */
function* sortByTime(pages: readonly Page[]): Generator<void, SortEntries> {
  const count = pages.reduce((sum, { keys }) => sum + keys.length, 0);
  let [entries, spare] = [allocateSortEntries(count), allocateSortEntries(count)];
  let [earliest, latest] = [Number.MAX_SAFE_INTEGER, 0];
  yield* forEachPage(count, (from, to) => {
    const { times } = pages[from / DEADLINES_PER_PAGE] as Page;
    let [min, max] = [earliest, latest];
    for (let i = from; i < to; i++) {
      const time = Math.min(Math.max(Number(times[i - from]), 0), Number.MAX_SAFE_INTEGER);
      min = Math.min(min, time);
      max = Math.max(max, time);
      entries.times[i] = time;
      entries.positions[i] = i;
    }
    [earliest, latest] = [min, max];
  });
  for (let unit = 1; unit <= latest - earliest; unit *= RADIX) {
    yield* sortByDigit(entries, spare, earliest, unit);
    [entries, spare] = [spare, entries];
  }
  return entries;
}

/**
 * Copies the entries to `target`, ordered by the digit of their time since `earliest` that has the place
 * value `unit`.
 */
function* sortByDigit(
  { times, positions }: SortEntries,
  target: SortEntries,
  earliest: number,
  unit: number,
): Generator<void, void> {
  // These are first the number of entries with each digit, and then the next free slot for that digit.
  const slots = new Uint32Array(RADIX);
  yield* forEachPage(times.length, (from, to) => {
    for (let i = from; i < to; i++) (slots[digitOf(times[i] as number, earliest, unit)] as number)++;
  });
  for (let digit = 0, slot = 0; digit < RADIX; digit++) {
    const count = slots[digit] as number;
    slots[digit] = slot;
    slot += count;
  }
  yield* forEachPage(times.length, (from, to) => {
    for (let i = from; i < to; i++) {
      const slot = (slots[digitOf(times[i] as number, earliest, unit)] as number)++;
      target.times[slot] = times[i] as number;
      target.positions[slot] = positions[i] as number;
    }
  });
}

function digitOf(time: number, earliest: number, unit: number): number {
  return ((time - earliest) / unit) & (RADIX - 1);
}

function allocateSortEntries(count: number): SortEntries {
  return { times: new Float64Array(count), positions: new Uint32Array(count) };
}

/** Calls `work` for the range of each page, and yields after each call. */
function* forEachPage(count: number, work: (from: number, to: number) => void): Generator<void, void> {
  for (let from = 0; from < count; from += DEADLINES_PER_PAGE) {
    work(from, Math.min(count, from + DEADLINES_PER_PAGE));
    yield;
  }
}
