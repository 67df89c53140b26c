import { type AnyStateMachine, SmaltiError } from '@smalti/core';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';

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

/** These methods of the contract change or free the state, so only the runtime may call them. */
const MUTATING_METHODS: ReadonlySet<PropertyKey> = new Set([
  'apply',
  'applyBatch',
  'beginBatch',
  'endBatch',
  'tick',
  'timeJumped',
  'setCalendarLead',
  'installSnapshot',
  'openSnapshot',
  'close',
]);
const MUTATING_SNAPSHOT_METHODS: ReadonlySet<PropertyKey> = new Set(['stored']);

/**
 * The object behind each proxy. A method needs it to reach an argument's private fields, or to find the
 * argument in a `WeakMap`.
 */
const targetByProxy = new WeakMap<object, object>();

/**
 * Returns the state machine for a sync strategy. The contract's mutating methods throw `SYNC_REFUSED`.
 *
 * A paged machine can fail to read a chunk, and may catch that error. Until the chunk is repaired, all
 * members of the machine and of its snapshots throw `OFFLINE`.
 */
export function guardedMachine(machine: AnyCheckedMachine): AnyStateMachine {
  return createGuardProxy(machine.inner, MUTATING_METHODS, machine);
}

function createGuardProxy<T extends object>(
  inner: T,
  refused: ReadonlySet<PropertyKey>,
  machine: AnyCheckedMachine,
): T {
  const call = (key: PropertyKey, method: (...args: unknown[]) => unknown, args: unknown[]): unknown => {
    if (refused.has(key)) throw readOnlyError(String(key));
    const originals = args.map((arg) => targetByProxy.get(arg as object) ?? arg);
    if (STATELESS_MEMBERS.has(key)) return Reflect.apply(method, inner, originals);
    machine.checkReads();
    try {
      const result = Reflect.apply(method, inner, originals);
      if (key === 'createSnapshot' && machine.views !== null)
        return createGuardProxy(result as object, MUTATING_SNAPSHOT_METHODS, machine);
      return result === inner ? proxy : result;
    } finally {
      machine.checkReads();
    }
  };
  const get = (key: PropertyKey): unknown => {
    const member: unknown = Reflect.get(inner, key);
    if (member === undefined || key === 'constructor') return member;
    if (typeof member === 'function')
      return new Proxy(member as () => unknown, { apply: (method, _, args) => call(key, method, args) });
    if (!STATELESS_MEMBERS.has(key)) machine.checkReads();
    return member;
  };
  // The proxy has a target of its own, because it could not replace the members of a frozen object.
  const proxy: T = new Proxy(Object.create(inner) as T, {
    get: (_, key) => get(key),
    set: (_, key, value) => Reflect.set(inner, key, value),
    getPrototypeOf: () => Reflect.getPrototypeOf(inner),
    ownKeys: () => Reflect.ownKeys(inner),
    getOwnPropertyDescriptor: (_, key) => {
      const own = Reflect.getOwnPropertyDescriptor(inner, key);
      return own && { get: () => get(key), enumerable: own.enumerable === true, configurable: true };
    },
  });
  targetByProxy.set(proxy, inner);
  return proxy;
}

function readOnlyError(method: string): SmaltiError {
  const text = `a sync strategy cannot call ${method}, because context.machine is read-only: in a session, use context.install for an agreed checkpoint, and context.append for entries`;
  return new SmaltiError('SYNC_REFUSED', text, { details: { method } });
}
