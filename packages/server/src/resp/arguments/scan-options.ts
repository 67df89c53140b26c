import { MAX_HASH, parseInteger } from '@smalti/keyspace/internal';
import { bulk, failure } from '../protocol/reply.ts';
import { SYNTAX_ERROR } from './arguments.ts';
import { NOT_AN_INTEGER } from './integers.ts';

export const INVALID_CURSOR = failure('ERR invalid cursor');
const DEFAULT_COUNT = 10;
/** The maximum for `COUNT`. It is limited because one call blocks the event loop. */
const MAX_COUNT = 10_000;

/** The parsed arguments of `SCAN`. */
export interface ScanOptions {
  /** The hash at which the scan continues. */
  readonly from: number;
  readonly count: number;
  readonly pattern: string;
  /** The type of keys to return, or null for any. */
  readonly type: string | null;
}

/** Parses the arguments of `SCAN`, or returns an error reply. */
export function parseScanOptions(words: readonly string[]): ScanOptions | string {
  const from = decodeCursor(words[1] ?? '');
  if (from === null) return INVALID_CURSOR;
  let count = DEFAULT_COUNT;
  let pattern = '*';
  let type: string | null = null;
  for (let at = 2; at < words.length; at += 2) {
    const value = words[at + 1];
    if (value === undefined) return SYNTAX_ERROR;
    switch (words[at]?.toLowerCase()) {
      case 'count': {
        const number = parseInteger(value);
        if (number === null) return NOT_AN_INTEGER;
        if (number < 1) return SYNTAX_ERROR;
        count = Math.min(Number(number), MAX_COUNT);
        break;
      }
      case 'match':
        pattern = value;
        break;
      case 'type':
        type = value.toLowerCase();
        break;
      default:
        return SYNTAX_ERROR;
    }
  }
  return { from, count, pattern, type };
}

/**
 * Encodes the next hash as a cursor, or 0 at the end. Cursors stay small because some clients store them as
 * doubles.
 */
export function encodeCursor(next: number | null): string {
  return String(next === null ? 0 : next + 1);
}

/** Encodes the beginning of a page: the cursor, and the header of an array of `length` items. */
export function pageHead(next: number | null, length: number): string {
  return `*2\r\n${bulk(encodeCursor(next))}*${length}\r\n`;
}

/**
 * Decodes a cursor. Returns null for a cursor that this server cannot have issued, so that no keys are
 * silently skipped.
 */
function decodeCursor(cursor: string): number | null {
  const hash = /^\d{1,20}$/.test(cursor) ? Math.max(0, Number(cursor) - 1) : MAX_HASH + 1;
  return hash > MAX_HASH ? null : hash;
}
