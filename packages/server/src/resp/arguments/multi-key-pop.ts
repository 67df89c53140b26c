import { failure } from '../protocol/reply.ts';
import { SYNTAX_ERROR } from './arguments.ts';
import { toNatural } from './integers.ts';

const NO_KEYS_ERROR = 'ERR numkeys should be greater than 0';

/** The arguments of a multi-key pop: the keys, the end to pop from, and the count. */
export interface MultiKeyPop<Side extends string> {
  readonly keys: readonly string[];
  readonly side: Side;
  readonly count: number;
}

/** Parses `numkeys key [key …] side [COUNT count]` from index `from`, or returns an error reply. */
export function parseMultiKeyPop<const Side extends string>(
  words: readonly string[],
  from: number,
  sides: readonly Side[],
): MultiKeyPop<Side> | string {
  const number = toNatural(words[from] ?? '', NO_KEYS_ERROR);
  if (typeof number === 'string') return number;
  if (number === 0) return failure(NO_KEYS_ERROR);
  const keys = words.slice(from + 1, from + 1 + number);
  const [end = '', option, text, ...more] = words.slice(from + 1 + number);
  const side = sides.find((each) => each === end.toLowerCase());
  if (side === undefined || more.length > 0) return SYNTAX_ERROR;
  if (option === undefined) return { keys, side, count: 1 };
  if (option.toLowerCase() !== 'count' || text === undefined) return SYNTAX_ERROR;
  const count = toNatural(text, 'ERR count should be greater than 0');
  if (typeof count === 'string') return count;
  return count === 0 ? failure('ERR count should be greater than 0') : { keys, side, count };
}
