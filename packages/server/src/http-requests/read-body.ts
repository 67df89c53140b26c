import type { Context } from 'hono';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/**
 * An oversized body is read and discarded up to this size, because most clients read no response until they
 * have sent the whole body.
 */
const MAX_DISCARDED_BYTES = 1024 * 1024 * 1024;

/**
 * Reads a request's body, with or without a `content-length`. A missing body is empty.
 *
 * @throws HttpError `BODY_TOO_LARGE`. The body is discarded, and the connection stays open if possible.
 */
export async function readBody(context: Context<HttpEnv>, maxBytes: number): Promise<Buffer> {
  const announced = Number(context.req.header('content-length') ?? 0);
  if (announced > MAX_DISCARDED_BYTES) throw tooLargeToDrainError(context, maxBytes);
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  // A web stream is iterable on every supported Node.js, although its type does not declare that.
  const body = context.req.raw.body as AsyncIterable<Uint8Array> | null;
  for await (const chunk of body ?? []) {
    bytes += chunk.length;
    if (bytes > MAX_DISCARDED_BYTES) throw tooLargeToDrainError(context, maxBytes);
    if (bytes > maxBytes) chunks.length = 0;
    else chunks.push(chunk);
  }
  if (bytes > maxBytes) throw tooLargeError(maxBytes);
  return Buffer.concat(chunks, bytes);
}

function tooLargeToDrainError(context: Context<HttpEnv>, maxBytes: number): HttpError {
  // Close the connection instead of reading the rest of the body.
  context.header('connection', 'close');
  return tooLargeError(maxBytes);
}

function tooLargeError(maxBytes: number): HttpError {
  return new HttpError(
    413,
    'BODY_TOO_LARGE',
    `the value is too large: the limit is ${maxBytes} bytes`,
    'not-applied',
  );
}
