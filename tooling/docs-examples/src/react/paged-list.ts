import type { LiveSnapshot, LiveStore } from 'smalti/client';

type Cursors = { after: string | null; until: string | null };
type Page<Row> = { rows: Row[]; next: string | null };
type List<Row> = { rows: Row[]; loadMore: (() => void) | null };

const LOADING = { data: undefined, error: undefined, isLoading: true } as const;

/** Joins the stores of consecutive pages into one store. */
export function pagedList<Row>(storeOf: (cursors: Cursors) => LiveStore<Page<Row>>): LiveStore<List<Row>> {
  const listeners = new Set<() => void>();
  let snapshot: LiveSnapshot<List<Row>> = LOADING;
  let stores: LiveStore<Page<Row>>[] = [];
  let subscriptions: (() => void)[] = [];

  /** Shows one page up to each of these cursors, and one more after the last. */
  function show(ends: string[]): void {
    // After an error, such as a change of the user, the old rows must not stay.
    const isOutdated = stores.some((store) => store.getSnapshot().error);
    for (const unsubscribe of subscriptions) unsubscribe();
    stores = [null, ...ends].map((after, i) => storeOf({ after, until: ends[i] ?? null }));
    subscriptions = stores.map((store) => store.subscribe(() => show(ends)));
    const pages = stores.map((store) => store.getSnapshot());
    const failed = pages.find((page) => page.error !== undefined);
    const hasOverflow = ends.some((end, i) => pages[i]?.data && pages[i].data.next !== end);
    const hasOldCursor = ends.length > 0 && Object(failed?.error.cause).reason === 'invalid-input';
    if (hasOverflow || hasOldCursor) show([]);
    else if (failed) publish(failed);
    else if (pages.every((page) => page.data !== undefined)) {
      const next = pages.at(-1)?.data.next;
      const loadMore = next ? () => stores.length === pages.length && show([...ends, next]) : null;
      const rows = pages.flatMap((page) => page.data.rows);
      publish({ data: { rows, loadMore }, error: undefined, isLoading: false });
    } else if (isOutdated) publish(LOADING);
    // Otherwise the previous list stays until every page has loaded.
  }

  function publish(next: typeof snapshot): void {
    snapshot = next;
    for (const listener of listeners) listener();
  }

  return {
    getSnapshot: () => snapshot,
    subscribe(listener) {
      if (listeners.add(listener).size === 1) show([]);
      return () => {
        if (!listeners.delete(listener) || listeners.size > 0) return;
        for (const unsubscribe of subscriptions) unsubscribe();
        [stores, subscriptions, snapshot] = [[], [], LOADING];
      };
    },
  };
}
