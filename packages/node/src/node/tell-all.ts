import type { GroupEvent } from '@smalti/raft';

/** Tells all of them what happens in a group, until it ends: each reader of events by itself would cost the group as much. */
export async function tellAll(
  events: AsyncIterable<GroupEvent>,
  listeners: readonly { heard(event: GroupEvent): void }[],
): Promise<void> {
  for await (const event of events) for (const listener of listeners) listener.heard(event);
}
