/**
 * Loads and polls the open page. Only one load is in flight, and a page's content is concealed until it has
 * been loaded for the current address and lock. So no view has to recognize an outdated answer.
 */
import { byId, rescueFocus, setText } from './dom.ts';
import { onLockChange } from './lock.ts';
import { RequestError } from './requests.ts';

const POLL_INTERVAL_MS = 1_000;
/** The number of consecutive failed polls after which the page shows a notice. */
const MAX_FAILED_POLLS = 2;
/** With these statuses, the node refuses the address, for example its filter. */
const REFUSAL_STATUSES = [400, 404, 409];

/** A page of the dashboard, opened for one address. */
export interface Page {
  /** The page is the element `#NAME-view`. */
  readonly name: string;
  /** True if the page is not polled once it has been loaded. */
  readonly isStatic?: boolean;
  /** Loads and shows the page's data. The signal aborts when the next load begins. */
  load(signal: AbortSignal): Promise<void>;
}

let page: Page | null = null;
let visit = new AbortController();
let reads = new AbortController();
let loading = Promise.resolve();
let pollTimer = 0;
let failures = 0;

// Some data, such as rows, is shown only with the admin token.
onLockChange(() => page !== null && loadAfresh(page));
document.addEventListener('visibilitychange', poll);

export function showPage(next: Page): void {
  const hadFocus = document.activeElement !== document.body;
  visit.abort();
  visit = new AbortController();
  page = next;
  for (const main of document.querySelectorAll('main')) main.hidden = main !== elementOf(next);
  loadAfresh(next);
  if (hadFocus) rescueFocus([...elementOf(next).querySelectorAll('h1')]);
}

/** Returns a signal that aborts when another address is opened. */
export function visitSignal(): AbortSignal {
  return visit.signal;
}

/** Loads the open page now. It never rejects, because the page shows a failure. */
export function reload(): Promise<void> {
  clearTimeout(pollTimer);
  reads.abort();
  reads = new AbortController();
  if (page !== null) loading = load(page, reads.signal);
  return untilLoaded();
}

/** Waits until the newest load has ended. */
export async function untilLoaded(): Promise<void> {
  for (let awaited: Promise<void> | null = null; awaited !== loading; await awaited) awaited = loading;
}

/** Shows the node's remarks on the data in `place`, which must contain an element `.notices`. */
export function showNotices(place: HTMLElement, notices: readonly string[]): void {
  const line = place.querySelector('.notices');
  if (line !== null) setText(line, notices.join(' '));
}

function loadAfresh(opened: Page): void {
  elementOf(opened).classList.add('concealed');
  showNotices(elementOf(opened), []);
  showFailure('');
  void reload();
}

async function load(loaded: Page, signal: AbortSignal): Promise<void> {
  const [main, startedAt] = [elementOf(loaded), performance.now()];
  try {
    await loaded.load(signal);
    signal.throwIfAborted();
    failures = 0;
    main.classList.remove('concealed');
    showFailure('');
  } catch (error) {
    if (signal.aborted) return;
    failures++;
    explainFailure(main, error as Error);
  }
  pollTimer = window.setTimeout(poll, startedAt + POLL_INTERVAL_MS - performance.now());
}

function poll(): void {
  if (!document.hidden && (!page?.isStatic || failures > 0)) void reload();
}

function explainFailure(main: HTMLElement, error: Error): void {
  if (
    error instanceof RequestError &&
    REFUSAL_STATUSES.includes(error.status) &&
    main.id !== 'cluster-view'
  ) {
    // The earlier data would look like the answer to the refused request.
    main.classList.add('concealed');
    showNotices(main, [error.message]);
    showFailure('');
  } else if (main.classList.contains('concealed')) showFailure(`${error.message} The page is not loaded.`);
  else if (failures >= MAX_FAILED_POLLS) showFailure(`${error.message} The data shown may be out of date.`);
}

function showFailure(text: string): void {
  byId('notice').hidden = text === '';
  setText(byId('notice-text'), text);
}

function elementOf({ name }: Page): HTMLElement {
  return byId(`${name}-view`);
}
