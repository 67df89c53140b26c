import type { GroupLog, LogStore, PeerId, SmaltiError } from '@smalti/core';
import { type ChildOptions, packError, type Reply, type Request } from './protocol.ts';

/**
 * Opens the child process's store. `directory` exists and belongs to this store alone, but a killed process may have used it
 * before. `options` is the value passed to the factory.
 */
export type OpenLogStore = (directory: string, node: PeerId, options: unknown) => Promise<LogStore>;

/**
 * Opens a log store and serves the requests of `childProcessLogStore` until the process is killed. The child program needs only
 * this call.
 *
 * @example
 * ```ts
 * import { serveLogStore } from '@smalti/compliance/child-process';
 * import type { LogStore, PeerId } from '@smalti/core';
 *
 * declare function openMyStore(directory: string, node: PeerId): Promise<LogStore>;
 * serveLogStore((directory, node) => openMyStore(directory, node));
 * ```
 */
export function serveLogStore(open: OpenLogStore): void {
  // Exit when the parent is gone.
  process.on('disconnect', () => process.exit());
  const { directory, node, options } = JSON.parse(process.argv[2] ?? '{}') as ChildOptions;
  new Promise<LogStore>((resolve) => resolve(open(directory, node, options))).then(serve, (error: unknown) =>
    sendReply({ type: 'refused', error: packError(error) }),
  );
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
    const { id, target, kind, name, args } = message as Request;
    const callback = (error: SmaltiError | null, given: unknown): void => {
      const opened = error === null && name === 'openGroup';
      const value = opened ? keep(given as GroupLog) : given;
      sendReply({ type: 'done', id, error: error === null ? null : packError(error), value });
    };
    try {
      const object = objects.get(target);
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
  sendReply({ type: 'opened', facts: { descriptor, identity, durable } });
}
