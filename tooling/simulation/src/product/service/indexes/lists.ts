import type { RejectCommand, SmaltiError } from '@smalti/core';
import type { LiveList, LiveStore } from 'smalti/client';
import type { App } from '../../app.ts';
import type { Cluster } from '../../cluster.ts';
import { MAX_RECOVERY_MS } from '../../world.ts';
import type { ListInput } from './cards.ts';
import { describe, type IndexedReplicas } from './indexed-replicas.ts';
import { findIndex } from './logged-indexes.ts';
import { Answer, type Read, type Row, selectRows } from './scan.ts';

interface OpenList {
  readonly read: Read;
  readonly store: LiveStore<LiveList<Row>>;
  readonly close: () => void;
  /** The list has shown at least this item of the log's history. */
  revision: number;
}

/** Gives each client a live list of the cards, and compares each of its snapshots with a scan. */
export class Lists {
  readonly #cluster: Cluster;
  readonly #indexes: IndexedReplicas;
  readonly #lists = new Map<App, OpenList>();

  constructor(cluster: Cluster, indexes: IndexedReplicas) {
    this.#cluster = cluster;
    this.#indexes = indexes;
  }

  /** Loads more rows, and sometimes opens another list, until the process closes or the checks begin. */
  async run(app: App): Promise<void> {
    if (app.isMember) return;
    app.signal.addEventListener('abort', () => this.#lists.get(app)?.close());
    await app.loop(1_500, async () => {
      const list = this.#lists.get(app);
      if (list === undefined || app.random.chance(0.03)) this.#open(app);
      else list.store.getSnapshot().data?.loadMore?.();
    });
  }

  /** Waits until each list has loaded all rows of the final state, unless no leader has built its index. */
  waitForFinalRows(): Promise<void> {
    return this.#cluster.world.eventually('lists-agree', MAX_RECOVERY_MS, () => {
      const { catalog, rows } = this.#indexes.log.current;
      for (const [app, { read, store }] of this.#lists) {
        if (!app.isOpen || findIndex(catalog, read.fields) === undefined) continue;
        const { data, error } = store.getSnapshot();
        data?.loadMore?.();
        if (data?.loadMore !== null || !matches(data, read, rows))
          return `${describe('live query', read)} of ${app.id} ends with ${data ? Answer.ofRows(data.rows) : error}`;
      }
      return null;
    });
  }

  #open(app: App): void {
    this.#lists.get(app)?.close();
    const { lists } = app.smalti as unknown as { lists: { listCards(input: ListInput): OpenList['store'] } };
    const read = this.#indexes.draws.list();
    const store = lists.listCards({ read });
    const list: OpenList = { read, store, revision: 0, close: store.subscribe(() => this.#check(app, list)) };
    this.#lists.set(app, list);
  }

  #check(app: App, list: OpenList): void {
    const [{ world }, { read }, { history }] = [this.#cluster, list, this.#indexes.log];
    const { data, error } = list.store.getSnapshot();
    if (error !== undefined && app.isOpen && !isListError(error)) void app.attempt(Promise.reject(error));
    if (data === undefined) return;
    while (list.revision < history.length && !matches(data, read, history[list.revision] as Row[]))
      list.revision++;
    if (list.revision === history.length)
      world.fail(
        'lists-agree',
        `${describe('live query', read)} of ${app.id} shows ${Answer.ofRows(data.rows)}, which no state since its last snapshot begins with`,
      );
    else if (read.filter !== undefined && data.rows.length > 2 * (read.limit as number))
      world.count('index list of three filtered pages');
  }
}

/** A list may show these errors besides those of an outage. A burst of writes can exhaust its reloads. */
function isListError({ code, message, cause }: SmaltiError): boolean {
  if (code === 'BAD_OPTION') return message.includes('does not end its page at until');
  return code === 'REJECTED' && (cause as RejectCommand | undefined)?.reason === 'index-not-ready';
}

/** A list that can load more rows must equal the start of a scan, and any other list all of it. */
function matches({ rows, loadMore }: LiveList<Row>, read: Read, state: readonly Row[]): boolean {
  const scan = selectRows(state, read);
  return Answer.ofRows(rows) === Answer.ofRows(loadMore === null ? scan : scan.slice(0, rows.length));
}
