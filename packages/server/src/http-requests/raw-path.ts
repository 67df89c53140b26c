import type { HttpBindings } from '@hono/node-server';
import type { Ticket } from '@smalti/node/internal';
import type { Tenant } from '../shares/tenant.ts';
import type { HttpConnection } from './http-connection.ts';
import { HttpError } from './http-error.ts';

/** The Node.js request and response that handlers receive. */
export interface HttpEnv {
  Bindings: HttpBindings;
  /**
   * `ticket` is set if the request was authenticated by one, and `tenant` if that ticket has a limited share.
   */
  Variables: { connection: HttpConnection; ticket?: Ticket; tenant?: Tenant };
}

/**
 * Returns the path as it was sent. URL parsing resolves `..` and even `%2e%2e`, which here can be part of a
 * key.
 */
export function rawPath(request: Request, options?: { env?: HttpBindings | undefined }): string {
  const url = (options?.env?.incoming.url ?? request.url).replace(/^[a-z]+:\/\/[^/?#]*/i, '');
  const end = url.search(/[?#]/);
  return end < 0 ? url : url.slice(0, end);
}

/**
 * Decodes the segments `.` and `..` in the path of a request target. `@hono/node-server` accepts them only in
 * that form, and both forms name the same key.
 */
export function decodeDotSegments(target: string): string {
  if (!/%2e/i.test(target)) return target;
  return target.replace(/^[^?]*/, (path) =>
    path.replaceAll(/\/(?:\.|%2e){1,2}(?=[/#]|$)/gi, (segment) => segment.replaceAll(/%2e/gi, '.')),
  );
}

/**
 * Decodes a percent-encoded key to its bytes, as a latin1 string.
 *
 * @throws HttpError `BAD_KEY`.
 */
export function decodeKey(encoded: string): string {
  if (!/[%\u0080-\uffff]/.test(encoded)) return encoded;
  if (/%(?![0-9a-fA-F]{2})/.test(encoded)) {
    throw new HttpError(
      400,
      'BAD_KEY',
      'a % in the key must be followed by two hex digits; a percent sign is %25',
    );
  }
  const bytes = Buffer.from(encoded, 'utf8').toString('latin1');
  return bytes.replace(/%([0-9a-fA-F]{2})/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
}
