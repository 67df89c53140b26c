import type { Listing } from '@smalti/node/view';
import { button, byId, make, setText } from './dom.ts';
import { fetchJson } from './requests.ts';

/** Loads the current page of a listing, and provides the buttons for the previous and the next page. */
export class Pager<Page extends Listing> {
  readonly #view: HTMLElement;
  readonly #showPage: (page: Page) => void;
  readonly #previousButton = button('Previous', () => this.#goToPage(this.#cursors.slice(0, -1)));
  readonly #nextButton = button('Next', () => this.#goToPage([...this.#cursors, this.#nextCursor ?? '']));
  readonly #pageLabel = make('span', { class: 'quiet' });
  readonly #element = make(
    'p',
    { class: 'actions pager', hidden: '' },
    this.#previousButton,
    this.#pageLabel,
    this.#nextButton,
  );
  #path = '';
  /** The cursors that lead to the current page. */
  #cursors: readonly string[] = [];
  #nextCursor: string | null = null;
  #lastRequestId = 0;

  /**
   * @param viewId the id of an element in `index.html`. The element must have a `.notices` child, and
   * receives the buttons.
   */
  constructor(viewId: string, show: (page: Page) => void) {
    this.#view = byId(viewId);
    this.#showPage = show;
    this.#view.append(this.#element);
  }

  /** True if the listing has more than one page. */
  get isPaged(): boolean {
    return this.#cursors.length > 0 || this.#nextCursor !== null;
  }

  /**
   * Loads and shows the current page.
   * @param path ends with `?` or `&`. If it differs from the previous path, the listing starts at the first
   * page.
   */
  async load(path = this.#path): Promise<void> {
    if (path !== this.#path) this.#cursors = [];
    this.#path = path;
    const after = this.#cursors.at(-1);
    const request = ++this.#lastRequestId;
    const page = await fetchJson<Page>(after === undefined ? path : `${path}after=${after}`);
    // A later request supersedes this one.
    if (request !== this.#lastRequestId) return;
    this.#nextCursor = page.next;
    this.#previousButton.disabled = after === undefined;
    this.#nextButton.disabled = page.next === null;
    this.#element.hidden = !this.isPaged;
    setText(this.#pageLabel, `Page ${this.#cursors.length + 1}`);
    setText(this.#view.querySelector('.notices') as Element, page.notices.join(' '));
    this.#showPage(page);
  }

  /** Shows why the listing has no page. The next load starts at the first page. */
  showFailure(message: string): void {
    this.#cursors = [];
    this.#element.hidden = true;
    setText(this.#view.querySelector('.notices') as Element, message);
  }

  #goToPage(cursors: readonly string[]): void {
    this.#cursors = cursors;
    // A second click before the page has arrived must not add the same cursor again.
    this.#nextButton.disabled = true;
    void this.load().then(() => scrollTo(0, 0));
  }
}
