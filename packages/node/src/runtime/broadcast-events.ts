import type { GroupEvent } from '@smalti/raft';

/**
 * Passes each group event to all listeners until the group ends. They share one subscription, because each
 * subscription has a cost for the group.
 */
export async function broadcastEvents(
  events: AsyncIterable<GroupEvent>,
  listeners: readonly { heard(event: GroupEvent): void }[],
): Promise<void> {
  for await (const event of events) for (const listener of listeners) listener.heard(event);
}
