import type { Draft, Entry } from './entries/types.ts';

/** From so many on, and if they are a good part of all, building the rest anew is quicker than removing one by one. */
const MANY = 1_000;
const PART = 8;

/** Removes members that are there. */
export function removeMembers(draft: Draft, members: readonly string[]): void {
  if (members.length > MANY && members.length * PART > draft.size) {
    draft.refill(without(draft, new Set(members)));
    return;
  }
  for (const member of members) draft.delete(member);
}

function* without(draft: Draft, members: ReadonlySet<string>): Iterable<Entry> {
  for (const entry of draft.walk()) if (!members.has(entry[0])) yield entry;
}
