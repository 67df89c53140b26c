/** Where counted sources keep their counters, in any process: by file, and in it by place. */
const COUNTERS = '__smaltiEntered';

/** How often a run came by, by file: place, count, place, count; places where it never did are left out. */
export type Entered = Readonly<Record<string, readonly number[]>>;

type Counters = Readonly<Record<string, Float64Array>>;

/** What a counted source has before its first line. */
export function counterOf(file: string, places: number): string {
  return `const __n = ((globalThis.${COUNTERS} ??= {})[${JSON.stringify(file)}] ??= new Float64Array(${places}));`;
}

/** What this process has counted since it was last asked. */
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

/** How often a run came by a place of a file. */
export function timesAt(entered: Entered, file: string, place: number): number {
  const counts = entered[file] ?? [];
  const at = counts.findIndex((each, i) => i % 2 === 0 && each === place);
  return at === -1 ? 0 : (counts[at + 1] ?? 0);
}
