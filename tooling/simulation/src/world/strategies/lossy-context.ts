import { type AnyStateMachine, type Index, SmaltiError, type SyncSessionContext } from '@smalti/core';
import { overrideContext } from '@smalti/sync-kit';

type Context = SyncSessionContext<AnyStateMachine, unknown>;

/**
 * The fraction of writes and commits that are lost, and the fraction of those losses at which the wrapper
 * gives up.
 */
const LOSS_SHARE = 0.4;
const GIVE_UP_SHARE = 0.1;

/**
 * Simulates a faulty third-party wrapper around a strategy's context. It drops entries, commits too far, and
 * sometimes runs out of capacity. The wrapped strategy must tolerate this.
 */
export function lossyContext(cx: Context): Context {
  const happens = (share: number): boolean => cx.random.next() < share;
  return overrideContext<Context>(cx, {
    append: (entries, done) => {
      if (!happens(LOSS_SHARE)) cx.append(entries, done);
      else if (happens(GIVE_UP_SHARE)) cx.append([], () => done(new SmaltiError('STORAGE_FULL', 'planted')));
      else cx.append([], done);
    },
    setCommitted: (at) => {
      if (!happens(LOSS_SHARE)) cx.setCommitted(at);
      else if (happens(GIVE_UP_SHARE)) throw new Error('planted');
      else cx.setCommitted({ ...at, index: (cx.ceiling + 1) as Index });
    },
  });
}
