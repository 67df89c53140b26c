import { SmaltiError, type SyncContext } from '@smalti/core';
import { forwardingTo, isBytes, prependHeader } from '@smalti/core/internal';
import type { ChildMessage, Machine } from './child.ts';

/**
 * The context members that sync sessions and sync providers have in common. The outer context is the one that
 * auto-sync itself receives.
 */
type ParentContext = Pick<
  SyncContext<Machine, ChildMessage>,
  'sendTo' | 'broadcast' | 'start' | 'log' | 'snapshots' | 'maxMessageBytes'
>;

/** The lifecycle state of a child session or provider. */
export interface Lifecycle {
  over: boolean;
  /** True once the strategy has requested an install. */
  installing: boolean;
}

type Callback = (...args: readonly unknown[]) => void;

/**
 * Derives a child strategy's context from the context of auto-sync itself. The derived context tags messages
 * with the child's index. It is revoked when the child's session or provider ends, even if auto-sync
 * continues.
 */
export function childContext<Cx extends ParentContext>(outer: Cx, child: number, life: Lifecycle): never {
  const alive = (): void => {
    if (life.over) throw new SmaltiError('CONTEXT_REVOKED', 'this strategy has been abandoned');
  };
  /**
   * Wraps a method so that its callback, the last argument, is dropped once the child has ended. The runtime
   * checks its result.
   */
  const guarded =
    (target: object, method: Callback): Callback =>
    (...args) => {
      alive();
      const done = args.at(-1) as Callback;
      const guardedDone: Callback = (...results) => (life.over ? undefined : done(...results));
      Reflect.apply(method, target, [...args.slice(0, -1), typeof done === 'function' ? guardedDone : done]);
    };
  const facade = (
    target: object,
    own: Readonly<Record<string, unknown>>,
    calling: readonly string[],
  ): object => {
    // Cache the wrappers, because some methods are called for every chunk of a checkpoint.
    const methods = new Map<string | symbol, { readonly value: unknown; readonly method: unknown }>();
    return new Proxy(Object.create(null) as object, {
      get: (_, key) => {
        alive();
        if (typeof key === 'string' && Object.hasOwn(own, key)) return own[key];
        const value: unknown = Reflect.get(target, key, target);
        if (typeof value !== 'function') return value;
        const known = methods.get(key);
        if (known?.value === value) return known.method;
        const isCalling = calling.includes(String(key));
        const method: unknown = isCalling
          ? forwardingTo([value], guarded(target, value as Callback))
          : value.bind(target);
        methods.set(key, { value, method });
        return method;
      },
      has: (_, key) => Reflect.has(target, key),
    });
  };
  let snapshots: { readonly of: object; readonly shown: object } | null = null;
  const own = {
    sendTo: forwardingTo([outer.sendTo], (peer: never, message: unknown) =>
      outer.sendTo(peer, { child, message }),
    ),
    broadcast: (message: unknown) => outer.broadcast({ child, message }),
    start: (work: never, tag: string) => outer.start(work, `${child}/${tag}`),
    install: (...args: readonly unknown[]) => {
      life.installing = true;
      guarded(outer, Reflect.get(outer, 'install') as Callback)(...args);
    },
    feedCommand: (entry: { readonly command: unknown } | { readonly bytes: Uint8Array }) => {
      // Anything other than a Uint8Array is passed on for the runtime to reject.
      const isOurs = 'bytes' in entry && isBytes(entry.bytes);
      const fed = isOurs ? { bytes: prependHeader(Uint8Array.of(child), entry.bytes) } : entry;
      return Reflect.apply(Reflect.get(outer, 'feedCommand') as (fed: unknown) => unknown, outer, [fed]);
    },
    get log() {
      return facade(outer.log, {}, ['read']);
    },
    get snapshots() {
      const of = outer.snapshots;
      if (of === null) return null;
      if (snapshots?.of !== of) snapshots = { of, shown: facade(of, {}, ['get', 'getMany', 'put']) };
      return snapshots.shown;
    },
    get maxMessageBytes() {
      return outer.maxMessageBytes - 1;
    },
  };
  return facade(outer, own, ['append']) as never;
}

/** Splits a task's tag into the child's index and the child's own tag. */
export function parseTag(tag: string): { readonly child: number; readonly own: string } {
  const at = tag.indexOf('/');
  return { child: Number(tag.slice(0, at)), own: tag.slice(at + 1) };
}
