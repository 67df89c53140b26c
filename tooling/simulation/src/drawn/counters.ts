/** The global in which instrumented sources keep their counters, by file and then by block. */
const COUNTERS = '__smaltiEntered';

/** Hit counts by file, as a flat list of alternating block indexes and counts. Blocks with no hits are omitted. */
export type Entered = Readonly<Record<string, readonly number[]>>;

type Counters = Readonly<Record<string, Float64Array>>;

/** Returns the preamble of an instrumented source. */
export function counterOf(file: string, places: number): string {
  return `const __n = ((globalThis.${COUNTERS} ??= {})[${JSON.stringify(file)}] ??= new Float64Array(${places}));`;
}

/** Returns this process's hit counts since the previous call. */
export function takeEntered(): Entered {
  const counters = (globalThis as { readonly [COUNTERS]?: Counters })[COUNTERS] ?? {};
  const entered: Record<string, readonly number[]> = {};
  for (const [file, counts] of Object.entries(counters)) {
    const some = [...counts].flatMap((count, place) => (count > 0 ? [place, count] : []));
    if (some.length > 0) entered[file] = some;
    counts.fill(0);
  }
  return entered;
}

/** Returns how often a run executed a block of a file. */
export function timesAt(entered: Entered, file: string, place: number): number {
  const counts = entered[file] ?? [];
  const at = counts.findIndex((each, i) => i % 2 === 0 && each === place);
  return at === -1 ? 0 : (counts[at + 1] ?? 0);
}
