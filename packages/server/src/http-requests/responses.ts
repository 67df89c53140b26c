// The routes of keys and of a service write to Node's response themselves. A web `Response` with its stream
// costs several times as much as the rest of a small call.
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response';
import { nextTurn } from '@smalti/platform-node/internal';
import type { Context } from 'hono';
import { FREE_BYTES } from '../shares/reply-budget.ts';
import { errorBody, type HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/** A value is copied in pieces of this size. */
const PIECE_BYTES = 256 * 1024;

/** Sets a header for any kind of response. `context.header` reaches only a web `Response`. */
export function setHeader(context: Context<HttpEnv>, name: string, value: string): void {
  context.env.outgoing.setHeader(name, value);
}

export function sendEmpty(context: Context<HttpEnv>, status: 204 | 304): Response {
  context.env.outgoing.writeHead(status).end();
  return RESPONSE_ALREADY_SENT;
}

/** A long text is sent as a buffer, so that it does not wait for its client on the heap. */
export function sendJson(context: Context<HttpEnv>, text: string): Response {
  const body = text.length > FREE_BYTES ? Buffer.from(text) : text;
  const length = Buffer.byteLength(body);
  context.get('connection').account.countProduced(length);
  context.env.outgoing
    .writeHead(200, { 'content-type': 'application/json', 'content-length': length })
    .end(body);
  return RESPONSE_ALREADY_SENT;
}

/**
 * Sends a whole error while the request's body is still being discarded. The response ends only with that
 * body, because its end may close the connection before the client has read anything.
 */
export function sendEarlyError(context: Context<HttpEnv>, error: HttpError): Response {
  const { incoming, outgoing } = context.env;
  const body = Buffer.from(JSON.stringify(errorBody(error)));
  outgoing
    .writeHead(error.status, { 'content-type': 'application/json', 'content-length': body.length })
    .write(body);
  incoming.once('end', () => outgoing.end());
  return RESPONSE_ALREADY_SENT;
}

/**
 * Sends a value of the keyspace. Each piece is copied only when the socket can take it and the budget allows
 * it, so that many readers of a long value need little memory.
 */
export async function sendValue(context: Context<HttpEnv>, latin1: string): Promise<Response> {
  const { outgoing } = context.env;
  const connection = context.get('connection');
  const { length } = context.req.method === 'HEAD' ? '' : latin1;
  outgoing.writeHead(200, { 'content-type': 'application/octet-stream', 'content-length': latin1.length });
  connection.keepsOldData = length > PIECE_BYTES;
  try {
    let at = 0;
    for (; length - at > PIECE_BYTES; at += PIECE_BYTES) {
      const piece = latin1.slice(at, at + PIECE_BYTES);
      const written = Promise.withResolvers<unknown>();
      await connection.whenAllowed(PIECE_BYTES, () => outgoing.write(piece, 'latin1', written.resolve));
      await written.promise;
      connection.recordWritten();
      // A fast client would otherwise get all pieces in one turn of the event loop.
      await nextTurn();
    }
    await connection.whenAllowed(length - at, () => outgoing.end(latin1.slice(at, length), 'latin1'));
  } catch {
    // The client has left.
  }
  connection.keepsOldData = false;
  return RESPONSE_ALREADY_SENT;
}
