import { join } from 'node:path';
import type { Disk, GroupId, LogStore, PeerId, Platform } from '@smalti/core';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { type ChildOptions, packError, RECORD_TARGET } from './protocol.ts';
import { sendReply, serveStore } from './serve-store.ts';

/**
 * Opens the child process's store. `directory` exists and belongs to this store alone, but a killed process
 * may have used it before. `options` is the field `options` that was passed to `childProcessLogStore`.
 */
export type OpenLogStore = (directory: string, node: PeerId, options: unknown) => Promise<LogStore>;

/**
 * The object that a node passes to `plugins.logStore`. It includes the `node`, `scheduler` and `random` that
 * `storeOver` needs.
 */
export interface ServedStoreContext extends Platform {
  readonly node: PeerId;
  /** The directory exists and belongs to this store alone, but a killed process may have used it before. */
  readonly directory: string;
  /** The same directory, through the `Disk` port. */
  readonly disk: Disk;
  /** A path in that directory, for a store that needs one file. */
  readonly file: string;
  /** Does nothing: in this suite, the store may hold any groups. */
  readonly accept: (groups: readonly GroupId[]) => void;
  /** Does nothing: this suite ignores the store's progress reports. */
  readonly progress: (done: number, all: number) => void;
}

/** A store that is opened as a node opens it. */
export interface ServedLogStore {
  /**
   * The function that users pass as `plugins.logStore`. `options` is the field `options` that was passed to
   * `childProcessLogStore`.
   */
  readonly open: (context: ServedStoreContext, options: unknown) => LogStore | Promise<LogStore>;
}

/**
 * Opens a log store and serves the requests of `childProcessLogStore` until the process is killed. The child
 * program needs only this call. Pass `{ open }` to get the platform's ports, or a plain function if the store
 * needs only a directory and a node id.
 *
 * @example
 * ```ts
 * import { serveLogStore } from '@smalti/compliance/child-process';
 * import { type LogMedium, storeOver } from '@smalti/core/storage';
 *
 * declare function myMedium(directory: string): LogMedium;
 * const plugin = { name: 'my-store', version: '1.0.0' };
 * serveLogStore({ open: (context) => storeOver(myMedium(context.directory), { ...context, plugin }) });
 * ```
 */
export function serveLogStore(store: ServedLogStore | OpenLogStore): void {
  serveStore(async (options, objects) => {
    const opened = await openServedStore(store, options);
    const { descriptor, identity, durable, record } = opened;
    opened.onFault((error) => sendReply({ type: 'fault', error: packError(error) }));
    objects.set(0, opened);
    if (record !== undefined) objects.set(RECORD_TARGET, record);
    return { properties: { descriptor, identity, durable }, hasRecord: record !== undefined };
  });
}

async function openServedStore(
  store: ServedLogStore | OpenLogStore,
  { directory, node, options }: ChildOptions,
): Promise<LogStore> {
  if (typeof store === 'function') return await store(directory, node, options);
  const place = { directory, disk: await openDisk(directory), file: join(directory, 'log.db') };
  return await store.open({ ...nodePlatform(), ...place, node, accept() {}, progress() {} }, options);
}
