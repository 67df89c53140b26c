import type { GroupId, GroupLog, LogStore, LogWrite, SmaltiError, StoreCallback } from '@smalti/core';
import type { StoredLog } from '../observe/log-mirror.ts';
import type { Oracle } from '../observe/oracle.ts';
import type { CrashPoints } from './crash-points.ts';

/** Wraps a node's log store and reports one group's writes to `oracle` while the process lives. */
export function observedStore(
  store: LogStore,
  node: string,
  oracle: Oracle,
  traps: CrashPoints,
  alive: () => boolean,
  of: GroupId,
): LogStore {
  return {
    descriptor: store.descriptor,
    identity: store.identity,
    get groups() {
      return store.groups;
    },
    durable: store.durable,
    ...(store.record === undefined ? {} : { record: store.record }),
    openGroup: (group: GroupId, done: StoreCallback<GroupLog>) =>
      store.openGroup(group, (error, log) =>
        done(error, error === null && group === of ? observedLog(log, node, oracle, traps, alive) : log),
      ),
    onFault: (listener) => store.onFault(listener),
    close: (done) => store.close(done),
  };
}

function toStoredLog({ base, last, terms, hardState, configurations }: GroupLog): StoredLog {
  return { base, last: last.index, terms, hard: hardState, configurations };
}

function observedLog(
  log: GroupLog,
  node: string,
  oracle: Oracle,
  traps: CrashPoints,
  alive: () => boolean,
): GroupLog {
  oracle.opened(node, toStoredLog(log));
  const settled = (write: LogWrite, error: SmaltiError | null): void => {
    if (error === null) oracle.persisted(node, write);
    else oracle.refusedWrite(node, toStoredLog(log));
  };
  return {
    group: log.group,
    get hardState() {
      return log.hardState;
    },
    get base() {
      return log.base;
    },
    get last() {
      return log.last;
    },
    get terms() {
      return log.terms;
    },
    get configurations() {
      return log.configurations;
    },
    get bytes() {
      return log.bytes;
    },
    termAt: (index) => log.termAt(index),
    write: (write, done) => {
      log.write(write, (error) => {
        settled(write, error);
        done(error);
      });
      if (alive()) oracle.wrote(node, write);
    },
    read: (first, last, maxBytes, done) => log.read(first, last, maxBytes, done),
    prunePrefix: (through, done) => {
      if (alive()) oracle.pruning(node, through);
      log.prunePrefix(through, (error) => {
        // When the disk is full, the log rejects pruning too, and keeps its previous base.
        if (error !== null) oracle.mirror(node).base = log.base;
        done(error);
      });
    },
    resetTo: (cursor, hardState, configuration, done) => {
      if (alive()) traps.installing(node, 'before the reset');
      log.resetTo(cursor, hardState, configuration, (error) => {
        if (error === null) oracle.resetCompleted(node, cursor, hardState);
        else oracle.refusedWrite(node, toStoredLog(log));
        if (error === null) traps.installing(node, 'after the reset');
        if (alive()) done(error);
      });
      if (alive()) oracle.resetting(node, cursor, toStoredLog(log));
    },
    probe: (bytes, done) =>
      log.probe(bytes, (error) => {
        if (error === null) oracle.spaceFreed(node);
        done(error);
      }),
    close: (done) => log.close(done),
  };
}
