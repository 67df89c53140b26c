// This file implements `id` of a command's context.
import type { ApplyContext, Random } from '@smalti/core';

const RADIX = 36;
/** These widths hold any time before the year 5000, and any safe integer as the index. */
const TIME_DIGITS = 9;
const INDEX_DIGITS = 11;
const COUNT_DIGITS = 5;
const RANDOM_DIGITS = 6;

/**
 * Returns the function `id` for one run of a handler. The index and the count make an id unique in one log.
 * A restore repeats indexes, and also times if the group time was ahead of the clocks, so the id ends with
 * random digits. The ids of one run share them.
 */
export function createIdSource({ time, at }: ApplyContext, random: Random): () => string {
  let count = 0;
  let suffix: string | undefined;
  return () => {
    suffix ??= toDigits(drawFraction(random) * RADIX ** RANDOM_DIGITS, RANDOM_DIGITS);
    return (
      toDigits(time, TIME_DIGITS) +
      toDigits(at.index, INDEX_DIGITS) +
      toDigits(/* mark: id-count */ count++, COUNT_DIGITS) +
      suffix
    );
  };
}

/** Ids are published, and outputs of `random.next` would let their readers predict `context.random`. */
function drawFraction(random: Random): number {
  return random.bytes(4).reduce((fraction, byte) => (fraction + byte) / 256, 0);
}

function toDigits(value: number, width: number): string {
  return Math.floor(value).toString(RADIX).padStart(/* mark: id-width */ width, '0');
}
