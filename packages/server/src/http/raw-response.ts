import { STATUS_CODES } from 'node:http';
import { errorBody, type HttpError } from '../http-requests/http-error.ts';

/** Returns an error response to write directly to a socket, which is closed afterwards. */
export function rawErrorResponse(error: HttpError, headers: readonly string[] = []): string {
  const body = JSON.stringify(errorBody(error));
  const head = [
    `HTTP/1.1 ${error.status} ${STATUS_CODES[error.status]}`,
    'content-type: application/json',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
    ...headers,
  ];
  return `${head.join('\r\n')}\r\n\r\n${body}`;
}
