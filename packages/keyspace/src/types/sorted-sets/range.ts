import { resolveSpan, type Span } from '../../operation/collections/span.ts';
import { type Field, flags, float, integer, oneOf, optional, text, tuple } from '../../operation/fields.ts';
import { sortableScore } from '../../storage/entries/number-text.ts';
import type { Content, Entries } from '../../storage/entries/types.ts';
import type { KvInteger } from '../../storage/values/integer.ts';

/** Says which bounds of a range are exclusive. */
export interface ExclusiveBounds {
  readonly min: boolean;
  readonly max: boolean;
}

/** A range of consecutive members of a sorted set. */
export type Range =
  /**
   * By rank, inclusive. Negative ranks count from the end. In descending order, rank 0 is the highest score.
   */
  | { readonly by: 'rank'; readonly from: KvInteger; readonly to: KvInteger }
  | { readonly by: 'score'; readonly min: number; readonly max: number; readonly open: ExclusiveBounds }
  /** By the byte order of the members; null means unbounded. */
  | {
      readonly by: 'lex';
      readonly min: string | null;
      readonly max: string | null;
      readonly open: ExclusiveBounds;
    };

const rangeKind = oneOf(['rank', 'score', 'lex']);
const exclusiveFlags = flags(['min', 'max']);
const rankBounds = tuple(integer, integer);
const scoreBounds = tuple(float, float, exclusiveFlags);
const lexBounds = tuple(optional(text), optional(text), exclusiveFlags);

export const range: Field<Range> = {
  bytes(value) {
    if (value.by === 'rank') return 1 + rankBounds.bytes([value.from, value.to]);
    if (value.by === 'score') return 1 + scoreBounds.bytes([value.min, value.max, value.open]);
    return 1 + lexBounds.bytes([value.min, value.max, value.open]);
  },
  write(writer, value) {
    rangeKind.write(writer, value.by);
    if (value.by === 'rank') rankBounds.write(writer, [value.from, value.to]);
    else if (value.by === 'score') scoreBounds.write(writer, [value.min, value.max, value.open]);
    else lexBounds.write(writer, [value.min, value.max, value.open]);
  },
  read(reader) {
    const kind = rangeKind.read(reader);
    if (kind === 'rank') {
      const [from, to] = rankBounds.read(reader);
      return { by: kind, from, to };
    }
    if (kind === 'score') {
      const [min, max, open] = scoreBounds.read(reader);
      return { by: kind, min, max, open };
    }
    const [min, max, open] = lexBounds.read(reader);
    return { by: kind, min, max, open };
  },
};

/** A resolved range: a span of ranks in the score index or, for `lex`, in the byte order of the members. */
export interface ResolvedRange extends Span {
  readonly order: Entries;
}

/** @param down true if ranks count from the highest score. */
export function findRange(set: Content, range: Range, down = false): ResolvedRange {
  const { size } = set;
  switch (range.by) {
    case 'rank': {
      const { from, end } = resolveSpan(range.from, range.to, size);
      return { order: set.order, ...(down ? { from: size - end, end: size - from } : { from, end }) };
    }
    case 'score': {
      const [min, max] = [sortableScore(range.min), sortableScore(range.max)];
      const from = set.order.rank(range.open.min ? keyAfterScore(min) : min);
      return {
        order: set.order,
        from,
        end: Math.max(from, set.order.rank(range.open.max ? max : keyAfterScore(max))),
      };
    }
    case 'lex': {
      const { min, max, open } = range;
      const from = min === null ? 0 : set.rank(open.min ? `${min}\0` : min);
      const end = max === null ? size : set.rank(open.max ? max : `${max}\0`);
      return { order: set, from, end: Math.max(from, end) };
    }
  }
}

/** Returns the smallest string that sorts after all strings that start with this encoded score. */
function keyAfterScore(order: string): string {
  let at = order.length - 1;
  while (order.charCodeAt(at) === 0xff) at--;
  return order.slice(0, at) + String.fromCharCode(order.charCodeAt(at) + 1);
}
