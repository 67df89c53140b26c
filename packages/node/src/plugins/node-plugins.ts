import { type PluginDescriptor, SmaltiError } from '@smalti/core';
import { checkDescriptor } from '@smalti/core/internal';
import type { Platform } from '@smalti/raft';
import {
  descriptorOf,
  OPENED_PLUGIN_CHECKS,
  PLUGIN_KINDS,
  type PluginFactory,
  type PluginKindName,
  type Plugins,
} from './kinds.ts';

/** How long a plugin that was refused may take to close. */
const MAX_CLOSE_MS = 5_000;

/** A plugin that a node uses, as the status lists it. */
export interface PluginStatus {
  /** The field of the `plugins` option, such as `logStore`. */
  readonly kind: string;
  /** The name of the package. */
  readonly name: string;
  readonly version: string;
}

/** The plugins of one node: the configured values, and the descriptors of the plugins in use. */
export class NodePlugins {
  readonly given: Plugins;
  readonly #inUse = new Map<string, readonly unknown[]>();

  /** For each kind of plugin, a later layer overrides an earlier one. */
  constructor(...layers: readonly (Plugins | undefined)[]) {
    const entries = layers.flatMap((layer) => Object.entries(layer ?? {}));
    this.given = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  }

  /**
   * Calls a factory, checks the contract of the result, and lists the result in the status.
   * @throws SmaltiError `PLUGIN_MISMATCH`, or what the factory throws.
   */
  async open<Context, Plugin>(
    kind: PluginKindName,
    factory: PluginFactory<Context, Plugin>,
    context: Context,
  ): Promise<Plugin> {
    try {
      const isClass = /^class\b/.test(Function.prototype.toString.call(factory));
      const plugin: Plugin = isClass
        ? Reflect.construct(factory, [context])
        : await Reflect.apply(factory, undefined, [context]);
      checkDescriptor(descriptorOf(plugin), PLUGIN_KINDS[kind].contract);
      this.use(kind, [plugin]);
      const check = OPENED_PLUGIN_CHECKS[kind];
      try {
        return check === undefined ? plugin : (check(plugin as never, context as Platform) as Plugin);
      } catch (error) {
        await closeRefused(kind, plugin, context as Platform);
        throw error;
      }
    } catch (error) {
      throw toPluginError(kind, factory, error);
    }
  }

  /** Lists these plugins in the status, in place of the configured value. */
  use(kind: PluginKindName, plugins: readonly unknown[]): void {
    this.#inUse.set(kind, plugins);
  }

  /** The plugins in use. For a kind that was not opened or passed to `use`, the configured value is listed if it has a plugin descriptor. */
  get status(): readonly PluginStatus[] {
    return (Object.keys(PLUGIN_KINDS) as PluginKindName[]).flatMap((kind) =>
      (this.#inUse.get(kind) ?? [this.given[kind]].flat())
        .map(descriptorOf)
        .filter((descriptor): descriptor is PluginDescriptor => descriptor !== undefined)
        .map(({ name, version }) => ({ kind, name, version })),
    );
  }
}

/** Closes a plugin that was refused, so that it keeps neither its lock nor its port. Its `close` may be wrong too. */
export function closeRefused(kind: PluginKindName, plugin: unknown, { clock }: Platform): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.setTimer(MAX_CLOSE_MS, resolve);
    const done = (): void => {
      timer.cancel();
      resolve();
    };
    const close = async (): Promise<void> => {
      await (plugin as { close(done: () => void): unknown }).close(done);
      // A store calls `done` itself.
      if (kind === 'transport') done();
    };
    close().catch(done);
  });
}

/** Adds the name of the `plugins` option to an error that would not otherwise point the user to that option. */
function toPluginError(
  kind: PluginKindName,
  factory: { name: string; length: number },
  error: unknown,
): unknown {
  if (error instanceof SmaltiError && error.code !== 'PLUGIN_MISMATCH') return error;
  const reason = error instanceof Error ? error.message : String(error);
  const advice =
    factory.length > 2 ? `. It takes ${factory.length} arguments, but is called with one object` : '';
  const message = `plugins.${kind}: ${factory.name || 'the function'} failed: ${reason}${advice}`;
  return new SmaltiError('PLUGIN_MISMATCH', message, { cause: error, details: { kind } });
}
