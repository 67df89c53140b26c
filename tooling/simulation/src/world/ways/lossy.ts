import { type AnyStateMachine, type Index, SmaltiError, type SyncSessionContext } from '@smalti/core';
import { alteredContext } from '@smalti/sync-kit';

type Context = SyncSessionContext<AnyStateMachine, unknown>;

/** Of what is to be written, and to be committed: the share that gets lost, and of that the share for which the shell gives up. */
const LOST = 0.4;
const GIVEN_UP = 0.1;

/**
 * The context as somebody's shell around a way to catch up hands it on: it loses entries that are to be written, commits beyond what it
 * may, and now and then has no room of its own. The way within has to get along with that.
 */
export function lossy(cx: Context): Context {
  const happens = (share: number): boolean => cx.random.next() < share;
  return alteredContext<Context>(cx, {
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
