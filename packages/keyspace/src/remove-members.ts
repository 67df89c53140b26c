import type { Draft } from './entries/types.ts';

/** Watchers get no single changes for a removal of more members than this, if they are also a large share of the collection. */
const MAX_REPORTED_MEMBERS = 1_000;
const MAX_REPORTED_SHARE = 1 / 8;

/** Removes members that exist. */
export function removeMembers(draft: Draft, members: readonly string[]): void {
  if (members.length > Math.max(MAX_REPORTED_MEMBERS, draft.size * MAX_REPORTED_SHARE)) draft.changeWhole();
  for (const member of members) draft.delete(member);
}

/** Returns true if it is better to rebuild a collection from the members that stay than to remove `count` members. */
export function shouldRebuild({ size }: Draft, count: number): boolean {
  return count > Math.max(MAX_REPORTED_MEMBERS, size - count);
}
