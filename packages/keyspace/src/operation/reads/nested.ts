import type { KvResult } from '../result.ts';
import { type Listing, type Steps, valueListing } from './listing.ts';

/*
 * A nested result is a `values` result whose items are tokens: the nodes of a tree in preorder. It is
 * therefore encoded, limited and streamed like any list. The first character of a token is its tag, and null
 * stands for a missing value.
 */

export type ReplyToken = string | null;

export const Tag = Object.freeze({
  /** Starts an array. The token holds the number of elements that follow. */
  array: '*',
  /** Starts a map. The token holds the number of names that follow, each with its value. */
  map: '%',
  /**
   * Starts a map from keys to values. The token holds the number of `key` tokens that follow, each with its
   * value.
   */
  byKey: 'K',
  key: 'k',
  integer: ':',
  text: '$',
  /** An entry of a stream: see `decodeStreamEntry`. */
  entry: 'e',
  noArray: 'N',
  /** An error that was found only while computing the result. The result then has no other token. */
  error: '-',
});

export function arrayToken(length: number): ReplyToken {
  return Tag.array + length;
}

export function integerToken(value: number | bigint | null): ReplyToken {
  return value === null ? null : Tag.integer + value;
}

export function textToken(text: string | null): ReplyToken {
  return text === null ? null : Tag.text + text;
}

/** Yields a map. Each value is one token, or the tokens of a subtree. */
export function* mapTokens(
  values: Readonly<Record<string, ReplyToken | Steps<ReplyToken>>>,
): Steps<ReplyToken> {
  const pairs = Object.entries(values);
  yield Tag.map + pairs.length;
  for (const [name, value] of pairs) {
    yield textToken(name);
    if (value === null || typeof value === 'string') yield value;
    else yield* value;
  }
}

export function nestedResult(tokens: readonly ReplyToken[]): KvResult {
  return { kind: 'values', values: tokens };
}

export function nestedListing(steps: () => Steps<ReplyToken>): Listing {
  return valueListing(null, steps);
}
