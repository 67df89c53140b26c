import type { Server } from 'node:http';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import { errorBody, HttpError } from '../http-requests/http-error.ts';
import { rawErrorResponse } from './raw-response.ts';

/** The status and message for Node's parser errors, by error code. */
const REFUSALS: ReadonlyMap<string, readonly [ContentfulStatusCode, string]> = new Map([
  ['HPE_HEADER_OVERFLOW', [431, 'the path and headers exceed the limit of 64 KiB']],
  ['ERR_HTTP_REQUEST_TIMEOUT', [408, 'timed out waiting for the complete request']],
]);

/**
 * Responds to requests that Node.js itself rejects, using the same JSON error format as for all other
 * requests.
 */
export function refuseMalformed(server: Server): void {
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    // Send nothing if the client is gone, or if a response is in progress, which a second response would
    // corrupt.
    if (error.code === 'ECONNRESET' || !socket.writable || hasResponseStarted(socket)) {
      socket.destroy();
      return;
    }
    const [status, message] = REFUSALS.get(error.code ?? '') ?? [400, 'this is not an HTTP request'];
    socket.end(rawErrorResponse(new HttpError(status, 'BAD_REQUEST', message)), () => socket.destroy());
  });
  server.on('checkExpectation', (_, response) => {
    const error = new HttpError(417, 'BAD_REQUEST', 'only "expect: 100-continue" is supported');
    response.writeHead(error.status, { 'content-type': 'application/json', connection: 'close' });
    response.end(JSON.stringify(errorBody(error)));
  });
}

/** Returns the response to a request whose headers were parsed, but whose target is invalid. */
export function badTargetResponse(error: unknown): Response {
  const why = error instanceof Error ? error.message : String(error);
  const refusal = new HttpError(400, 'BAD_REQUEST', `malformed request: ${why}`);
  return Response.json(errorBody(refusal), { status: refusal.status });
}

/** Returns true if a response is in progress. Node.js checks the same private field. */
function hasResponseStarted(socket: object): boolean {
  const { _httpMessage: answer } = socket as {
    readonly _httpMessage?: { readonly headersSent: boolean } | null;
  };
  return answer?.headersSent === true;
}
