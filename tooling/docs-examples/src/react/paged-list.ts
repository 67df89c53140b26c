import type { LiveSnapshot, LiveStore } from 'smalti/client';

type Cursors = { after: string | null; until: string | null };
type Page<Row> = { rows: Row[]; next: string | null };
type List<Row> = { rows: Row[]; loadMore: (() => void) | null };

/** Joins the stores of consecutive pages into one store. */
export function pagedList<Row>(storeOf: (cursors: Cursors) => LiveStore<Page<Row>>): LiveStore<List<Row>> {
  const listeners = new Set<() => void>();
  const subscriptions: (() => void)[] = [];
  let snapshot: LiveSnapshot<List<Row>> = { data: undefined, error: undefined, isLoading: true };
  let fixedEnds: (string | null)[] = [];

  function update(): void {
    for (const unsubscribe of subscriptions.splice(0)) unsubscribe();
    if (listeners.size === 0) return;
    const pages: Page<Row>[] = [];
    for (const until of [...fixedEnds, null]) {
      const store = storeOf({ after: pages.at(-1)?.next ?? null, until });
      subscriptions.push(store.subscribe(update));
      const page = store.getSnapshot();
      // The previous list stays until every page has loaded.
      if (page.isLoading) return;
      if (page.error) return void publish(page);
      pages.push(page.data);
    }
    function loadMore(): void {
      fixedEnds = pages.map(({ next }) => next);
      update();
    }
    const data = { rows: pages.flatMap(({ rows }) => rows), loadMore: pages.at(-1)?.next ? loadMore : null };
    publish({ data, error: undefined, isLoading: false });
  }

  function publish(next: typeof snapshot): void {
    snapshot = next;
    for (const listener of listeners) listener();
  }

  return {
    getSnapshot: () => snapshot,
    subscribe(listener) {
      listeners.add(listener);
      update();
      return () => {
        listeners.delete(listener);
        update();
      };
    },
  };
}
