import { formatBytes } from '@smalti/core-internal';
import { showDuration } from './format.ts';

/** The progress of a long-running task. */
export interface Stage {
  readonly what: string;
  readonly unit: 'bytes' | 'entries';
  readonly done: number;
  /** The total. A value that is not greater than `done` is used if the total is unknown. */
  readonly all: number;
}

const MIN_BAR_WIDTH = 8;
const MAX_BAR_WIDTH = 40;

/**
 * Formats a line of at most `width` characters: `what [####------] 40 % 118 MiB/s 12 s left`. Parts that do
 * not fit are omitted.
 * @param perSecond the current rate, or 0 if it is unknown.
 */
export function barLine({ what, unit, done, all }: Stage, perSecond: number, width: number): string {
  const show = (amount: number): string => (unit === 'bytes' ? formatBytes(amount) : `${Math.round(amount)}`);
  if (all === 0 && done === 0) return firstThatFits([what], width);
  const rate = perSecond > 0 ? `${show(perSecond)}/s` : '';
  if (all <= done)
    return firstThatFits([joinWords(what, show(done), rate), joinWords(what, show(done))], width);
  const share = `${String(Math.floor((100 * done) / all)).padStart(3)} %`;
  const left = perSecond > 0 ? `${showDuration((1_000 * (all - done)) / perSecond)} left` : '';
  for (const facts of [joinWords(share, rate, left), joinWords(share, rate), share]) {
    const freeWidth = width - what.length - facts.length - '  []  '.length;
    if (freeWidth >= MIN_BAR_WIDTH)
      return joinWords(what, formatBar(done / all, Math.min(freeWidth, MAX_BAR_WIDTH)), facts);
  }
  return firstThatFits([joinWords(what, share), share.trim()], width);
}

function formatBar(share: number, length: number): string {
  const full = Math.floor(share * length);
  return `[${'#'.repeat(full)}${'-'.repeat(length - full)}]`;
}

function joinWords(...words: readonly string[]): string {
  return words.filter((word) => word !== '').join('  ');
}

function firstThatFits(lines: readonly string[], width: number): string {
  return lines.find((line) => line.length <= width) ?? '';
}
