/// <reference lib="esnext.disposable" preserve="true" />

import { onAbort, SmaltiError } from '@smalti/core';
import { captureContext } from '@smalti/core-internal';
import { dequal } from 'dequal';
import type { Backend, FeedSubject, LocalCopy, Mirror } from '../backend/state-view.ts';
import { textIn, throwIfError, throwIfFailed, valuesOf } from '../calls/results.ts';
import { addEntry, toText } from '../calls/stored-text.ts';

/** Decodes the values of a collection. `name` identifies a value in the error if it cannot be decoded. */
export interface Decoder {
  fromStored(text: string, name?: string | number): unknown;
}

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
  /** The last snapshot, with the version, the content and the decoded values from which it was built. */
  let snapshot: unknown;
  let builtVersion: unknown;
  let builtContent: unknown;
  let decoded = new Map<string, unknown>();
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
      // A write of the same value, or a reconnection, changes the version but not the content.
      if (!dequal(content, builtContent)) {
        const next = new Map<string, unknown>();
        const decode = (text: string, name?: string | number): unknown =>
          next
            .set(text, next.get(text) ?? decoded.get(text) ?? deepFreeze(values.fromStored(text, name)))
            .get(text);
        const text = textIn(content);
        const texts = valuesOf(content) as readonly string[];
        if (type === 'string') snapshot = text === null ? undefined : decode(text);
        else if (type === 'list') snapshot = deepFreeze(texts.map(decode));
        else
          snapshot = makeReadOnly(
            type === 'set' ? new Set(texts.map((each) => decode(each))) : decodeMap(texts, decode, where),
          );
        builtContent = content;
        decoded = next;
      }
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

function decodeMap(
  flat: readonly string[],
  decode: Decoder['fromStored'],
  where: string,
): Map<string, unknown> {
  const entries = new Map<string, unknown>();
  for (let i = 0; i + 1 < flat.length; i += 2) {
    const key = toText(flat[i] ?? '');
    addEntry(entries, key, decode(flat[i + 1] ?? '', key), where);
  }
  return entries;
}

/**
 * Hides the methods that would change a map or a set, on which `Object.freeze` has no effect. Freezing keeps
 * Vue from wrapping it.
 */
function makeReadOnly(collection: object): object {
  for (const name of ['set', 'add', 'delete', 'clear']) Object.defineProperty(collection, name, {});
  return Object.freeze(collection);
}

/**
 * Freezes arrays and plain objects deeply. Bytes cannot be frozen, and an instance of a class may have to
 * change itself.
 */
function deepFreeze(value: unknown): unknown {
  if (!Object.isFrozen(value) && (Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype))
    for (const each of Object.values(Object.freeze(value) as object)) deepFreeze(each);
  return value;
}
