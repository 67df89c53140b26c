import { isSkipReason, MAX_SKIP_REASON_BYTES } from '@smalti/core';
import { decodeText } from '@smalti/node/internal';
import type { Context } from 'hono';
import { HttpError } from '../../requests/http-error.ts';
import type { HttpEnv } from '../../requests/raw-path.ts';
import { readBody } from '../../requests/read-body.ts';
import { wholeNumber } from '../../requests/whole-number.ts';

/** The maximum size of the request body. It fits the longest skip reason with every byte escaped. */
const MAX_BYTES = 6 * MAX_SKIP_REASON_BYTES + 64;

/** The entry to skip, and the reason. */
export interface SkipRequest {
  readonly index: number;
  readonly reason: string;
}

/** Reads the index from the path and the reason from the JSON body. @throws HttpError `BAD_REQUEST`. */
export async function readSkip(context: Context<HttpEnv>): Promise<SkipRequest> {
  const index = wholeNumber('index', context.req.param('index') ?? '', Number.MAX_SAFE_INTEGER, 'an index');
  return { index, reason: reasonOf(decodeText(await readBody(context, MAX_BYTES))) };
}

function reasonOf(text: string): string {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    value = null;
  }
  const reason = typeof value === 'object' && value !== null && 'reason' in value ? value.reason : null;
  if (typeof reason === 'string' && isSkipReason(reason)) return reason;
  throw new HttpError(
    400,
    'BAD_REQUEST',
    `the body must be JSON with a reason of 1 to ${MAX_SKIP_REASON_BYTES} bytes, such as {"reason": "ticket 17"}`,
    'not-applied',
  );
}
