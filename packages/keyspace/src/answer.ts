import type { Database } from './machine/database.ts';
import { type KvResult, TOO_MUCH } from './machine/result.ts';

/** These values as a result, unless the entry may not answer with them: then no more of them are looked at. */
export function answerWith(database: Database, values: Iterable<string | null>): KvResult {
  const found: (string | null)[] = [];
  for (const value of values) {
    if (!database.mayAnswer(1, value?.length ?? 0)) return TOO_MUCH;
    found.push(value);
  }
  return { kind: 'values', values: found };
}
