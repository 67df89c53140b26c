import { contentAt } from '../../operation/database.ts';
import { atLeast, natural, oneOf, optional, position, text } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { error, type KvResult } from '../../operation/result.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { declareRight } from '../../operation/touches.ts';
import { decodeExpiry, encodeExpiry } from '../../storage/entries/number-text.ts';
import type { Content } from '../../storage/entries/types.ts';
import { MAX_COLLECTION_KEY_BYTES } from '../../storage/limits.ts';
import { textOf } from '../../storage/values/item.ts';

const MAX_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;
const MAX_KEY_BYTES = 1_024;

const NAME_TOO_LONG = error(`ERR the name of a rate limiter has at most ${MAX_NAME_BYTES} bytes`);
const KEY_TOO_LONG = error(`ERR a key of a rate limiter has at most ${MAX_KEY_BYTES} bytes`);

/**
 * The open window of one key. For a key without an open window, `used` is 0 and `end` is the current time.
 */
interface Window {
  readonly end: number;
  readonly used: number;
}

/**
 * Returns the key of a limiter in the system database: a hash with one expiring field for each key that has
 * an open window.
 */
function limiterKey(name: string): string {
  return `b${name}`;
}

function readWindow(windows: Content | null, key: string, time: number): Window {
  const item = windows?.get(key);
  // The hash field's own expiry is rounded up, so use the exact end of the window, which is stored in the
  // field's value.
  const end = item === undefined ? time : Number(decodeExpiry(textOf(item), 0));
  if (item === undefined || end <= time) return { end: time, used: 0 };
  return { end, used: Number(decodeExpiry(textOf(item), 8)) };
}

function windowResult(isApplied: boolean, { end, used }: Window, time: number): KvResult {
  const results = [Number(isApplied), used, end - time, end].map(
    (value) => ({ kind: 'integer', value }) as const,
  );
  return { kind: 'results', results };
}

/**
 * Consumes or refunds `cost` units of a key's fixed window, which opens with the first unit. A request that
 * would exceed `limit` changes nothing, and so does a refund for a `window` that is not the open one. The
 * result is four integers: 1 if the request was applied, the units used, the milliseconds until the window
 * ends, and the time of that end, which identifies the window.
 */
const limit = defineCommand({
  op: 'limit',
  number: 210,
  since: 4,
  touches: declareRight('limit'),
  reserve: ({ how }) => (how === 'consume' ? 'counting' : null),
  allowedInTransaction: false,
  batches: false,
  client: { hashFields: 'key' },
  fields: {
    name: text,
    key: text,
    how: oneOf(['consume', 'refund']),
    cost: atLeast(1, natural),
    limit: natural,
    windowMs: atLeast(1, position),
    window: optional(position),
  },
  events: null,
  run({ system, time }, { name, key, how, cost, limit, windowMs, window }) {
    if (name.length > MAX_NAME_BYTES) return NAME_TOO_LONG;
    if (key.length > MAX_KEY_BYTES) return KEY_TOO_LONG;
    return system.change(limiterKey(name), 'hash', (windows) => {
      const before = readWindow(windows, key, time);
      const isRefundable = before.used > 0 && (window === null || window === before.end);
      if (how === 'consume' ? before.used + /* mark: cost-of-request */ cost > limit : !isRefundable)
        return windowResult(false, before, time);
      const used = before.used + (how === 'consume' ? cost : -cost);
      if (used <= 0) {
        windows.delete(key);
        return windowResult(true, { end: time, used: 0 }, time);
      }
      const end = before.used === 0 ? Math.min(time + windowMs, Number.MAX_SAFE_INTEGER) : before.end;
      windows.set(key, { value: encodeExpiry(end) + encodeExpiry(used), at: coarseExpiry(end) });
      return windowResult(true, { end, used }, time);
    });
  },
});

/** Returns a key's window in the form of the result of `limit`. */
const limitstate = defineQuery({
  op: 'limitstate',
  number: 211,
  since: 4,
  touches: declareRight('limit'),
  allowedInTransaction: false,
  client: { hashFields: 'key' },
  fields: { name: text, key: text },
  run: ({ system, time }, { name, key }) =>
    windowResult(false, readWindow(contentAt(system, limiterKey(name), 'hash'), key, time), time),
});

export const rateLimitCommands = [limit] as const;
export const rateLimitQueries = [limitstate] as const;
