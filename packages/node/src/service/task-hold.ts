import { serviceOf } from '@smalti/core/internal';
import { ancestryOf } from '@smalti/raft/internal';
import type { TaskHold } from '../view/view.ts';
import type { NodeService } from './node-service.ts';

/**
 * Returns the *hold* on a service's tasks in this node's state, or null if there is none. While a hold is
 * set, as after `smalti restore --hold-tasks`, no task starts. The result has a warning for each member that
 * may run a release which ignores holds. This function never throws.
 */
export function readTaskHold({ machine, group }: NodeService): TaskHold | null {
  if (group === null) return null;
  let since: number | null = null;
  try {
    since = serviceOf(machine)?.stats().heldSince ?? null;
    if (since === null) return null;
    // Holds came with archive layout 2. A group that has switched to it has no blockers, but also refuses
    // older members.
    const warnings = ancestryOf(group)
      .blockers()
      .map(({ id, reason }) =>
        reason === 'old'
          ? `${id} runs release 0.6.0, which ignores the hold and runs tasks while it leads: upgrade it`
          : `${id} is not connected; if it returns with release 0.6.0 and leads, it ignores the hold`,
      );
    return { since, warnings };
  } catch {
    // A node whose state or ancestry cannot be read must still report its status.
    return since === null ? null : { since, warnings: [] };
  }
}
