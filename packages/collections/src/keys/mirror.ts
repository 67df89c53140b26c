/// <reference lib="esnext.disposable" preserve="true" />

import { onAbort, SmaltiError } from '@smalti/core';
import { captureContext } from '@smalti/core-internal';
import type { Backend, FeedSubject, LocalCopy, Mirror } from '../backend/state-view.ts';
import { textIn, throwIfError, throwIfFailed, valuesOf } from '../calls/results.ts';
import { type Decoder, SnapshotBuilder } from './snapshot-builder.ts';

/** Returns the mirror of a copy. A change costs no copying until the next call of `getSnapshot`. */
export function createMirror(
  { client, where }: { readonly client: Backend; readonly where: string },
  type: FeedSubject['type'],
  values: Decoder,
  copy: Required<LocalCopy>,
): Mirror {
  const closed = new AbortController();
  const { ended } = client;
  const ends = [ended, closed.signal];
  const close = (): void => {
    closed.abort();
    copy.close();
  };
  const builder = new SnapshotBuilder(type, values, where);
  /** The last snapshot, and the version from which it was built. */
  let snapshot: unknown;
  let builtVersion: unknown;
  return {
    get ageMs() {
      return copy.ageMs;
    },
    getSnapshot() {
      if (ends.some((each) => each?.aborted)) {
        throwIfFailed({ ended });
        throw new SmaltiError('GROUP_CLOSED', `the mirror of ${where} has closed`);
      }
      const version = copy.version();
      if (version === builtVersion) return snapshot;
      const content = throwIfError(copy.read(), where);
      const text = textIn(content);
      snapshot = builder.build(text === null ? (valuesOf(content) as readonly string[]) : [text]);
      builtVersion = version;
      return snapshot;
    },
    subscribe(listener) {
      const runInContext = captureContext();
      // The listener runs in a microtask, so that it never sees or disturbs an update in progress.
      const notify = (): void => {
        Promise.resolve()
          .then(() => stops.length > 0 && runInContext(listener))
          .catch((error) => client.logger.warn(`a listener of ${where} threw: ${error}`, {}));
      };
      const stops = [copy.changed(notify), onAbort(ends, notify)];
      return () => {
        for (const stop of stops.splice(0)) stop();
      };
    },
    close,
    [Symbol.dispose]: close,
  };
}
