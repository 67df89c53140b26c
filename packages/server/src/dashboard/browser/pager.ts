import type { Listing } from '@smalti/node/internal/view';
import { currentAddress, goTo } from './address.ts';
import { button, byId, make, setText } from './dom.ts';
import { showNotices, untilLoaded } from './page-loader.ts';
import { fetchJson } from './requests.ts';

/**
 * The node adds this notice for a queue that stores nothing, because a typed name may be wrong. In the
 * dashboard, it is the normal state after a drain.
 */
const EMPTY_QUEUE_NOTICE = /^queue .* not found: /s;

/** Loads the page of a listing that the address selects, and has the buttons for the adjacent pages. */
export class Pager<Page extends Listing> {
  readonly #view: HTMLElement;
  readonly #previousButton = button('Previous', () => this.#turn('previous'));
  readonly #nextButton = button('Next', () => this.#turn('next'));
  readonly #pageLabel = make('span', { class: 'quiet', role: 'status' });
  readonly #element = make(
    'p',
    { class: 'actions pager', hidden: '' },
    this.#previousButton,
    this.#pageLabel,
    this.#nextButton,
  );
  /** The cursor after the last loaded page, and the fragment of that page's URL. */
  #next: { readonly cursor: string | null; readonly hash: string } | null = null;
  #turns = Promise.resolve();

  /**
   * @param viewId the id of an element in `index.html`. The element must have a `.notices` child, and
   * receives the buttons.
   */
  constructor(viewId: string) {
    this.#view = byId(viewId);
    this.#view.append(this.#element);
  }

  /** True if the loaded listing has more than one page. */
  get isPaged(): boolean {
    return !this.#element.hidden;
  }

  /** @param path ends with `?` or `&`. */
  async load(path: string, signal: AbortSignal): Promise<Page> {
    const { cursors } = currentAddress();
    const after = cursors.at(-1);
    // Unlike `disabled`, this keeps the keyboard's focus on the button.
    this.#previousButton.ariaDisabled = String(after === undefined);
    setText(this.#pageLabel, `Page ${cursors.length + 1}`);
    if (after !== undefined) this.#element.hidden = false;
    const page = await fetchJson<Page>(after === undefined ? path : `${path}after=${after}`, { signal });
    this.#next = { cursor: page.next, hash: location.hash };
    this.#nextButton.ariaDisabled = String(page.next === null);
    this.#element.hidden = after === undefined && page.next === null;
    showNotices(
      this.#view,
      page.notices.filter((notice) => !EMPTY_QUEUE_NOTICE.test(notice)),
    );
    return page;
  }

  /** A turn to the next page waits for the current one, which has the cursor. */
  #turn(direction: 'previous' | 'next'): void {
    const path = currentAddress().segments.join('/');
    this.#turns = this.#turns.then(async () => {
      if (direction === 'next' && this.#next?.hash !== location.hash) await untilLoaded();
      const { segments, cursors } = currentAddress();
      const next = this.#next?.hash === location.hash ? this.#next.cursor : null;
      if (segments.join('/') !== path) return;
      if (direction === 'next' && next !== null) goTo(segments, [...cursors, next]);
      else if (direction === 'previous' && cursors.length > 0) goTo(segments, cursors.slice(0, -1));
      else return;
      scrollTo(0, 0);
    });
  }
}
