import { resolve } from 'node:path';
import { onAbort, SmaltiError } from '@smalti/core';
import { abortedError } from '@smalti/core-internal';
import { clearTimeout, setTimeout } from '@smalti/platform-node/internal';
import { settingName } from '../settings/schema.ts';
import type { AllSettings } from '../settings/settings.ts';

/** How long a start waits for an aborted one to release its directory and ports. */
const MAX_RELEASE_WAIT_MS = 5_000;
const PORT_SETTINGS = ['listen', 'resp', 'http'] as const;

/**
 * The starts of this process that were aborted during their state machine's `open`. Each keeps its directory
 * and ports until `open` has settled, and its promise resolves when it has released them.
 */
const abortedStarts = new Map<AllSettings, Promise<void>>();

/** Records an aborted start, until `ended` settles. */
export function recordAbortedStart(settings: AllSettings, ended: Promise<unknown>): void {
  const forget = (): void => void abortedStarts.delete(settings);
  abortedStarts.set(settings, ended.then(forget, forget));
}

/**
 * Waits until no aborted start of this process holds the directory or a port of `settings`.
 * @throws SmaltiError `STORAGE_LOCKED` or `ADDRESS_IN_USE` if that takes too long, `ABORTED`.
 */
export async function awaitAbortedStarts(settings: AllSettings, signal?: AbortSignal): Promise<void> {
  for (const [earlier, released] of abortedStarts) {
    const shared = findConflictingSetting(earlier, settings);
    if (shared === undefined) continue;
    const text =
      `${settingName(settings, shared)} ${settings[shared]} is still held by an aborted start in this process, because the open ` +
      `function of its state machine has not settled after another ${MAX_RELEASE_WAIT_MS} ms: make open settle when the signal aborts, or try again later`;
    let stopWaiting = (): void => {};
    await new Promise<void>((done, reject) => {
      const code = shared === 'data' ? 'STORAGE_LOCKED' : 'ADDRESS_IN_USE';
      const timer = setTimeout(() => reject(new SmaltiError(code, text)), MAX_RELEASE_WAIT_MS);
      const unlisten = onAbort([signal], () => reject(abortedError()));
      stopWaiting = () => {
        clearTimeout(timer);
        unlisten();
      };
      void released.then(done);
    }).finally(stopWaiting);
  }
}

/** Returns the setting by which two nodes need the same directory or port. */
function findConflictingSetting(a: AllSettings, b: AllSettings) {
  if (a.data !== '' && b.data !== '' && resolve(a.data) === resolve(b.data)) return 'data';
  return PORT_SETTINGS.find((key) => {
    const address = b[key];
    return address && !address.endsWith(':0') && PORT_SETTINGS.some((other) => a[other] === address);
  });
}
