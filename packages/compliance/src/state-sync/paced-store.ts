import type { Clock, GroupId, GroupLog, LogStore, LogWrite, StoreCallback } from '@smalti/core';

/** Wraps a store so that writes take time, and each opened log is passed to `opened`. */
export function pacedStore(
  store: LogStore,
  clock: Pick<Clock, 'now' | 'setTimer'>,
  msPerKib: number,
  opened: (log: GroupLog) => void,
): LogStore {
  const openGroup = (group: GroupId, done: StoreCallback<GroupLog>): void =>
    store.openGroup(group, (error, log) => {
      if (error !== null) {
        done(error, log);
        return;
      }
      opened(log);
      done(null, msPerKib === 0 ? log : pacedLog(log, clock, msPerKib));
    });
  return withOverrides(store, { openGroup });
}

function pacedLog(log: GroupLog, clock: Pick<Clock, 'now' | 'setTimer'>, msPerKib: number): GroupLog {
  let free = 0;
  const write = (change: LogWrite, done: StoreCallback): void => {
    const bytes = (change.entries ?? []).reduce((sum, { frame }) => sum + frame.length, 0);
    free = Math.max(free, clock.now()) + Math.ceil((bytes / 1024) * msPerKib);
    const at = free;
    // Keep the callbacks in submission order.
    log.write(change, (error, value) => void clock.setTimer(at - clock.now(), () => done(error, value)));
  };
  return withOverrides(log, { write });
}

/** Returns a proxy for `target` with some members replaced. */
function withOverrides<T extends object>(target: T, members: Partial<T>): T {
  return new Proxy(target, {
    get: (_, name) => {
      if (Object.hasOwn(members, name)) return members[name as keyof T];
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
