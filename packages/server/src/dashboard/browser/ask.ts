/** What the page asks of its node. Paths are relative, so that it also works behind a prefix. */

const KEPT_AS = 'smalti-token';
const TIMEOUT_MS = 3_000;

export interface Asked {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  /** False for what everybody may see who has the password, which the browser sends by itself: an old token spoils nothing then. */
  readonly token?: boolean;
}

let token = sessionStorage.getItem(KEPT_AS);

/** The operator's, if the page was given it. This tab keeps it until it is closed. */
export function knownToken(): string | null {
  return token;
}

export function keepToken(given: string | null): void {
  token = given;
  if (given === null) sessionStorage.removeItem(KEPT_AS);
  else sessionStorage.setItem(KEPT_AS, given);
}

/** `smalti start` gives an address with the token behind `#`, which is never sent, and is not kept in the history. */
export function takeTokenFromAddress(): void {
  const found = /^#token=([^&]+)$/.exec(location.hash)?.[1];
  if (found === undefined) return;
  keepToken(decodeURIComponent(found));
  history.replaceState(null, '', location.pathname + location.search);
}

/** @throws Error with what the node says about it, or that it says nothing. */
export async function ask<Answer>(path: string, asked: Asked = {}): Promise<Answer> {
  const { method = 'GET', body, headers = {}, timeoutMs = TIMEOUT_MS, token: withToken = true } = asked;
  const response = await fetch(path, {
    method,
    ...(body === undefined ? {} : { body }),
    headers: token === null || !withToken ? headers : { ...headers, authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(timeoutMs),
  }).catch((error: unknown) => {
    const late = error instanceof DOMException && error.name === 'TimeoutError';
    throw new Error(late ? 'The node has not answered in time.' : 'The node cannot be reached.');
  });
  const text = await response.text();
  if (response.status === 412)
    throw new Error('The value has changed since it was shown. Open the key again.');
  if (!response.ok) throw new Error(messageIn(text) ?? `The node answers with status ${response.status}.`);
  return (text === '' ? null : JSON.parse(text)) as Answer;
}

function messageIn(text: string): string | null {
  try {
    const { message } = JSON.parse(text) as { readonly message?: unknown };
    return typeof message === 'string' ? `${message.charAt(0).toUpperCase()}${message.slice(1)}.` : null;
  } catch {
    return null;
  }
}
