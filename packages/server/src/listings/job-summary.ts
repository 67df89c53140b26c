import { hasTooManyJsonValues } from '@smalti/core-internal';
import { createdAt, formatJobId, type JobView } from '@smalti/keyspace/internal/wire';
import { storedText } from '@smalti/node/internal';
import type { Excerpt, JobSummary } from '@smalti/node/internal/view';
import { nameFields } from './queue-summary.ts';

const MAX_REASON_BYTES = 4_096;
const MAX_STACK_LENGTH = 16_384;
const MAX_ERRORS_SHOWN = 8;

/**
 * Describes a job.
 * @param maxBytes bounds each of its data, progress and result.
 * @param leadMs how far group time is ahead of calendar time.
 */
export function jobSummary(
  view: JobView,
  payload: string | null,
  maxBytes: number,
  leadMs: number,
): JobSummary {
  const { id, state, attempt, lostLeases, priority, key, progress, result, reason, error, batch, after } =
    view;
  const at = view.at === undefined ? null : view.at - leadMs;
  return {
    id: formatJobId(id),
    state,
    attempts: attempt,
    lostLeases,
    priority,
    key: key === '' ? null : storedText(key),
    createdAt: createdAt(id) - leadMs,
    dueAt: state === 'delayed' && after === undefined ? at : null,
    endedAt: state === 'delayed' ? null : at,
    data: payload === null ? null : toExcerpt(payload, maxBytes),
    progress: progress ? toExcerpt(progress, maxBytes) : null,
    result: result ? toExcerpt(result, maxBytes) : null,
    reason: reason ? storedText(reason.slice(0, MAX_REASON_BYTES)) : null,
    stack: error ? joinStacks(parseObject(error)) : null,
    errors: (view.errors ?? []).map((each) => ({
      attempt: each.attempt,
      at: each.time - leadMs,
      reason: storedText(each.reason),
    })),
    cancelling: view.isCancelling === true,
    batch: batch ? { ...batch, ...nameFields(batch.name) } : null,
    after: after ? { ...after, ...nameFields(after.name) } : null,
    startBy: view.startBy === undefined ? null : view.startBy - leadMs,
  };
}

/** Parses a JSON object that a client has stored. Anything else, or a huge one, yields an empty object. */
export function parseObject(stored: string): Readonly<Record<string, unknown>> {
  if (hasTooManyJsonValues(Buffer.from(stored, 'latin1'))) return {};
  try {
    return Object(JSON.parse(storedText(stored)));
  } catch {
    return {};
  }
}

export function stringOr(value: unknown, otherwise = ''): string {
  return typeof value === 'string' ? value : otherwise;
}

export function toExcerpt(stored: string, maxBytes: number): Excerpt {
  const start = Buffer.from(stored.slice(0, maxBytes), 'latin1');
  const size = { bytes: stored.length, truncated: stored.length > maxBytes };
  try {
    // With `stream`, the decoder drops a character that the truncation has split.
    const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
    return { text: decoder.decode(start, { stream: size.truncated }), encoding: 'utf8', ...size };
  } catch {
    return { text: start.toString('base64'), encoding: 'base64', ...size };
  }
}

/**
 * Joins the stacks of a `JobError` and of its nested errors. Any client can store an error, so its shape is
 * not trusted.
 */
function joinStacks(error: unknown): string | null {
  const pending = [error];
  const texts: string[] = [];
  for (let at = 0; at < Math.min(pending.length, MAX_ERRORS_SHOWN); at++) {
    const { name, message, stack, code, cause, errors }: Readonly<Record<string, unknown>> = Object(
      pending[at],
    );
    const text = stringOr(stack, [stringOr(name), stringOr(message)].filter(Boolean).join(': '));
    const hasCode = typeof code === 'string' || typeof code === 'number';
    if (text !== '') texts.push(hasCode ? `${text}\n    code: ${code}` : text);
    if (cause !== undefined) pending.push(cause);
    if (Array.isArray(errors)) pending.push(...errors.slice(0, MAX_ERRORS_SHOWN));
  }
  return texts.join('\nCaused by: ').slice(0, MAX_STACK_LENGTH) || null;
}
