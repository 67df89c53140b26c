import type { Context } from 'hono';
import { FREE_BYTES } from '../shares/reply-budget.ts';
import { clientAborted, HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';
import { setHeader } from './responses.ts';

/**
 * An oversized body is read and discarded up to this size, because most clients read no response until they
 * have sent the whole body.
 */
const MAX_DISCARDED_BYTES = 1024 * 1024 * 1024;
/** A client makes progress with each part of this size, so that a trickle cannot keep room in the budget. */
const PROGRESS_BYTES = 256 * 1024;

/**
 * Reads a request's body, with or without a `content-length`. A missing body is empty. A large one waits for
 * room in the node's budget, unless it is an admin call's.
 *
 * @throws HttpError `BODY_TOO_LARGE`. The body is discarded, and the connection stays open if possible.
 */
export function readBody(context: Context<HttpEnv>, maxBytes: number): Promise<Buffer> {
  const { incoming } = context.env;
  const connection = context.get('connection');
  const announced = Number(incoming.headers['content-length'] ?? 0);
  return new Promise((resolve, reject) => {
    if (announced > MAX_DISCARDED_BYTES) throw tooLargeToDrainError(context, maxBytes);
    if (incoming.destroyed) throw clientAborted();
    const chunks: Buffer[] = [];
    let bytes = 0;
    let progressAt = PROGRESS_BYTES;
    /** Null until the body turns out to be large. */
    let room = context.req.path.startsWith('/admin/') ? Promise.resolve() : null;
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (bytes >= progressAt) {
        progressAt = bytes + PROGRESS_BYTES;
        connection.account.recordProgress();
      }
      if (bytes > MAX_DISCARDED_BYTES) {
        incoming.off('data', onData).pause();
        reject(tooLargeToDrainError(context, maxBytes));
      } else if (Math.max(bytes, announced) > maxBytes) chunks.length = 0;
      else {
        chunks.push(chunk);
        if (room !== null || Math.max(bytes, announced) <= FREE_BYTES) return;
        incoming.pause();
        room = connection.reserveBody(announced || maxBytes);
        room.then(() => incoming.resume(), reject);
      }
    };
    incoming.on('data', onData);
    incoming.on('error', () => reject(clientAborted()));
    const finish = (): void => {
      if (room !== null) connection.bodyArrived(bytes > maxBytes ? 0 : bytes);
      if (bytes > maxBytes) reject(tooLargeError(maxBytes));
      else resolve(Buffer.concat(chunks.splice(0), bytes));
    };
    // A paused body ends too if its last chunk has been read.
    incoming.on('end', () => (room === null ? finish() : room.then(finish, reject)));
  });
}

function tooLargeToDrainError(context: Context<HttpEnv>, maxBytes: number): HttpError {
  // Close the connection instead of reading the rest of the body.
  setHeader(context, 'connection', 'close');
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
