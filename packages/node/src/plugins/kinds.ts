/**
 * Every kind of plugin is one row of `PLUGIN_KINDS`. The type of the `plugins` option, its validation and the
 * status follow from the rows.
 */
import type {
  CheckpointArchive,
  ChunkArchive,
  ContractName,
  Discovery,
  LogStore,
  SnapshotStore,
  TicketValidator,
  Transport,
} from '@smalti/core';
import { synchronous } from '@smalti/core/internal';
import { checkDescriptor } from '@smalti/core-internal';
import type {
  AnyStateSync,
  CheckpointStoreContext,
  LogStoreContext,
  Platform,
  PluginFactory,
  TransportHub,
} from '@smalti/raft';
import {
  checkFactory,
  createStrategies,
  descriptorOf,
  FACTORY_KINDS,
  type FactoryKind,
} from '@smalti/raft/internal';
import type { WsTransportOptions } from '@smalti/transport-ws';

/** The argument of `plugins.transport`. */
export interface TransportContext
  extends Platform,
    Pick<WsTransportOptions, 'advertise' | 'namedAt' | 'tls' | 'plaintext' | 'followTls'> {
  /**
   * The address at which the transport accepts its peers. It may have
   * [any syntax](docs/reference/plugins.md#addresses-of-a-transport).
   */
  readonly listen: string;
}

/** How a node catches up: with the cheaper strategy, or with the named strategy whenever possible. */
export type SyncChoice = 'auto' | 'replay' | 'snapshot';

/** The argument of a function in `plugins.sync`. */
export interface SyncSettings {
  /** The value of the flag `--sync`. Default: `auto`. */
  readonly choice: SyncChoice;
  /**
   * The node's archive, or null if it has none. The function passes it to `withArchive` of the strategies
   * that it creates, so that they fetch chunks from it.
   */
  readonly archive: ChunkArchive | null;
  /** The items of `plugins.strategies`. Each has already got the archive. */
  readonly strategies: readonly AnyStateSync[];
}

/** Returns a node's whole list of sync strategies. */
export type SyncFactory = (settings: SyncSettings) => readonly AnyStateSync[];

/** A row of `PLUGIN_KINDS`. */
interface PluginKind<Given> {
  /** The contract that a plugin of this kind declares in its descriptor. */
  readonly contract: ContractName;
  /**
   * Validates the value of the option.
   * @throws RangeError with the rule.
   */
  readonly check: (value: unknown) => Given;
}

export const PLUGIN_KINDS = {
  /** Opens the store of the Raft log, such as `openSqlite`. Default: `openWal`. */
  logStore: factoryKind<PluginFactory<LogStoreContext, LogStore>>('logStore'),
  /** Opens the store of the checkpoints. Default: `openChunks`. */
  checkpointStore: factoryKind<PluginFactory<CheckpointStoreContext, SnapshotStore>>('checkpointStore'),
  /**
   * A function that opens the transport between nodes, or a hub from `memoryHub`. Default: `wsTransport`.
   *
   * All nodes need the same kind of transport. A node with a TLS certificate refuses a transport that has no
   * `renewCertificate` method. The method may be `async`. If that method fails, the node logs a warning, and
   * its client ports still switch to the new certificate.
   */
  transport: factoryKind<PluginFactory<TransportContext, Transport> | TransportHub>('transport'),
  /**
   * The node's sync strategies, in the order in which a lagging node tries them: a list, or a function that
   * returns one. Default: `autoSync` of `logReplay` and `snapshotSync`, which follows all settings.
   *
   * The node runs the strategies as they are given. It only passes its archive to the `withArchive` method of
   * each item of a list. Beside a list, it therefore refuses `--sync replay`, `--sync snapshot`, and an item
   * of {@link Plugins.strategies} that has the name of a listed strategy.
   *
   * A function applies those settings itself. The node calls it once at its start, with a
   * {@link SyncSettings}, and runs nothing but its result. The start fails with `BAD_OPTION` if the function
   * does not read `choice` or `strategies` although that setting was given, or returns no strategy of the
   * chosen kind. If it does not read `archive`, the node passes the archive to the result, as to a list.
   *
   * The strategies do not affect the group id, but two nodes share an `autoSync` only if it has the same
   * children on both. A group without `snapshotSync` or a similar strategy never compacts its log.
   */
  sync: { contract: 'state-sync', check: checkSync },
  /**
   * Further sync strategies, which a lagging node tries in this order before those of {@link Plugins.sync}.
   * This list removes no strategy: an item with the name of a default strategy only sets its options.
   */
  strategies: { contract: 'state-sync', check: checkStrategies },
  /** Finds the other nodes, in place of the DNS discovery of the `discover` option. Default: none. */
  discovery: { contract: 'discovery', check: checkDiscovery },
  /** Verifies tickets, in place of the JSON Web Token validator of the `ticketKey` option. Default: none. */
  ticketValidator: { contract: 'ticket-validator', check: checkTicketValidator },
  /**
   * Stores backups outside the cluster, in place of the directory or S3 archive of the `archive` option.
   * Default: none.
   */
  archive: { contract: 'checkpoint-archive', check: checkArchive },
} as const satisfies Record<string, PluginKind<unknown>>;

export type PluginKindName = keyof typeof PLUGIN_KINDS;

/**
 * The `plugins` option. Each kind of plugin that is left out has its default.
 *
 * A state machine goes in the option `machine`. The field `plugins` of a node's `/status` lists the name and
 * version of each plugin in use, but `group.status()` lacks that field.
 *
 * A node checks what its plugins return. A missing method, a promise in place of a value, or a result of the
 * wrong shape gives an error that names the method. If the plugin is a store or a transport, the node fails
 * to start or stops, with `PLUGIN_MISMATCH`. For the other kinds, the plugin's contract describes what
 * happens.
 */
export type Plugins = {
  readonly [Kind in keyof typeof PLUGIN_KINDS]?: ReturnType<(typeof PLUGIN_KINDS)[Kind]['check']> | undefined;
};

/** The check of each field of the `plugins` option. */
export const PLUGIN_CHECKS = Object.fromEntries(
  Object.entries(PLUGIN_KINDS).map(([kind, { check }]) => [kind, check]),
);

/**
 * Returns the `PLUGIN_KINDS` row for a kind of plugin that is configured as a factory. Such a plugin needs
 * the node's directory, address or ports.
 */
function factoryKind<Given>(kind: FactoryKind): PluginKind<Given> {
  return { contract: FACTORY_KINDS[kind].contract, check: (value) => checkFactory(kind, value) as Given };
}

/** The return type is that of the option, which also takes functions. */
function checkStrategies(value: unknown): readonly (AnyStateSync | (() => AnyStateSync))[] {
  return createStrategies(value);
}

/** A function is checked by its result, when the node starts. */
function checkSync(value: unknown): ReturnType<typeof checkStrategies> | SyncFactory {
  return typeof value === 'function' ? (value as SyncFactory) : checkWholeList(value);
}

/** @throws RangeError unless the value lists at least one strategy. */
export function checkWholeList(value: unknown): readonly AnyStateSync[] {
  const list = createStrategies(value);
  if (list.length === 0) throw new RangeError('must not be empty, or a lagging node could never catch up');
  return list;
}

/**
 * Returns a plugin that has the methods and declares the contract.
 * @throws RangeError with `rule` if a method is missing.
 */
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

/**
 * Returns true for `openWal`, `openChunks` and `wsTransport` of any copy of their packages, but not for a
 * wrapper.
 */
export function isBuiltInPlugin(factory: unknown): boolean {
  return typeof factory === 'function' && Reflect.get(factory, Symbol.for('@smalti/built-in')) === factory;
}
