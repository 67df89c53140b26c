/** The dashboard's requests to its node. Paths are relative, so that it also works behind a path prefix. */

const TOKEN_STORAGE_KEY = 'smalti-token';
const TIMEOUT_MS = 3_000;

export interface RequestOptions {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  /**
   * If false, the admin token is not sent, so a stale token does no harm. Use it where the password is
   * enough; the browser sends the password itself.
   */
  readonly token?: boolean;
}

let token = sessionStorage.getItem(TOKEN_STORAGE_KEY);

/** Returns the admin token, or null if none was entered. It is kept until the tab is closed. */
export function knownToken(): string | null {
  return token;
}

export function keepToken(given: string | null): void {
  token = given;
  if (given === null) sessionStorage.removeItem(TOKEN_STORAGE_KEY);
  else sessionStorage.setItem(TOKEN_STORAGE_KEY, given);
}

/**
 * Reads the admin token from the URL that `smalti start` prints, and removes the token from the browser
 * history. The token is in the URL fragment, which is never sent to a server.
 */
export function takeTokenFromAddress(): void {
  const found = /^#token=([^&]+)$/.exec(location.hash)?.[1];
  if (found === undefined) return;
  keepToken(decodeURIComponent(found));
  history.replaceState(null, '', location.pathname + location.search);
}

/**
 * Sends a request and parses the JSON response.
 * @throws Error with the node's message, or if the node does not respond.
 */
export async function fetchJson<Answer>(path: string, asked: RequestOptions = {}): Promise<Answer> {
  const { method = 'GET', body, headers = {}, timeoutMs = TIMEOUT_MS, token: withToken = true } = asked;
  const response = await fetch(path, {
    method,
    ...(body === undefined ? {} : { body }),
    headers: token === null || !withToken ? headers : { ...headers, authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(timeoutMs),
  }).catch((error: unknown) => {
    const late = error instanceof DOMException && error.name === 'TimeoutError';
    throw new Error(late ? 'The request to the node timed out.' : 'The node cannot be reached.');
  });
  const text = await response.text();
  if (response.status === 412)
    throw new Error('The value has changed since it was loaded. Open the key again.');
  if (!response.ok) throw parseError(text) ?? new Error(`The node responded with status ${response.status}.`);
  return (text === '' ? null : JSON.parse(text)) as Answer;
}

/** The error has the response's body as its `cause`. */
function parseError(text: string): Error | null {
  try {
    const cause = JSON.parse(text) as { readonly message?: unknown };
    const { message } = cause;
    return typeof message === 'string'
      ? new Error(`${message.charAt(0).toUpperCase()}${message.slice(1)}.`, { cause })
      : null;
  } catch {
    return null;
  }
}
