import { scoreOf, scoreText } from '../entries/number-text.ts';
import { type KvItem, textOf } from '../machine/item.ts';
import type { KvScored } from '../machine/result.ts';

const SCORE_BYTES = 8;
/** Between the score and the value, if there is one. */
const VALUE = '\x01';

/** What a sorted set keeps of a member. */
export function kept(score: number, value: string | null): string {
  return scoreText(score) + (value === null ? '' : VALUE + value);
}

/** A member, as it was kept. */
export function scored(member: string, item: KvItem): KvScored {
  const text = textOf(item);
  return {
    member,
    score: scoreOf(text),
    value: text.length > SCORE_BYTES ? text.slice(SCORE_BYTES + 1) : null,
  };
}
