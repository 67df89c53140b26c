import type { Draft } from '../../storage/entries/types.ts';

/**
 * If a removal covers more members than this, and also a large share of the collection, watchers get one
 * change for the whole key instead of one per member.
 */
const MAX_REPORTED_MEMBERS = 1_000;
const MAX_REPORTED_SHARE = 1 / 8;

/** Removes members that exist. */
export function removeMembers(draft: Draft, members: readonly string[]): void {
  if (members.length > Math.max(MAX_REPORTED_MEMBERS, draft.size * MAX_REPORTED_SHARE)) draft.changeWhole();
  for (const member of members) draft.delete(member);
}

/**
 * Returns true if it is better to rebuild a collection from the members that stay than to remove `count`
 * members.
 */
export function shouldRebuild({ size }: Draft, count: number): boolean {
  return count > Math.max(MAX_REPORTED_MEMBERS, size - count);
}
