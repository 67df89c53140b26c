/**
 * The numbers at which an index or a term needs one more decimal digit, one more byte, or the sign bit of an
 * integer, in ascending order. A store whose keys sort wrongly or are truncated fails at one of them. Indices
 * and terms may be any safe integers.
 */
export const BOUNDARIES: readonly number[] = [
  ...Array.from({ length: 15 }, (_, i) => 10 ** (i + 1)),
  ...[8, 15, 16, 24, 31, 32, 40, 48].map((bits) => 2 ** bits),
].sort((a, b) => a - b);
