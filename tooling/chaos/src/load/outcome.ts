import type { HttpAnswer, Reply } from '@smalti/integration-tests/processes';
import type { KvOutput } from '@smalti/simulator';

/** What a client knows about an operation's outcome. */
export type Outcome =
  | { readonly kind: 'ok'; readonly output: KvOutput }
  /** The operation did not take effect and never will. */
  | { readonly kind: 'refused'; readonly why: string }
  /** The operation may have taken effect, or may do so later. */
  | { readonly kind: 'open'; readonly why: string }
  /** A response that no server should give. */
  | { readonly kind: 'wrong'; readonly why: string };

/** Classifies an HTTP response. */
export function httpOutcome(method: 'GET' | 'PUT' | 'DELETE', { status, body }: HttpAnswer): Outcome {
  if (method === 'GET' && status === 200) return { kind: 'ok', output: body };
  if (method === 'PUT' && status === 204) return { kind: 'ok', output: null };
  if (method === 'DELETE' && status === 204) return { kind: 'ok', output: true };
  const { code, outcome } = parseErrorBody(body);
  if (status === 404 && code === 'KEY_NOT_FOUND' && method !== 'PUT') {
    return { kind: 'ok', output: method === 'GET' ? null : false };
  }
  const why = `${status} ${code}`;
  if (status !== 503 && status !== 504) return { kind: 'wrong', why: `${why}: ${body.slice(0, 200)}` };
  if (outcome === 'not-applied') return { kind: 'refused', why };
  return { kind: 'open', why };
}

function parseErrorBody(body: string): { readonly code?: string; readonly outcome?: string } {
  try {
    return JSON.parse(body) as { code?: string; outcome?: string };
  } catch {
    return {};
  }
}

/**
 * Classifies an error that ended a request before the response arrived. Only a failure to connect proves that
 * the request had no effect.
 */
export function connectionErrorOutcome(error: unknown): Outcome {
  const { code } = error as NodeJS.ErrnoException;
  const why = code ?? String(error);
  return code === 'ECONNREFUSED' ? { kind: 'refused', why } : { kind: 'open', why };
}

/**
 * Classifies a Redis reply. Error codes are classified as in `classifyError`, which the integration tests'
 * clients use.
 */
export function replyOutcome(
  reply: Reply,
  toOutput: (reply: Reply) => KvOutput,
  classify: (message: string) => { readonly outcome: string },
): Outcome {
  if (!(reply instanceof Error)) return { kind: 'ok', output: toOutput(reply) };
  const { message } = reply;
  try {
    return { kind: classify(message).outcome === 'refused' ? 'refused' : 'open', why: message };
  } catch {
    return { kind: 'wrong', why: message };
  }
}
