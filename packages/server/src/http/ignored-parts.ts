import type { Logger } from '@smalti/core';
import type { MiddlewareHandler } from 'hono';
import type { HttpEnv } from '../http-requests/raw-path.ts';

const SESSION_ADVICE =
  'so a resent write is applied again: open a client session with POST /sessions, and send the headers smalti-session and smalti-number';

/** The query parameters that the calls of a service read, by the start of their path. */
const CALL_PARAMETERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['/commands/', []],
  ['/queries/', ['consistency', 'maxAge']],
  ['/admin/commands/', ['timeout']],
  ['/admin/queries/', ['consistency', 'maxAge', 'timeout']],
]);
const CALL_OR_KEY_PATH = /^\/(?:kv|(?:admin\/)?(?:commands|queries))\//;

/**
 * Logs one warning for each part of a request that callers expect to work, but that has no effect. A refusal
 * would break released programs. The warnings quote nothing from the request, which may be confidential.
 */
export function warnOfIgnoredParts(logger: Logger): MiddlewareHandler<HttpEnv> {
  const logged = new Set<string>();
  const warnOnce = (text: string): void => {
    if (!logged.has(text)) logger.warn(text);
    logged.add(text);
  };
  return ({ req }, next) => {
    const start =
      req.method === 'GET' || req.method === 'HEAD' ? undefined : CALL_OR_KEY_PATH.exec(req.path)?.[0];
    if (start === undefined) return next();
    const known = CALL_PARAMETERS.get(start);
    if (known !== undefined && Object.keys(req.query()).some((name) => !known.includes(name)))
      warnOnce(
        'the query string of an HTTP call was ignored: send the input of a command or a query as JSON in the body',
      );
    if (start.endsWith('/queries/') || req.header('smalti-session') !== undefined) return next();
    if (req.header('idempotency-key') !== undefined)
      warnOnce(`the HTTP header Idempotency-Key is ignored, ${SESSION_ADVICE}`);
    if (req.header('smalti-number') !== undefined)
      warnOnce(`the HTTP header smalti-number is ignored without a session, ${SESSION_ADVICE}`);
    return next();
  };
}
