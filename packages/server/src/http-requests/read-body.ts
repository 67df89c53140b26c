import type { Context } from 'hono';
import { clientAborted, HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';
import { setHeader } from './responses.ts';

/**
 * An oversized body is refused at once, but still read and discarded up to this size, because many clients
 * read no response until they have sent the whole body.
 */
const MAX_DISCARDED_BYTES = 1024 * 1024 * 1024;

/**
 * Reads a request's body, with or without a `content-length`. A missing body is empty. It is charged to the
 * node's budget until the response, unless it is an admin call's.
 *
 * @throws HttpError `BODY_TOO_LARGE`, as soon as that is known. The rest of the body is discarded, and the
 * connection stays open if possible.
 */
export function readBody(context: Context<HttpEnv>, maxBytes: number): Promise<Buffer> {
  const { incoming } = context.env;
  const account = context.req.path.startsWith('/admin/') ? null : context.get('connection').requestAccount;
  const announced = Number(incoming.headers['content-length'] ?? 0);
  return new Promise((resolve, reject) => {
    if (announced > MAX_DISCARDED_BYTES) {
      setHeader(context, 'connection', 'close');
      throw tooLargeError(maxBytes);
    }
    if (incoming.destroyed) throw clientAborted();
    const chunks: Buffer[] = [];
    let bytes = 0;
    let isRefused = false;
    const refuse = (): void => {
      isRefused = true;
      chunks.length = 0;
      account?.update(0, 0);
      reject(tooLargeError(maxBytes));
    };
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (bytes > MAX_DISCARDED_BYTES) incoming.destroy();
      if (isRefused) return;
      chunks.push(chunk);
      account?.received(chunk.length);
      if (bytes > maxBytes) refuse();
      else account?.update(bytes, 0);
    };
    incoming.on('data', onData);
    if (announced > maxBytes) refuse();
    incoming.on('error', () => reject(clientAborted()));
    incoming.on('end', () => {
      if (isRefused) return;
      account?.completed();
      account?.update(0, bytes);
      resolve(Buffer.concat(chunks.splice(0), bytes));
    });
  });
}

function tooLargeError(maxBytes: number): HttpError {
  return new HttpError(
    413,
    'BODY_TOO_LARGE',
    `the value is too large: the limit is ${maxBytes} bytes`,
    'not-applied',
  );
}
