import type { AnyCheckedMachine, AnyStateMachine } from '@smalti/core';

/** These members of a state machine or a snapshot do not depend on its state. */
const STATELESS_MEMBERS: ReadonlySet<PropertyKey> = new Set([
  'descriptor',
  'signature',
  'version',
  'oldestVersion',
  'commands',
  'queries',
  'results',
  'freshResults',
  'needsPaging',
  'release',
]);

/** The object behind each proxy. A method needs it to reach an argument's private fields, or to find the argument in a `WeakMap`. */
const targetByProxy = new WeakMap<object, object>();

/**
 * Returns the state machine for code that calls it directly, such as a sync strategy. With paging, its members and those of its snapshots
 * throw `OFFLINE` from a failed read until the repair, even if the machine has caught the error.
 */
export function guardedMachine(machine: AnyCheckedMachine): AnyStateMachine {
  return machine.views === null ? machine.inner : createGuardProxy(machine.inner, () => machine.checkReads());
}

function createGuardProxy<T extends object>(inner: T, check: () => void): T {
  // The proxy has a target of its own, because it could not replace the members of a frozen object.
  const proxy = new Proxy(Object.create(inner) as T, {
    get: (_, key) => {
      const isChecked = !STATELESS_MEMBERS.has(key);
      const member: unknown = Reflect.get(inner, key);
      if (typeof member !== 'function') {
        if (isChecked && member !== undefined) check();
        return member;
      }
      if (!isChecked) return member.bind(inner);
      return (...args: unknown[]) => {
        check();
        try {
          const result = Reflect.apply(
            member,
            inner,
            args.map((arg) => targetByProxy.get(arg as object) ?? arg),
          );
          return key === 'createSnapshot' ? createGuardProxy(result, check) : result;
        } finally {
          check();
        }
      };
    },
  });
  targetByProxy.set(proxy, inner);
  return proxy;
}
