/**
 * Validates and calls the factories of plugins, for `composeNode` and for the `plugins` option of a
 * ready-made node.
 */

import type { Platform } from '@smalti/core';
import { type ContractName, type PluginDescriptor, SmaltiError, type Transport } from '@smalti/core';
import { checkDescriptor } from '@smalti/core-internal';
import type { PluginFactory, TransportHub } from '../api/plugin-factories.ts';
import type { AnyStateSync } from '../api/sync.ts';
import { checkedLogStore } from '../checked/checked-log-store.ts';
import { checkedSnapshotStore } from '../checked/checked-snapshot-store.ts';
import { checkedTransport } from '../checked/checked-transport.ts';
import { limitClose } from '../checked/slow-calls.ts';

/**
 * The kinds of plugin that a factory opens. `guard` checks an opened plugin, and returns the plugin to use.
 * The results of stores are checked from there on, because offline commands call them without a Raft node.
 * The node itself checks the results of its transport.
 */
export const FACTORY_KINDS = {
  logStore: { contract: 'log-store', example: 'openSqlite', guard: checkedLogStore },
  checkpointStore: { contract: 'snapshot-store', example: 'openChunks', guard: checkedSnapshotStore },
  transport: {
    contract: 'transport',
    example: 'wsTransport',
    guard(transport: Transport, platform: Platform): Transport {
      checkedTransport(transport, platform, () => {});
      return transport;
    },
  },
} as const;
export type FactoryKind = keyof typeof FACTORY_KINDS;

export function isHub(value: unknown): value is TransportHub {
  return typeof Reflect.get(Object(value), 'transport') === 'function';
}

export function descriptorOf(value: unknown): PluginDescriptor | undefined {
  return Reflect.get(Object(value), 'descriptor');
}

/**
 * Returns `value` if it can open a plugin of this kind.
 * @throws RangeError with the rule.
 */
export function checkFactory(kind: FactoryKind, value: unknown): unknown {
  if (typeof value === 'function' || (kind === 'transport' && isHub(value))) return value;
  const { contract, example } = FACTORY_KINDS[kind];
  const rule = `must be a function that opens a ${contract} plugin, such as ${example}`;
  if (typeof value === 'string') throw new RangeError(`${rule}: import the package, and pass its export`);
  if (!(value instanceof Promise) && descriptorOf(value) === undefined) throw new RangeError(rule);
  // If the user called the factory by mistake, with too few arguments, the value is a rejected promise. Its
  // unhandled rejection must not hide the error below.
  if (value instanceof Promise) value.catch(() => {});
  throw new RangeError(`${rule}: pass the function itself, without calling it`);
}

/**
 * Calls a factory, and checks the contract of the result. A plugin that fails the check is closed.
 * @throws SmaltiError `PLUGIN_MISMATCH`, or the error of the factory.
 */
export async function openPlugin<Context extends Platform, Plugin>(
  kind: string,
  contract: ContractName,
  factory: PluginFactory<Context, Plugin>,
  context: Context,
): Promise<Plugin> {
  const guard = Object.values(FACTORY_KINDS).find((each) => each.contract === contract)?.guard;
  try {
    const isClass = /^class\b/.test(Function.prototype.toString.call(factory));
    const plugin: Plugin = isClass
      ? Reflect.construct(factory, [context])
      : await Reflect.apply(factory, undefined, [context]);
    try {
      checkDescriptor(descriptorOf(plugin), contract);
      return guard === undefined ? plugin : (guard(plugin as never, context) as Plugin);
    } catch (error) {
      await closeRefused(kind, plugin, context);
      throw error;
    }
  } catch (error) {
    throw toPluginError(kind, factory, error);
  }
}

/**
 * Closes a plugin that was refused or whose node did not start, so that it keeps neither its lock nor its
 * port. Its `close` may be wrong too. Never rejects.
 */
export function closeRefused(kind: string, plugin: unknown, platform: Platform): Promise<void> {
  const { contract = kind, name = `plugins.${kind}` } = descriptorOf(plugin) ?? {};
  const closing = new Promise<void>((resolve) => {
    const close = async (): Promise<void> => {
      await (plugin as { close(done: () => void): unknown }).close(() => resolve());
      // A store calls `done` itself.
      if (contract === 'transport') resolve();
    };
    close().catch(() => resolve());
  });
  return limitClose(`close of ${name}`, closing, platform);
}

/**
 * Adds the name of the `plugins` option to an error that would not otherwise point the user to that option.
 */
function toPluginError(kind: string, factory: { name: string; length: number }, error: unknown): unknown {
  if (error instanceof SmaltiError && error.code !== 'PLUGIN_MISMATCH') return error;
  const reason = error instanceof Error ? error.message : String(error);
  const advice =
    factory.length > 2 ? `. It takes ${factory.length} arguments, but is called with one object` : '';
  const message = `plugins.${kind}: ${factory.name || 'the function'} failed: ${reason}${advice}`;
  return new SmaltiError('PLUGIN_MISMATCH', message, { cause: error, details: { kind } });
}

function createStrategy(create: () => unknown, position: number): unknown {
  try {
    const strategy = create();
    // A promise is not a valid strategy. Suppress its rejection, which could crash the process before that
    // mistake is reported.
    if (strategy instanceof Promise) strategy.catch(() => {});
    return strategy;
  } catch (error) {
    const rule = `must be a sync strategy, or a function that returns one: it threw ${String(error)}`;
    throw new RangeError(`item ${position} ${rule}`, { cause: error });
  }
}

/**
 * Creates the strategies that are given as functions, so that a mistake is reported before the node touches
 * its directory.
 */
export function createStrategies(value: unknown): readonly AnyStateSync[] {
  if (!Array.isArray(value)) throw new RangeError('must be a list of sync strategies, such as [mirror()]');
  const strategies = value.map((each: unknown, position) => {
    const strategy: unknown =
      typeof each === 'function' ? createStrategy(each as () => unknown, position) : each;
    const descriptor = descriptorOf(strategy);
    if (descriptor === undefined) {
      throw new RangeError(
        `item ${position} must be a sync strategy, or a function that returns one: it has no descriptor`,
      );
    }
    checkDescriptor(descriptor, 'state-sync');
    return strategy as AnyStateSync;
  });
  const twice = strategies.find(({ name }, at) => strategies.findIndex((each) => each.name === name) < at);
  if (twice !== undefined) throw new RangeError(`has two strategies named ${twice.name}; remove one`);
  return strategies;
}
