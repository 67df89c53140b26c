import { type AnyStateMachine, type Index, SmaltiError, type SyncSessionContext } from '@smalti/core';
import { overrideContext } from '@smalti/sync-kit';

type Context = SyncSessionContext<AnyStateMachine, unknown>;

/** The fraction of writes and commits that are lost, and the fraction of those losses at which the wrapper gives up. */
const LOST = 0.4;
const GIVEN_UP = 0.1;

/**
 * Simulates a faulty third-party wrapper around a strategy's context. It drops entries, commits too far, and sometimes runs out of
 * capacity. The wrapped strategy must tolerate this.
 */
export function lossy(cx: Context): Context {
  const happens = (share: number): boolean => cx.random.next() < share;
  return overrideContext<Context>(cx, {
    append: (entries, done) => {
      if (!happens(LOST)) cx.append(entries, done);
      else if (happens(GIVEN_UP)) cx.append([], () => done(new SmaltiError('STORAGE_FULL', 'planted')));
      else cx.append([], done);
    },
    setCommitted: (at) => {
      if (!happens(LOST)) cx.setCommitted(at);
      else if (happens(GIVEN_UP)) throw new Error('planted');
      else cx.setCommitted({ ...at, index: (cx.ceiling + 1) as Index });
    },
  });
}
