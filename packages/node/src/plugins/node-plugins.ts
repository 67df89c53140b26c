import type { PluginDescriptor } from '@smalti/core';
import type { Platform, PluginFactory } from '@smalti/raft';
import { descriptorOf, openPlugin } from '@smalti/raft/internal';
import { PLUGIN_KINDS, type PluginKindName, type Plugins } from './kinds.ts';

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
  /** The status lists the strategies of `sync` under the kind `strategies`. */
  readonly #inUse = new Map<string, readonly unknown[]>([['sync', []]]);

  constructor(given: Plugins = {}) {
    this.given = given;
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
    const plugin = await openPlugin(
      kind,
      PLUGIN_KINDS[kind].contract,
      factory,
      context as Context & Platform,
    );
    this.use(kind, [plugin]);
    return plugin;
  }

  /** Lists these plugins in the status, in place of the configured value. */
  use(kind: PluginKindName, plugins: readonly unknown[]): void {
    this.#inUse.set(kind, plugins);
  }

  /**
   * The plugins in use. For a kind that was not opened or passed to `use`, the configured value is listed if
   * it has a plugin descriptor.
   */
  get status(): readonly PluginStatus[] {
    return (Object.keys(PLUGIN_KINDS) as PluginKindName[]).flatMap((kind) =>
      (this.#inUse.get(kind) ?? [this.given[kind]].flat())
        .map(descriptorOf)
        .filter((descriptor): descriptor is PluginDescriptor => descriptor !== undefined)
        .map(({ name, version }) => ({ kind, name, version })),
    );
  }
}
