import type { Database } from '../database.ts';
import { ANSWER_TOO_LARGE, type KvError, type KvResult, type KvScored } from '../result.ts';
import { itemBytes, type Listing, type Steps } from './listing.ts';
import { toPage } from './stream.ts';

/**
 * Returns the values as a result. As soon as they exceed the size limit for one log entry's answer, it stops
 * and returns `ANSWER_TOO_LARGE`.
 */
export function answerWith(database: Database, values: Steps<string | null>): KvResult {
  const found = collectWithinBudget(database, values);
  return found === null ? ANSWER_TOO_LARGE : { kind: 'values', values: found };
}

/** The same as {@link answerWith}, for members of the sorted set at `key`. */
export function answerScored(
  database: Database,
  key: string | null,
  members: Steps<KvScored | null>,
): KvResult {
  const found = collectWithinBudget(database, members);
  return found === null ? ANSWER_TOO_LARGE : { kind: 'scored', key, members: found };
}

/** The same as {@link answerWith}, for the items of a listing. */
export function answerListing(database: Database, listing: Listing | KvError): KvResult {
  if (listing.kind === 'error') return listing;
  const found = collectWithinBudget<string | KvScored | null>(database, listing.steps());
  return found === null ? ANSWER_TOO_LARGE : toPage(listing.kind, found);
}

function collectWithinBudget<Item extends string | KvScored | null>(
  database: Database,
  steps: Steps<Item>,
): Item[] | null {
  const found: Item[] = [];
  for (const item of steps) {
    if (item === undefined) continue;
    if (!database.mayAnswer(1, itemBytes(item))) return null;
    found.push(item);
  }
  return found;
}
