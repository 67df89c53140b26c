import { type ErrorCode, type Outcome, SmaltiError } from '@smalti/core';
import { Overloaded } from '@smalti/raft';
import type { Context } from 'hono';
import type { ContentfulStatusCode } from 'hono/utils/http-status';

/** The stable error codes that the HTTP API adds to the group's. `HTTP_ERROR_CATALOGUE` describes them. */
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

/** An error that is sent to the client as an HTTP response. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly status: ContentfulStatusCode;
  readonly code: HttpErrorCode | ErrorCode;
  readonly outcome: Outcome;
  /** The machine-readable reason why a request was refused, or null. */
  readonly reason: string | null;
  /** The suggested delay before a retry, in milliseconds, or null if it is unknown. */
  readonly retryAfterMs: number | null;
  /** The details of a service's rejection, which become members of the body. */
  readonly details: Readonly<Record<string, unknown>>;

  constructor(
    status: ContentfulStatusCode,
    code: HttpErrorCode | ErrorCode,
    message: string,
    outcome: Outcome = 'none',
    retryAfterMs: number | null = null,
    reason: string | null = null,
    details: HttpError['details'] = {},
  ) {
    super(message);
    this.status = status;
    this.code = code;
    this.outcome = outcome;
    this.reason = reason;
    this.details = details;
    this.retryAfterMs = retryAfterMs;
  }
}

/** The HTTP status of each of the group's error codes for which it is not 503. */
export const STATUS: ReadonlyMap<ErrorCode, ContentfulStatusCode> = new Map([
  ['COMMAND_TOO_LARGE', 413],
  ['BAD_OPTION', 400],
  ['ENCODING', 400],
  ['DENIED', 403],
  ['SESSION_UNKNOWN', 404],
  ['OUT_OF_ORDER', 409],
  ['REPLY_GONE', 410],
  ['INDEX_PASSED', 410],
  ['TIMEOUT', 504],
  ['OUT_OF_MEMORY', 507],
  ['MACHINE_FAILED', 500],
  ['MEMBERSHIP_REFUSED', 409],
  ['ALREADY_BORN', 409],
  ['SKIP_REFUSED', 409],
  ['COMMAND_SKIPPED', 409],
]);

export function badRequest(message: string): HttpError {
  return new HttpError(400, 'BAD_REQUEST', message, 'not-applied');
}

/** Returns the error for a request that needs the Raft group while it is not open. */
export function notReady(outcome: Outcome = 'none'): HttpError {
  return new HttpError(503, 'NOT_READY', 'this node is starting or shutting down', outcome);
}

/** Returns the error for a request that its client aborted before it was complete. */
export function clientAborted(): HttpError {
  return new HttpError(400, 'BAD_REQUEST', 'the client aborted the request');
}

/** Converts any error of a request to the error that its client gets. */
export function toHttpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof SmaltiError) {
    const { code, message, outcome, details } = error;
    const retryAfterMs = error instanceof Overloaded ? error.retryAfterMs : null;
    const reason = typeof details.reason === 'string' ? details.reason : null;
    return new HttpError(STATUS.get(code) ?? 503, code, message, outcome, retryAfterMs, reason);
  }
  return new HttpError(500, 'INTERNAL', "internal server error; see the node's log");
}

/** `{code, message, outcome?, retryAfterMs?, reason?}`, and the details of a rejection. */
export function errorBody({
  code,
  message,
  outcome,
  retryAfterMs,
  reason,
  details,
}: HttpError): Record<string, unknown> {
  return {
    code,
    message,
    ...(outcome === 'none' ? {} : { outcome }),
    ...(retryAfterMs === null ? {} : { retryAfterMs }),
    ...(reason === null ? {} : { reason }),
    ...details,
  };
}

export function sendError(context: Context, error: HttpError): Response {
  // The header is rounded up to whole seconds; the body has the exact delay.
  if (error.retryAfterMs !== null)
    context.header('retry-after', String(Math.ceil(error.retryAfterMs / 1_000)));
  return context.json(errorBody(error), error.status);
}

/**
 * Rejects HEAD on a route that streams. Hono would otherwise run the GET handler and discard the body, which
 * starts a stream that is never read.
 *
 * @throws HttpError 405.
 */
export function refuseHead(context: Context): void {
  if (context.req.method === 'HEAD') throw onlyGetError(context, 'GET');
}

/** Returns the error for any other method on a path that supports only GET, and sets the `allow` header. */
export function onlyGetError(context: Context, allow = 'GET, HEAD'): HttpError {
  context.header('allow', allow);
  return new HttpError(405, 'METHOD_NOT_ALLOWED', `${context.req.path} supports only GET`);
}
