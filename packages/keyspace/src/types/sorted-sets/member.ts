import type { KvScored } from '../../operation/result.ts';
import { decodeScore, encodeScore } from '../../storage/entries/number-text.ts';
import { type KvItem, textOf } from '../../storage/values/item.ts';

const SCORE_BYTES = 8;
/** Separates the score from the optional value. */
const VALUE_MARKER = '\x01';

/** Encodes a member's score and value as a sorted set stores them. */
export function encodeScored(score: number, value: string | null): string {
  return encodeScore(score) + (value === null ? '' : VALUE_MARKER + value);
}

/** Decodes a member's stored score and value. */
export function decodeScored(member: string, item: KvItem): KvScored {
  const text = textOf(item);
  return {
    member,
    score: decodeScore(text),
    value: text.length > SCORE_BYTES ? text.slice(SCORE_BYTES + 1) : null,
  };
}
