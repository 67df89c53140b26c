import {
  EntryKind,
  type GroupLog,
  type Index,
  type LogStore,
  type StoreCallback,
  type Term,
  toClusterId,
  toGroupId,
  toPeerId,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { nodeHasher, nodePlatform } from '@smalti/platform-node';
import { openSqlite } from '../src/index.ts';

export const NODE = toPeerId('n1');
export const GROUP = toGroupId('ab'.repeat(32));
const framer = new Framer(toClusterId('cd'.repeat(16)), nodeHasher);

export function awaitCallback<T>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}

/** Commands `first` to `last`, inclusive. */
export function commands(first: number, last: number, bytes = 100) {
  const drafts = Array.from({ length: last - first + 1 }, (_, i) => ({
    kind: EntryKind.command,
    payload: new Uint8Array(bytes).fill(first + i),
  }));
  return framer.seal(drafts, first as Index, 1 as Term, 0);
}

export function open(file: string): Promise<LogStore> {
  return openSqlite({ ...nodePlatform(), file, node: NODE });
}

export function openLog(store: LogStore): Promise<GroupLog> {
  return awaitCallback((done) => store.openGroup(GROUP, done));
}
