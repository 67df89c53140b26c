import { autoSync } from '@smalti/auto-sync';
import type { JoinOptions } from '@smalti/raft';
import type { SyncChoice } from '../settings/index.ts';
import type { Plugins } from './parts.ts';

/** Returns the node's sync strategies. The set is part of the group id, so all nodes share it, but each may prefer another strategy. */
export function strategies(
  plugins: Plugins,
  choice: SyncChoice = 'auto',
): JoinOptions<never, never, never>['sync'] {
  const [replay, snapshot] = [plugins.strategies.replay(), plugins.strategies.snapshot()];
  if (choice === 'auto') return [autoSync([replay, snapshot])];
  return [autoSync(choice === 'replay' ? [replay, snapshot] : [snapshot, replay], { choose: 'first' })];
}
