import { type ErrorCode, type Outcome, SmaltiError } from '@smalti/core';
import { Overloaded } from '@smalti/raft';
import type { Context } from 'hono';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import { HTTP_ROUTES } from './route-catalogue.ts';

/** Codes of the HTTP interface besides those of the group. Stable. `HTTP_ERROR_CATALOGUE` says what each means. */
export type HttpErrorCode =
  | 'KEY_NOT_FOUND'
  | 'WRONG_TYPE'
  | 'PRECONDITION_FAILED'
  | 'BAD_KEY'
  | 'BAD_REQUEST'
  | 'BODY_TOO_LARGE'
  | 'NOT_FOUND'
  | 'METHOD_NOT_ALLOWED'
  | 'NOT_READY'
  | 'UNAUTHORIZED'
  | 'FOREIGN_PAGE'
  | 'TLS_REQUIRED'
  | 'PROTECTED_MODE'
  | 'ADMIN_DISABLED'
  | 'NO_CHECKPOINT'
  | 'OUT_OF_MEMORY'
  | 'INTERNAL';

/** A request that is answered with an error. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly status: ContentfulStatusCode;
  readonly code: HttpErrorCode | ErrorCode;
  readonly outcome: Outcome;
  /** Why a change of the members, or a skip, was refused, in a word for programs; else null. */
  readonly reason: string | null;
  /** Milliseconds after which it is worth trying again, or null if that is not known. */
  readonly retryAfterMs: number | null;

  constructor(
    status: ContentfulStatusCode,
    code: HttpErrorCode | ErrorCode,
    message: string,
    outcome: Outcome = 'none',
    retryAfterMs: number | null = null,
    reason: string | null = null,
  ) {
    super(message);
    this.status = status;
    this.code = code;
    this.outcome = outcome;
    this.reason = reason;
    this.retryAfterMs = retryAfterMs;
  }
}

const STATUS: ReadonlyMap<ErrorCode, ContentfulStatusCode> = new Map([
  ['COMMAND_TOO_LARGE', 413],
  ['BAD_OPTION', 400],
  ['ENCODING', 400],
  ['SESSION_UNKNOWN', 404],
  ['OUT_OF_ORDER', 409],
  ['REPLY_GONE', 410],
  ['INDEX_PASSED', 410],
  ['TIMEOUT', 504],
  ['OUT_OF_MEMORY', 507],
  ['MACHINE_FAILED', 500],
  ['MEMBERSHIP_REFUSED', 409],
  ['SKIP_REFUSED', 409],
  ['COMMAND_SKIPPED', 409],
]);

/** What programs can ask for. */
const PATHS = [...new Set(HTTP_ROUTES.map(({ path }) => path))].filter((path) => path !== '/').join(', ');

/** The answer to a path that means nothing. */
export function noSuchPath(): HttpError {
  return new HttpError(404, 'NOT_FOUND', `there are ${PATHS}, and at / a page for browsers`);
}

/** The answer to a program that asks for the page. */
export function pageForBrowsers(): HttpError {
  const text = `the page here is for browsers, which accept text/html; for programs there are ${PATHS}`;
  return new HttpError(404, 'NOT_FOUND', text);
}

/** The answer to a request whose sender went away before it was whole. */
export function gone(): HttpError {
  return new HttpError(400, 'BAD_REQUEST', 'the request was given up by its sender');
}

/** What any error of a request means to its client. */
export function toHttpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof SmaltiError) {
    const { code, message, outcome, details } = error;
    const retryAfterMs = error instanceof Overloaded ? error.retryAfterMs : null;
    const reason = typeof details.reason === 'string' ? details.reason : null;
    return new HttpError(STATUS.get(code) ?? 503, code, message, outcome, retryAfterMs, reason);
  }
  return new HttpError(500, 'INTERNAL', 'this server has a bug; its log tells more');
}

/** `{code, message, outcome?, retryAfterMs?, reason?}`. */
export function errorBody({
  code,
  message,
  outcome,
  retryAfterMs,
  reason,
}: HttpError): Record<string, unknown> {
  return {
    code,
    message,
    ...(outcome === 'none' ? {} : { outcome }),
    ...(retryAfterMs === null ? {} : { retryAfterMs }),
    ...(reason === null ? {} : { reason }),
  };
}

export function sendError(context: Context, error: HttpError): Response {
  // Whole seconds, of which there is at least one: the body tells more exactly.
  if (error.retryAfterMs !== null)
    context.header('retry-after', String(Math.ceil(error.retryAfterMs / 1_000)));
  return context.json(errorBody(error), error.status);
}
