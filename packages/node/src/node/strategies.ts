import { autoSync } from '@smalti/auto-sync';
import type { JoinOptions } from '@smalti/raft';
import type { SyncChoice } from '../settings/index.ts';
import type { Plugins } from './parts.ts';

/**
 * How nodes of this server catch up. Part of the group's identity: all nodes have the same; what they try first is each
 * node's own.
 */
export function strategies(
  plugins: Plugins,
  choice: SyncChoice = 'auto',
): JoinOptions<never, never, never>['sync'] {
  const [replay, snapshot] = [plugins.strategies.replay(), plugins.strategies.snapshot()];
  if (choice === 'auto') return [autoSync([replay, snapshot])];
  return [autoSync(choice === 'replay' ? [replay, snapshot] : [snapshot, replay], { choose: 'first' })];
}
