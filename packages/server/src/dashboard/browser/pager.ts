import type { Listing } from '@smalti/node/view';
import { button, byId, make, setText } from './dom.ts';
import { fetchJson } from './requests.ts';

/** Loads the current page of a listing, and provides the buttons for the previous and the next page. */
export class Pager<Page extends Listing> {
  readonly #view: HTMLElement;
  readonly #show: (page: Page) => void;
  readonly #previous = button('Previous', () => this.#goToPage(this.#cursors.slice(0, -1)));
  readonly #next = button('Next', () => this.#goToPage([...this.#cursors, this.#nextCursor ?? '']));
  readonly #number = make('span', { class: 'quiet' });
  readonly #element = make(
    'p',
    { class: 'actions pager', hidden: '' },
    this.#previous,
    this.#number,
    this.#next,
  );
  #path = '';
  /** The cursors that lead to the current page. */
  #cursors: readonly string[] = [];
  #nextCursor: string | null = null;
  #requests = 0;

  /** @param viewId the id of an element in `index.html`. The element must have a `.notices` child, and receives the buttons. */
  constructor(viewId: string, show: (page: Page) => void) {
    this.#view = byId(viewId);
    this.#show = show;
    this.#view.append(this.#element);
  }

  /** True if the listing has more than one page. */
  get isPaged(): boolean {
    return this.#cursors.length > 0 || this.#nextCursor !== null;
  }

  /**
   * Loads and shows the current page. @param path ends with `?` or `&`. If it differs from the previous path, the listing starts at the
   * first page.
   */
  async load(path = this.#path): Promise<void> {
    if (path !== this.#path) this.#cursors = [];
    this.#path = path;
    const after = this.#cursors.at(-1);
    const request = ++this.#requests;
    const page = await fetchJson<Page>(after === undefined ? path : `${path}after=${after}`);
    // A later request supersedes this one.
    if (request !== this.#requests) return;
    this.#nextCursor = page.next;
    this.#previous.disabled = after === undefined;
    this.#next.disabled = page.next === null;
    this.#element.hidden = !this.isPaged;
    setText(this.#number, `Page ${this.#cursors.length + 1}`);
    setText(this.#view.querySelector('.notices') as Element, page.notices.join(' '));
    this.#show(page);
  }

  #goToPage(cursors: readonly string[]): void {
    this.#cursors = cursors;
    // A second click before the page has arrived must not add the same cursor again.
    this.#next.disabled = true;
    void this.load().then(() => scrollTo(0, 0));
  }
}
