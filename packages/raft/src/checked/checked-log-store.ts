import type { Entry, GroupLog, Index, LogStore, NodeRecord, StoreCallback, Term } from '@smalti/core';
import { PluginMismatch } from '@smalti/core';
import {
  BYTES,
  COUNT,
  entryRangeShape,
  FLAG,
  fields,
  IDENTITY,
  LOG_METADATA,
  listOf,
  NUMBER,
  optional,
  STRING,
  synchronous,
  withShape,
} from '@smalti/core/internal';
import { checkDescriptor } from '@smalti/core-internal';
import { bindMethod, callPlugin, type GuardPorts, PluginGuard, toPluginError } from './plugin-guard.ts';
import { StoreMethod, watchFaults } from './store-calls.ts';

const checkedStores = new WeakSet<LogStore>();

/**
 * Returns a log store that calls `store` and checks all its results. A missing method, a throw, a rejection,
 * a result of the wrong shape or a `done` that is never called gives a fatal error that names the method.
 * Calls and callbacks are passed on without delay. A store that this function has returned is returned as it
 * is.
 *
 * @throws PluginMismatch if the descriptor or a property is invalid.
 */
export function checkedLogStore(store: LogStore, ports: GuardPorts): LogStore {
  if (checkedStores.has(store)) return store;
  const { descriptor } = store;
  checkDescriptor(descriptor, 'log-store');
  const guard = new PluginGuard(descriptor, ports);
  bindMethod(store, 'onFault', guard.nameOf('onFault'));
  const groups = guard.wrapProperty(store, '', 'groups', listOf(STRING));
  const [openGroup, close] = [
    new StoreMethod(guard, store, '', 'openGroup'),
    new StoreMethod(guard, store, '', 'close'),
  ];
  const checked: LogStore = {
    descriptor,
    identity: guard.wrapProperty(store, '', 'identity', IDENTITY)(),
    durable: guard.wrapProperty(store, '', 'durable', FLAG)(),
    get groups() {
      return groups();
    },
    ...(store.record ? { record: checkedRecord(store.record, guard) } : {}),
    openGroup: (group, done) =>
      openGroup.call([group], done, (log, method) => {
        try {
          return checkedLog(log, method, guard);
        } catch (error) {
          guard.violated(toPluginError(method, error));
          // The caller never gets this log, and the store may not close while it is open.
          new StoreMethod(guard, Object(log), 'log.', 'close').call([], () => {});
          throw error;
        }
      }),
    onFault: (listener) => watchFaults(guard, store, listener),
    close: (done) => close.call([], done),
  };
  checkedStores.add(checked);
  return checked;
}

function checkedRecord(record: NodeRecord, guard: PluginGuard): NodeRecord {
  const bytes = guard.wrapProperty(record, 'record.', 'bytes', optional(BYTES));
  const replace = new StoreMethod(guard, record, 'record.', 'replace');
  return {
    get bytes() {
      return bytes();
    },
    replace: (next, done) => replace.call([next], done),
  };
}

function checkedLog(log: GroupLog, openGroup: string, guard: PluginGuard): GroupLog {
  withShape(log, fields({ last: LOG_METADATA.last }), openGroup, 'gave');
  const metadata = <Key extends keyof typeof LOG_METADATA>(key: Key) =>
    guard.wrapProperty(log, 'log.', key, LOG_METADATA[key]);
  const method = (key: keyof GroupLog) => new StoreMethod(guard, log, 'log.', key);
  const [base, last, terms] = [metadata('base'), metadata('last'), metadata('terms')];
  const [configurations, hardState] = [metadata('configurations'), metadata('hardState')];
  const bytes = guard.wrapProperty(log, 'log.', 'bytes', NUMBER);
  const [write, read, resetTo] = [method('write'), method('read'), method('resetTo')];
  const [prunePrefix, probe, close] = [method('prunePrefix'), method('probe'), method('close')];
  const termAt = guard.wrapQuery<[Index], Term | undefined>(
    log,
    'log.',
    'termAt',
    optional(COUNT),
    () => undefined,
  );
  // A restore decides by `termAt` whether it keeps the log, so a wrong one must be found before.
  const name = guard.nameOf('log.termAt');
  const term = callPlugin(name, () => bindMethod(log, 'termAt', name).call(log, last().index));
  withShape(synchronous(term, name), optional(COUNT), name);
  const inOrder = createCallbackOrderer(guard);
  return {
    group: log.group,
    get base() {
      return base();
    },
    get last() {
      return last();
    },
    get terms() {
      return terms();
    },
    get configurations() {
      return configurations();
    },
    get hardState() {
      return hardState();
    },
    get bytes() {
      return bytes();
    },
    termAt: (index) => termAt(index) ?? undefined,
    write: (batch, done) => write.call([batch], inOrder(done)),
    resetTo: (cursor, state, configuration, done) =>
      resetTo.call([cursor, state, configuration], inOrder(done)),
    read(first, through, maxBytes, done) {
      const baseBefore = base().index;
      read.call<readonly Entry[]>([first, through, maxBytes], done, (entries, method) => {
        // The store clamps the range to the log, whose base can move in either direction during the read.
        const latestStart = Math.max(baseBefore, base().index) + 1;
        return withShape(entries, entryRangeShape(first, latestStart, through), method, 'gave');
      });
    },
    prunePrefix: (through, done) => prunePrefix.call([through], done),
    probe: (size, done) => probe.call([size], done),
    close: (done) => close.call([], done),
  };
}

/**
 * Returns a function that wraps the callbacks of a log's writes, so that a success is delivered only after
 * all earlier writes have ended. The engine takes a completed write as proof that all earlier ones are on
 * disk.
 */
function createCallbackOrderer(guard: PluginGuard): (done: StoreCallback) => StoreCallback {
  const pending: { readonly done: StoreCallback; state: 'writing' | 'written' | 'failed' }[] = [];
  return (done) => {
    const write: (typeof pending)[number] = { done, state: 'writing' };
    pending.push(write);
    return (error) => {
      write.state = error === null ? 'written' : 'failed';
      if (error !== null) {
        if (pending.slice(pending.indexOf(write)).some(({ state }) => state === 'written')) {
          const method = guard.nameOf('log.write');
          const text = `${method} failed after a later write had succeeded, but writes must complete in submission order`;
          guard.violated(new PluginMismatch('PLUGIN_MISMATCH', text, { cause: error, details: { method } }));
        }
        done(guard.violation ?? error);
      }
      while (pending.length > 0 && pending[0]?.state !== 'writing') {
        const next = pending.shift();
        if (next?.state === 'written') next.done(guard.violation);
      }
    };
  };
}
