/** The dashboard's requests to its node. Paths are relative, so that it also works behind a path prefix. */
import { isLocked, keepToken, knownToken } from './lock.ts';
import { showStatus } from './status-line.ts';

const READ_TIMEOUT_MS = 3_000;
/** A change times out later than in the node, whose error names the cause. */
const CHANGE_TIMEOUT_MS = 12_000;
/** The node stops a change of many jobs or tasks after this long, and the dialog offers to continue. */
const BULK_TIMEOUT_MS = 30_000;
const BULK_TIMEOUT_MARGIN_MS = 5_000;

const TOKEN_PATTERN = /^[!-~]+$/;
const WRONG_TOKEN = 'Wrong token: this is not the admin token of this node.';

export interface RequestOptions {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** The admin token to send; by default, the tab's. The browser sends the password by itself. */
  readonly token?: string | null;
}

export class RequestError extends Error {
  /** The status of the response, or 0 if there was none. */
  readonly status: number;
  /** True if the request may have changed something. */
  readonly isOutcomeUnknown: boolean;

  constructor(message: string, status: number, isOutcomeUnknown = false) {
    super(message);
    this.status = status;
    this.isOutcomeUnknown = isOutcomeUnknown;
  }
}

/**
 * Sends a request and parses the JSON response. Changes are locked if the node refuses the tab's token.
 * @throws RequestError with the node's message, or if the node does not respond.
 * @throws the signal's reason once it has aborted, so that a superseded answer is never shown.
 */
export async function fetchJson<Answer>(path: string, asked: RequestOptions = {}): Promise<Answer> {
  const { token = knownToken(), signal } = asked;
  // A browser cannot send some other characters in a header.
  const { status, text } =
    token === null || TOKEN_PATTERN.test(token)
      ? await send(path, token, asked).finally(() => signal?.throwIfAborted())
      : { status: 401, text: '' };
  if (status < 300) return (text === '' ? null : JSON.parse(text)) as Answer;
  if (status !== 401 || token === null) throw parseError(status, text);
  if (token === knownToken()) {
    keepToken(null);
    showStatus(`${WRONG_TOKEN} Changes are locked.`, 'failed');
  }
  throw new RequestError(WRONG_TOKEN, status);
}

/** Sends a change, with `POST` by default. Its error warns if the change may have been applied. */
export async function sendChange<Answer>(path: string, asked: RequestOptions = {}): Promise<Answer> {
  // The node would accept a change of a key without the token.
  if (isLocked()) throw new Error('Changes are locked: press Unlock changes.');
  try {
    return await fetchJson<Answer>(path, { method: 'POST', timeoutMs: CHANGE_TIMEOUT_MS, ...asked });
  } catch (error) {
    if (error instanceof RequestError && error.isOutcomeUnknown)
      error.message += ' The change may have been applied: check before you repeat it.';
    throw error;
  }
}

/** Sends a request that changes no data, but needs a quorum and can therefore take as long as a change. */
export function askCluster<Answer>(path: string, asked: RequestOptions = {}): Promise<Answer> {
  return fetchJson(path, { timeoutMs: CHANGE_TIMEOUT_MS, ...asked });
}

/**
 * Sends a change of many jobs or tasks.
 * @param path ends with `?` or `&`.
 */
export function sendBulkChange<Answer>(path: string): Promise<Answer> {
  const timeoutMs = BULK_TIMEOUT_MS + BULK_TIMEOUT_MARGIN_MS;
  return sendChange(`${path}timeout=${BULK_TIMEOUT_MS}`, { timeoutMs });
}

async function send(
  path: string,
  token: string | null,
  { method = 'GET', body, headers = {}, timeoutMs = READ_TIMEOUT_MS, signal }: RequestOptions,
): Promise<{ status: number; text: string }> {
  const timeout = AbortSignal.timeout(timeoutMs);
  try {
    const response = await fetch(path, {
      method,
      body: body ?? null,
      headers: token === null ? headers : { ...headers, authorization: `Bearer ${token}` },
      signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
    });
    return { status: response.status, text: await response.text() };
  } catch {
    const text = timeout.aborted ? 'The request to the node timed out.' : 'The node cannot be reached.';
    throw new RequestError(text, 0, true);
  }
}

function parseError(status: number, text: string): RequestError {
  if (status === 412)
    return new RequestError('The value has changed since it was loaded. Open the key again.', status);
  try {
    const { message, outcome } = JSON.parse(text) as { message: string; outcome?: string };
    const sentence = `${message.charAt(0).toUpperCase()}${message.slice(1).replace(/\.?$/, '.')}`;
    return new RequestError(sentence, status, outcome === 'unknown' || (status >= 500 && !outcome));
  } catch {
    // A proxy has answered in place of the node.
    return new RequestError(`The node responded with status ${status}.`, status, status >= 500);
  }
}
