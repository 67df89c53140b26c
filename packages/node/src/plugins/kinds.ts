/** Every kind of plugin is one row of `PLUGIN_KINDS`. The type of the `plugins` option, its validation and the status follow from the rows. */
import {
  type CheckpointArchive,
  type ContractName,
  type Discovery,
  type Disk,
  type GroupId,
  type Incarnation,
  type LogStore,
  type PeerId,
  type PluginDescriptor,
  type SnapshotStore,
  silentLogger,
  type TicketValidator,
  type Transport,
} from '@smalti/core';
import {
  checkDescriptor,
  checkedLogStore,
  checkedSnapshotStore,
  checkedTransport,
  synchronous,
} from '@smalti/core/internal';
import type { AnyStateSync, Platform } from '@smalti/raft';
import type { WsTransportOptions } from '@smalti/transport-ws';

/** Where a store keeps its data. A store uses whichever of `directory`, `disk` and `file` suits it. */
export interface StoreContext extends Platform {
  readonly directory: string;
  /** The same directory, through the `Disk` port. */
  readonly disk: Disk;
  /** A path in that directory, for a store that needs one file. The store may also create files that add a suffix to this name. */
  readonly file: string;
  /**
   * The original directory. Only `doctor` and `recover` set it, for which `directory` may be a temporary copy. A store that keeps data
   * elsewhere should then derive that location from this path, open it read-only, and expect that a node may be using it.
   */
  readonly copyOf?: string;
}

/** The argument of `plugins.logStore`. */
export interface LogStoreContext extends StoreContext {
  /** The node that owns the store. */
  readonly node: PeerId;
  /**
   * Throws if the store's groups are not this node's. The node checks this too, but a store can call this function earlier, before it
   * changes anything.
   */
  readonly accept: (groups: readonly GroupId[]) => void;
  /** Reports the bytes of the log read so far, and the total. */
  readonly progress: (done: number, all: number) => void;
}

/** The argument of `plugins.checkpointStore`. */
export interface CheckpointStoreContext extends StoreContext {
  readonly owner: { readonly node: PeerId; readonly incarnation: Incarnation; readonly group: GroupId };
}

/** The argument of `plugins.transport`. */
export interface TransportContext
  extends Platform,
    Pick<WsTransportOptions, 'advertise' | 'namedAt' | 'tls' | 'followTls'> {
  readonly listen: string;
}

/** A function or class that creates a plugin. The node calls it once, and closes the result when it stops. */
export type PluginFactory<Context, Plugin> =
  | ((context: Context) => Plugin | Promise<Plugin>)
  | (new (
      context: Context,
    ) => Plugin);

/** Connects the nodes of one process, as `memoryHub` does. */
export interface TransportHub {
  transport(address: string, ports: Platform): Transport;
}

/** A row of `PLUGIN_KINDS`. */
interface PluginKind<Given> {
  /** The contract that a plugin of this kind declares in its descriptor. */
  readonly contract: ContractName;
  /** Validates the value of the option. @throws RangeError with the rule. */
  readonly check: (value: unknown) => Given;
}

export const PLUGIN_KINDS = {
  /** Opens the store of the Raft log, such as `openSqlite`. Default: `openWal`. */
  logStore: factoryKind<PluginFactory<LogStoreContext, LogStore>>('log-store', 'openSqlite'),
  /** Opens the store of the checkpoints. Default: `openChunks`. */
  checkpointStore: factoryKind<PluginFactory<CheckpointStoreContext, SnapshotStore>>(
    'snapshot-store',
    'openChunks',
  ),
  /** Opens the transport between nodes, or is a `memoryHub`. Default: `wsTransport`. */
  transport: factoryKind<PluginFactory<TransportContext, Transport> | TransportHub>(
    'transport',
    'wsTransport',
    isHub,
  ),
  /** The sync strategies that a lagging node tries, in this order, before the built-in `logReplay` and `snapshotSync`. */
  strategies: { contract: 'state-sync', check: checkStrategies },
  /** Finds the other nodes, like the DNS discovery of the `discover` option. Default: none. */
  discovery: { contract: 'discovery', check: checkDiscovery },
  /** Verifies tickets, like the JSON Web Token validator of the `ticketKey` option. Default: none. */
  ticketValidator: { contract: 'ticket-validator', check: checkTicketValidator },
  /** Stores backups outside the cluster, like the directory or S3 archive of the `archive` option. Default: none. */
  archive: { contract: 'checkpoint-archive', check: checkArchive },
} as const satisfies Record<string, PluginKind<unknown>>;

/**
 * Checks the plugin that a factory has opened, and returns the plugin to use. The results of stores are checked from here on, because
 * offline commands call them without a Raft node. The node itself checks the results of its transport.
 */
export const OPENED_PLUGIN_CHECKS: {
  readonly [Kind in PluginKindName]?: (plugin: never, platform: Platform) => unknown;
} = {
  logStore: checkedLogStore,
  // The Raft node warns of slow calls, which must not be logged twice.
  checkpointStore: (store: SnapshotStore, platform: Platform) =>
    checkedSnapshotStore(store, { ...platform, logger: silentLogger }),
  transport(transport: Transport, platform: Platform): Transport {
    checkedTransport(transport, platform, () => {});
    return transport;
  },
};

export type PluginKindName = keyof typeof PLUGIN_KINDS;

/** The `plugins` option. A kind that is left out has its default. */
export type Plugins = {
  readonly [Kind in keyof typeof PLUGIN_KINDS]?: ReturnType<(typeof PLUGIN_KINDS)[Kind]['check']> | undefined;
};

/** The check of each field of the `plugins` option. */
export const PLUGIN_CHECKS = Object.fromEntries(
  Object.entries(PLUGIN_KINDS).map(([kind, { check }]) => [kind, check]),
);

export function isHub(value: unknown): value is TransportHub {
  return typeof Reflect.get(Object(value), 'transport') === 'function';
}

export function descriptorOf(value: unknown): PluginDescriptor | undefined {
  return Reflect.get(Object(value), 'descriptor');
}

/**
 * Returns the `PLUGIN_KINDS` row for a kind of plugin that is configured as a factory. Such a plugin needs the node's directory, address
 * or ports.
 */
function factoryKind<Given>(
  contract: ContractName,
  example: string,
  alsoAccepts = (_: unknown) => false,
): PluginKind<Given> {
  const check = (value: unknown): Given => {
    if (typeof value === 'function' || alsoAccepts(value)) return value as Given;
    const rule = `must be a function that opens a ${contract} plugin, such as ${example}`;
    if (typeof value === 'string') throw new RangeError(`${rule}: import the package, and pass its export`);
    if (!(value instanceof Promise) && descriptorOf(value) === undefined) throw new RangeError(rule);
    // If the user called the factory by mistake, with too few arguments, the value is a rejected promise. Its unhandled rejection must
    // not hide the error below.
    if (value instanceof Promise) value.catch(() => {});
    throw new RangeError(`${rule}: pass the function itself, without calling it`);
  };
  return { contract, check };
}

function createStrategy(create: () => unknown, position: number): unknown {
  try {
    const strategy = create();
    // A promise is not a valid strategy. Suppress its rejection, which could crash the process before that mistake is reported.
    if (strategy instanceof Promise) strategy.catch(() => {});
    return strategy;
  } catch (error) {
    const rule = `must be a sync strategy, or a function that returns one: it threw ${String(error)}`;
    throw new RangeError(`item ${position} ${rule}`, { cause: error });
  }
}

/** Creates the strategies that are given as functions, so that a mistake is reported before the node touches its directory. */
function checkStrategies(value: unknown): readonly (AnyStateSync | (() => AnyStateSync))[] {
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

/** Returns a plugin that has the methods and declares the contract. @throws RangeError with `rule` if a method is missing. */
function checkPlugin<Plugin>(
  value: unknown,
  contract: ContractName,
  methods: string[],
  rule: string,
): Plugin {
  if (methods.some((name) => typeof Reflect.get(Object(value), name) !== 'function'))
    throw new RangeError(rule);
  checkDescriptor(descriptorOf(value), contract);
  return value as Plugin;
}

/** Creates the plugin if it is given as a function. */
function checkDiscovery(value: unknown): Discovery | (() => Discovery) {
  const discovery: unknown = synchronous(
    typeof value === 'function' ? value() : value,
    'the function of plugins.discovery',
  );
  const rule =
    'must be a discovery plugin, with a descriptor and a lookup method; for DNS, use the option discover';
  return checkPlugin<Discovery>(discovery, 'discovery', ['lookup'], rule);
}

function checkTicketValidator(value: unknown): TicketValidator {
  const rule =
    'must be a ticket validator, with a descriptor and a validate method; for JSON Web Tokens, use the option ticketKey';
  return checkPlugin(value, 'ticket-validator', ['validate'], rule);
}

function checkArchive(value: unknown): CheckpointArchive {
  const rule =
    'must be a checkpoint archive, such as s3Archive(options); for a directory or an s3:// URL, use the option archive';
  checkPlugin(value, 'checkpoint-archive', ['put', 'get', 'list', 'delete'], rule);
  const { location, warnings } = value as CheckpointArchive;
  if (typeof location !== 'string') throw new RangeError('must have a location, which is a string');
  if (!Array.isArray(warnings ?? [])) throw new RangeError('must have no warnings, or a list of them');
  return value as CheckpointArchive;
}
