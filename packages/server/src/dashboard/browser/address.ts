/**
 * The URL's fragment holds the page, its filter and its position, as `#SEGMENT/SEGMENT?CURSOR&CURSOR`. So a
 * reload, a link and the browser's history show the same list.
 */
import { percentEncode, toLatin1 } from './bytes.ts';

/** All parts of an address are percent-encoded. */
export interface Address {
  readonly segments: readonly string[];
  /** The cursors that lead from the first page of a listing to the current one. */
  readonly cursors: readonly string[];
}

export function currentAddress(): Address {
  const [path = '', query] = location.hash.slice(1).split('?');
  return { segments: path.split('/'), cursors: query?.split('&') ?? [] };
}

/**
 * Opens an address before it returns. The current address is opened again, without an entry in the history.
 */
export function goTo(segments: readonly string[], cursors: readonly string[] = []): void {
  const hash = `#${segments.join('/')}${cursors.length === 0 ? '' : `?${cursors.join('&')}`}`;
  if (hash !== location.hash) history.pushState(null, '', hash);
  dispatchEvent(new Event('hashchange'));
}

/** Changes the address of the open page, without opening the page again. */
export function rewriteAddress(segments: readonly string[]): void {
  history.replaceState(null, '', `#${segments.join('/')}`);
}

export function encode(text: string): string {
  return percentEncode(toLatin1(text));
}

export function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    // A typed address can have a bare percent sign.
    return segment;
  }
}
