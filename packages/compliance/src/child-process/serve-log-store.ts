import { join } from 'node:path';
import { inspect } from 'node:util';
import type { Disk, GroupId, GroupLog, LogStore, PeerId, SmaltiError } from '@smalti/core';
import { type NodePlatform, nodePlatform, openDisk } from '@smalti/platform-node';
import { type ChildOptions, packError, RECORD_TARGET, type Reply, type Request } from './protocol.ts';

/**
 * On a failing disk, the process outlives an uncaught error by this long. A library may reject a promise of
 * its own besides failing the write, and an immediate end would hide whether the store acknowledges that
 * write.
 */
const UNCAUGHT_GRACE_MS = 2000;
let isDiskFailing = false;

/**
 * Opens the child process's store. `directory` exists and belongs to this store alone, but a killed process
 * may have used it before. `options` is the field `options` that was passed to `childProcessLogStore`.
 */
export type OpenLogStore = (directory: string, node: PeerId, options: unknown) => Promise<LogStore>;

/**
 * The object that a node passes to `plugins.logStore`. It includes the `node`, `scheduler` and `random` that
 * `storeOver` needs.
 */
export interface ServedStoreContext extends NodePlatform {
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
  // Exit when the parent is gone.
  process.on('disconnect', () => process.exit());
  // The parent kills this process when it receives the error, so the error always arrives before the exit.
  process.on('uncaughtException', (error) => {
    const report = (): void => sendReply({ type: 'threw', text: inspect(error) });
    if (isDiskFailing) setTimeout(report, UNCAUGHT_GRACE_MS);
    else report();
  });
  openServedStore(store, JSON.parse(process.argv[2] ?? '{}') as ChildOptions).then(serve, (error: unknown) =>
    sendReply({ type: 'refused', error: packError(error) }),
  );
}

async function openServedStore(
  store: ServedLogStore | OpenLogStore,
  { directory, node, options }: ChildOptions,
): Promise<LogStore> {
  if (typeof store === 'function') return await store(directory, node, options);
  const place = { directory, disk: await openDisk(directory), file: join(directory, 'log.db') };
  return await store.open({ ...nodePlatform(), ...place, node, accept() {}, progress() {} }, options);
}

function sendReply(reply: Reply): void {
  process.send?.(reply);
}

function serve(store: LogStore): void {
  const objects = new Map<number, LogStore | GroupLog>([[0, store]]);
  const keep = (log: GroupLog): number => {
    objects.set(objects.size, log);
    return objects.size - 1;
  };
  store.onFault((error) => sendReply({ type: 'fault', error: packError(error) }));
  process.on('message', (message) => {
    const { id, target, kind, name, args, isLast } = message as Request;
    ({ isDiskFailing } = message as Request);
    const callback = (error: SmaltiError | null, given: unknown): void => {
      if (isLast && error === null) process.kill(process.pid, 'SIGKILL');
      const opened = error === null && name === 'openGroup';
      const value = opened ? keep(given as GroupLog) : given;
      sendReply({ type: 'done', id, error: error === null ? null : packError(error), value });
    };
    try {
      const object = target === RECORD_TARGET ? store.record : objects.get(target);
      const member: unknown = object === undefined ? undefined : Reflect.get(object, name, object);
      if (kind !== 'get' && typeof member !== 'function') throw new TypeError(`unknown request ${name}`);
      const call = member as (...given: readonly unknown[]) => unknown;
      let value = member;
      if (kind === 'call') value = call.apply(object, [...args]);
      if (kind === 'submit') value = void call.apply(object, [...args, callback]);
      sendReply({ type: 'answer', id, error: null, value });
    } catch (error) {
      sendReply({ type: 'answer', id, error: packError(error), value: undefined });
    }
  });
  const { descriptor, identity, durable } = store;
  sendReply({
    type: 'opened',
    facts: { descriptor, identity, durable },
    pid: process.pid,
    hasRecord: store.record !== undefined,
  });
}
