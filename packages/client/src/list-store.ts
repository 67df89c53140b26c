/*
 * This file joins the stores of consecutive pages into the store of one live list. Live pages of a fixed size
 * would drift apart, so each page that has a successor is *pinned*: it passes its `next` back as `until`, and
 * then grows or shrinks instead. A pinned page is complete if its `next` equals its `until`.
 */
import { SmaltiError, type Timer } from '@smalti/core';
import { ServiceReason } from '@smalti/core-internal';
import type { Connection } from './connection.ts';
import { BaseStore, reasonOf } from './live-store.ts';
import type { QueryStore } from './query-store.ts';

/** The loaded part of a paged list. Its rows come from one state, and have no gap and no duplicate. */
export interface LiveList<Row> {
  /** The rows of all loaded pages, in order. */
  readonly rows: readonly Row[];
  /**
   * Loads the next page, and passes over up to ten empty ones. It does nothing while `isLoadingMore` is true,
   * and is null at the end of the list.
   */
  readonly loadMore: (() => void) | null;
  /** True from a call of `loadMore` until the next page has arrived. */
  readonly isLoadingMore: boolean;
}

/** A query that serves a {@link LiveList} returns the `next` of its `page` unchanged, with any rows. */
export interface ListPage<Row> {
  /** The query may map or drop the rows of its `page`. */
  readonly rows: readonly Row[];
  /** The cursor of the following page; null on the last page. */
  readonly next: string | null;
}

/** A list adds these fields to the input of its query. It omits a cursor that a page does not have. */
export interface Cursors {
  readonly after?: string;
  readonly until?: string;
}

interface OpenPage extends Cursors {
  readonly store: QueryStore;
  readonly close: () => void;
}

/** A filter can leave a page empty. One load follows at most this many such pages. */
const MAX_EMPTY_PAGES = 10;
/** The list fails if it has reloaded this often in a row, and still has no complete pages. */
const MAX_RELOADS = 3;
/** A burst of writes can exhaust the reloads too, so the list tries again after this time. */
const RETRY_MS = 5_000;

export class ListStore extends BaseStore<LiveList<unknown>> {
  readonly #name: string;
  readonly #storeOf: (cursors: Cursors) => QueryStore;
  /** Each page starts at the `until` of the one before it. Only the last has no `until`. */
  readonly #pages: OpenPage[] = [];
  /** The results from which the last list was joined. */
  #shown: readonly ListPage<unknown>[] = [];
  /** The list adds pages until it has this many rows, before it publishes again. */
  #wantedRows = 0;
  #emptyPagesLeft = 0;
  /** Counts the reloads since the pages were last complete. */
  #reloadCount = 0;
  #retryTimer: Timer | null = null;

  /** @param name the name of the query, for error messages. */
  constructor(connection: Connection, name: string, storeOf: (cursors: Cursors) => QueryStore) {
    super(connection);
    this.#name = name;
    this.#storeOf = storeOf;
  }

  protected start(): void {
    this.#want(1, MAX_EMPTY_PAGES);
    this.#replacePages(0, [{}]);
    this.#update();
  }

  protected stop(): void {
    this.#replacePages(0, []);
    this.#retryTimer?.cancel();
    this.#retryTimer = null;
    this.#shown = [];
    this.#reloadCount = 0;
  }

  readonly #loadMore = (): void => {
    const { data } = this.getSnapshot();
    if (data?.loadMore == null || data.isLoadingMore) return;
    this.publish({
      data: Object.freeze({ ...data, isLoadingMore: true }),
      error: undefined,
      isLoading: false,
    });
    this.#want(data.rows.length + 1, Math.max(this.#emptyPagesLeft, MAX_EMPTY_PAGES));
    const next = resultOf(this.#pages.at(-1))?.next;
    if (next != null) this.#addPage(next);
    this.#update();
  };

  readonly #update = (): void => {
    // New pages may have their results already, if other listeners use the same stores.
    let hasNewPages = this.#retryTimer === null;
    while (hasNewPages) hasNewPages = this.#step();
  };

  /** Publishes the list or an error, or waits, or changes the pages. Returns true in the last case. */
  #step(): boolean {
    const pages = this.#pages;
    for (const page of pages) {
      const error = page.store.getSnapshot().error ?? this.#checkResult(page);
      if (error === undefined) continue;
      const hasCursor = (page.after ?? page.until) !== undefined;
      if (hasCursor && reasonOf(error) === ServiceReason.invalidInput) return this.#reloadFrom(0, error);
      this.publishError(error);
      return false;
    }
    if (/* mark: list-has-stale-page */ pages.some(({ store }) => !store.isCurrent)) return false;
    const results = pages.map(resultOf) as ListPage<unknown>[];
    const overflowAt = pages.findIndex(({ until }, at) => until !== undefined && results[at]?.next !== until);
    if (/* mark: list-has-overflow */ overflowAt !== -1)
      return this.#reloadFrom(overflowAt, this.#misuse('does not end its page at until'));
    const { rows, next } = results.at(-1) as ListPage<unknown>;
    const isShort = next !== null && countRows(results) < this.#wantedRows;
    if (isShort && (rows.length > 0 || this.#emptyPagesLeft-- > 0)) {
      this.#addPage(next);
      return true;
    }
    this.#show(results, next);
    return false;
  }

  #checkResult(page: OpenPage): SmaltiError | undefined {
    if (page.store.getSnapshot().isLoading) return undefined;
    const { rows, next } = resultOf(page) ?? {};
    if (!Array.isArray(rows) || (next !== null && typeof next !== 'string'))
      return this.#misuse('does not return { rows, next }');
    return next === page.after ? this.#misuse('does not start its page at after') : undefined;
  }

  #show(results: readonly ListPage<unknown>[], next: string | null): void {
    const isSame =
      results.length === this.#shown.length && results.every((each, at) => each === this.#shown[at]);
    this.#shown = results;
    this.#reloadCount = 0;
    // Writes may empty the list later. It then passes over empty pages, as a new list would.
    this.#want(1, countRows(results) > 0 ? MAX_EMPTY_PAGES : this.#emptyPagesLeft);
    if (isSame && this.getSnapshot().data?.isLoadingMore === false) return;
    const rows = Object.freeze(results.flatMap((result) => result.rows));
    const data = Object.freeze({
      rows,
      loadMore: next === null ? null : this.#loadMore,
      isLoadingMore: false,
    });
    this.publish({ data, error: undefined, isLoading: false });
  }

  /** Pins the last page at `next`, and opens the page after it. */
  #addPage(next: string): void {
    const at = this.#pages.length - 1;
    this.#replacePages(at, [{ ...this.#startOf(at), until: next }, { after: next }]);
  }

  /**
   * Loads the pages from `at` on again, up to the number of rows that the list has shown. The last list stays
   * meanwhile. Returns false and shows `error` instead if the reloads do not help.
   */
  #reloadFrom(at: number, error: SmaltiError): boolean {
    const shownRows = countRows(this.#shown);
    const droppedPages = Math.max(this.#shown.length, this.#pages.length) - at - 1;
    const furtherPages = shownRows > 0 ? MAX_EMPTY_PAGES : Math.max(0, this.#emptyPagesLeft);
    this.#want(Math.max(this.#wantedRows, shownRows), droppedPages + furtherPages);
    this.#replacePages(at, [this.#startOf(at)]);
    if (this.#reloadCount++ < MAX_RELOADS) return true;
    this.publishError(error);
    this.#retryTimer = this.connection.platform.clock.setTimer(RETRY_MS, () => {
      this.#retryTimer = null;
      this.#reloadCount = 0;
      this.#update();
    });
    return false;
  }

  #want(rows: number, emptyPages: number): void {
    this.#wantedRows = rows;
    this.#emptyPagesLeft = emptyPages;
  }

  #startOf(at: number): Cursors {
    const after = this.#pages[at]?.after;
    return after === undefined ? {} : { after };
  }

  /** Closes the pages from `at` on, and opens these in their place. */
  #replacePages(at: number, replacements: readonly Cursors[]): void {
    for (const { close } of this.#pages.splice(at)) close();
    for (const cursors of replacements) {
      const store = this.#storeOf(cursors);
      this.#pages.push({ ...cursors, store, close: store.follow(this.#update) });
    }
  }

  #misuse(what: string): SmaltiError {
    const text = `the query ${this.#name} ${what}, so it cannot serve a list: let its schema accept after and until, pass both to one call of page, and return that page's next with the rows`;
    return new SmaltiError('BAD_OPTION', text);
  }
}

function resultOf(page: OpenPage | undefined): ListPage<unknown> | undefined {
  return page?.store.getSnapshot().data as ListPage<unknown> | undefined;
}

function countRows(results: readonly ListPage<unknown>[]): number {
  return results.reduce((sum, { rows }) => sum + rows.length, 0);
}
