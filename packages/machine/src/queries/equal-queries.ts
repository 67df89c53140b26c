// This file finds the waiting live queries that can share a run. Two queries are *equal* if they have the
// same name, flags and input. Their callers may differ: besides these three and the state, only `caller` can
// change the result of a handler, and a run that reads it is never shared.
import type { ServiceCall } from '../formats/service-codecs.ts';
import { fromCharCodes } from '../values/binary-string.ts';

/** V8 hashes a much longer string by its length alone, so such keys would make each lookup a search. */
const MAX_SHARED_INPUT_BYTES = 8 * 1024;

/** The queries that are equal to each other, in arrival order. */
export interface EqualGroup<Query> {
  readonly key: string;
  readonly queries: Set<Query>;
}

/** Groups the waiting live queries. */
export class EqualQueries<Query> {
  readonly #groups = new Map<string, EqualGroup<Query>>();

  /** Returns the group that the query has joined, or null if its input is too large to compare. */
  add(query: Query, { name, flags, input }: ServiceCall): EqualGroup<Query> | null {
    if (input.length > MAX_SHARED_INPUT_BYTES) return null;
    const key = `${flags} ${name.length} ${name}${fromCharCodes(input)}`;
    const group = this.#groups.get(key) ?? { key, queries: new Set() };
    this.#groups.set(key, group);
    group.queries.add(query);
    return group;
  }

  delete(query: Query, { key, queries }: EqualGroup<Query>): void {
    queries.delete(query);
    if (queries.size === 0) this.#groups.delete(key);
  }
}
