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
import {
  findWindow,
  MAX_OPEN_WINDOWS,
  type RateWindow,
  TOO_MANY_WINDOWS,
  UNKNOWN_LENGTH,
} from './windows.ts';

const MAX_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;
const MAX_KEY_BYTES = 1_024;

const NAME_TOO_LONG = error(`ERR the name of a rate limiter has at most ${MAX_NAME_BYTES} bytes`);
const KEY_TOO_LONG = error(`ERR a key of a rate limiter has at most ${MAX_KEY_BYTES} bytes`);

/**
 * Before this activation, all limiters of a name share one window for each key, whatever their `windowMs`.
 */
const WINDOWS_APART_SINCE = 7;

/*
 * A key's field holds its windows, the last written first. Each has three integers: its end, its used units,
 * and its `windowMs`. A field that was written before the activation has one window, without the third
 * integer.
 */
const INTEGER_BYTES = 8;
const SHARED_WINDOW_BYTES = 2 * INTEGER_BYTES;
const WINDOW_BYTES = 3 * INTEGER_BYTES;

/** The state of a key for one limiter. Without an open window, `used` is 0 and `end` is the current time. */
type Usage = Pick<RateWindow, 'end' | 'used'>;

/**
 * Returns the key of a limiter in the system database: a hash with one expiring field for each key that has
 * an open window.
 */
function limiterKey(name: string): string {
  return `b${name}`;
}

function storedText(keys: Content | null, key: string): string {
  const item = keys?.get(key);
  return item === undefined ? '' : textOf(item);
}

/** The field's own expiry is rounded up, and is that of its last window, so each window's end decides. */
function decodeOpenWindows(text: string, time: number): RateWindow[] {
  const open: RateWindow[] = [];
  for (let at = 0; at < text.length; at += WINDOW_BYTES) {
    const read = (place: number): number => Number(decodeExpiry(text, at + place * INTEGER_BYTES));
    const windowMs = text.length === SHARED_WINDOW_BYTES ? UNKNOWN_LENGTH : read(2);
    const end = read(0);
    if (end > time) open.push({ windowMs, end, used: read(1) });
  }
  return open;
}

function encodeWindows(open: readonly RateWindow[], areApart: boolean): string {
  let text = '';
  for (const { end, used, windowMs } of open)
    text += encodeExpiry(end) + encodeExpiry(used) + (areApart ? encodeExpiry(windowMs) : '');
  return text;
}

function windowResult(
  isApplied: boolean,
  { end, used }: Usage,
  time: number,
  more: readonly number[] = [],
): KvResult {
  const results = [Number(isApplied), used, end - time, end, ...more].map(
    (value) => ({ kind: 'integer', value }) as const,
  );
  return { kind: 'results', results };
}

/**
 * Consumes or refunds `cost` units of a key's fixed window of `windowMs`, which opens with the first unit. A
 * request that would exceed `limit` changes nothing, and so does a refund for a `window` that is not the open
 * one. The result is four integers: 1 if the request was applied, the units used, the milliseconds until the
 * window ends, and the time of that end, which identifies the window.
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
    const areApart = system.activation >= WINDOWS_APART_SINCE;
    return system.change(limiterKey(name), 'hash', (keys) => {
      const open = decodeOpenWindows(storedText(keys, key), time);
      const found = areApart ? findWindow(open, windowMs, time) : open[0];
      const before = found ?? { end: time, used: 0 };
      const isRefundable = before.used > 0 && (window === null || window === before.end);
      if (how === 'consume' ? before.used + /* mark: cost-of-request */ cost > limit : !isRefundable)
        return windowResult(false, before, time);
      const used = Math.max(0, before.used + (how === 'consume' ? cost : -cost));
      const end = used === 0 ? time : (found?.end ?? Math.min(time + windowMs, Number.MAX_SAFE_INTEGER));
      // A window of unknown length stays, for the limiter that has opened it.
      const others = areApart ? open.filter((each) => each.windowMs !== windowMs) : [];
      // An ended window must not be continued from that window again.
      const continued = findWindow(others, windowMs, time);
      const after =
        used > 0 ? [{ windowMs, end, used }, ...others] : others.filter((each) => each !== continued);
      if (after.length > MAX_OPEN_WINDOWS) return TOO_MANY_WINDOWS;
      const at = coarseExpiry(Math.max(time, ...after.map((each) => each.end)));
      if (after.length === 0) keys.delete(key);
      else keys.set(key, { value: encodeWindows(after, areApart), at });
      return windowResult(true, { end, used }, time);
    });
  },
});

/**
 * Returns a key's last written window in the form of the result of `limit`. If the key's windows are kept
 * apart, the `windowMs`, the end and the used units of each open one follow.
 */
const limitstate = defineQuery({
  op: 'limitstate',
  number: 211,
  since: 4,
  touches: declareRight('limit'),
  allowedInTransaction: false,
  client: { hashFields: 'key' },
  fields: { name: text, key: text },
  run({ system, time }, { name, key }) {
    const text = storedText(contentAt(system, limiterKey(name), 'hash'), key);
    const open = decodeOpenWindows(text, time);
    const apart = text.length === SHARED_WINDOW_BYTES ? [] : open;
    const more = apart.flatMap(({ windowMs, end, used }) => [windowMs, end, used]);
    return windowResult(false, open[0] ?? { end: time, used: 0 }, time, more);
  },
});

export const rateLimitCommands = [limit] as const;
export const rateLimitQueries = [limitstate] as const;
