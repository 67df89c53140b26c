/* The shapes of the values that stores give to the runtime. */

import type { Entry } from '../../formats/entry.ts';
import { isBytes } from './returned-values.ts';
import {
  BYTES,
  COUNT,
  FLAG,
  fields,
  isCount,
  listOf,
  NUMBER,
  optional,
  orNull,
  type Shape,
  STRING,
} from './shapes.ts';

export const CURSOR = fields({ index: COUNT, term: COUNT });
export const IDENTITY = fields({ node: STRING, incarnation: STRING });
export const MANIFEST = fields({ anchor: CURSOR, root: STRING, format: COUNT, bytes: NUMBER, agreed: FLAG });

const ENTRY_FIELDS = fields({ index: COUNT, term: COUNT, kind: COUNT, stamp: NUMBER, frame: BYTES });

/** A replay checks every entry of the log, so the usual case avoids the generic lookup of fields. */
const ENTRY: Shape = (value) => {
  const entry = value as Entry | null | undefined;
  const isUsual =
    isBytes(entry?.frame) &&
    isCount(entry.index) &&
    isCount(entry.term) &&
    isCount(entry.kind) &&
    isCount(entry.stamp);
  return isUsual ? null : ENTRY_FIELDS(value);
};

export const ENTRIES = listOf(ENTRY);

/** The metadata that a `GroupLog` and a `LogOutline` have in common. */
export const LOG_METADATA = {
  base: CURSOR,
  last: CURSOR,
  terms: listOf(fields({ first: COUNT, term: COUNT })),
  configurations: ENTRIES,
  hardState: fields({ term: COUNT, vote: orNull(STRING), commit: COUNT, doubt: optional(FLAG) }),
} as const;

/** The result of `LogMedium.load`. */
export const KEPT_LOGS = optional(
  fields({
    identity: IDENTITY,
    record: optional(BYTES),
    logs: listOf(fields({ group: STRING, ...LOG_METADATA, lengths: listOf(COUNT) })),
  }),
);

/**
 * Returns the shape of consecutive entries that start between `first` and `latestStart`, and end at `last` or
 * earlier.
 */
export function entryRangeShape(first: number, latestStart: number, last: number): Shape {
  return (value) => {
    const mismatch = ENTRIES(value);
    if (mismatch !== null) return mismatch;
    const entries = value as readonly Entry[];
    const start = Math.max(first, Math.min(entries[0]?.index ?? first, latestStart));
    const at = entries.findIndex(({ index }, i) => index !== start + i || index > last);
    if (at === -1) return null;
    const expected = start + at > last ? `at most ${last}` : String(start + at);
    return { path: `[${at}].index`, value: entries[at]?.index, expected };
  };
}
