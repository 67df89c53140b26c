import type { RestoreTarget } from '@smalti/backup';
import type { CheckpointArchive, GroupId } from '@smalti/core';
import {
  type ClientTls,
  checked,
  checks,
  type Flags,
  isTransportPlugin,
  isWildcard,
  PORTLESS_ID,
  readFlag,
  SettingsSource,
  UsageError,
} from '@smalti/node/internal';
import { accessSettings } from './admin-settings.ts';
import { type NodeConfig, pickNodeConfig } from './config-module.ts';
import type { ConfiguredSettings } from './new-node-flags.ts';
import { parseRestoreTarget } from './restore-target.ts';

/** The validated settings of `smalti backup`. */
export interface BackupSettings {
  /** The destination of the backup. */
  readonly file: string;
  /** The nodes to try, in order. The first that can provide a backup is used. */
  readonly http: readonly string[];
  readonly token: string | null;
  /** The nodes' client password; null if none is set. */
  readonly password?: string | null;
  /** The TLS settings for the nodes; null to connect without TLS. */
  readonly tls?: ClientTls | null;
  /** Each node waits for a majority for the whole timeout. */
  readonly fresh: boolean;
  /** Use an older checkpoint if no new one can be taken. */
  readonly allowStale?: boolean;
  /** Replace an existing file. */
  readonly force: boolean;
  /** The backup fails if the checkpoint makes no progress for this long. */
  readonly timeoutMs: number;
  readonly json: boolean;
}

/** The settings of a node that lead to its cluster. */
export interface ConfiguredCluster {
  readonly cluster: string | undefined;
  readonly data: string | undefined;
  /**
   * True if the command checks the backups of that node, so another cluster is no substitute for a configured
   * one, and a guess does no harm if none is configured. A restore is the opposite: its configuration may
   * already name the new cluster.
   */
  readonly isChecked: boolean;
  /**
   * True if the command line gives the location. That archive may belong to another cluster, and need only
   * the configured state machine.
   */
  readonly isLocationGiven: boolean;
}

/** The backup that a command reads. The optional fields select a checkpoint in an archive. */
export interface BackupSource {
  /** A backup file, or the directory or URL of an archive. */
  readonly file: string;
  /** The archive object for the location in `file`, if a config module provides the archive. */
  readonly archive?: CheckpointArchive | undefined;
  readonly cluster?: string | undefined;
  /** The cluster that the node's configuration identifies. It applies if `cluster` is absent. */
  readonly configured?: ConfiguredCluster | undefined;
  /** The log index of the checkpoint to read. */
  readonly at?: number | undefined;
  readonly generation?: string | undefined;
  readonly root?: string | undefined;
  /**
   * The state to restore, with the archived log. Default: the newest, unless `at`, `generation` or `root`
   * selects a checkpoint.
   */
  readonly to?: RestoreTarget | undefined;
  /** The name of the history to read, if the cluster has several. */
  readonly history?: string | undefined;
  /** List the checkpoints instead of reading one. */
  readonly list?: boolean | undefined;
}

export interface VerifySettings extends BackupSource {
  readonly json: boolean;
}

/** The validated settings of `smalti dump`. */
export interface DumpSettings extends NodeConfig, Pick<BackupSettings, 'file' | 'force' | 'json'> {
  /** The source is a running cluster, or else a backup file or an archive. */
  readonly from: BackupSettings | BackupSource;
}

/** The validated settings of `smalti forget`. */
export interface ForgetSettings extends Pick<BackupSource, 'file' | 'archive'> {
  readonly cluster: string;
  /** The name of the history to delete; null for the cluster's objects in layout 1. */
  readonly history: string | null;
  /** False to only show what would be deleted. */
  readonly yes: boolean;
  /** True to delete a history although a full store prevents the check that no leader writes it. */
  readonly stopped?: boolean;
  readonly json: boolean;
}

/** Decides on the due tasks of a restored or recovered service. At most one member is true. */
export interface TaskChoice {
  /** True if the service must run no task until an operator releases the hold. */
  readonly holdTasks?: boolean;
  /** True if the due tasks may run as soon as the node starts. */
  readonly runTasks?: boolean;
}

/** The validated settings of `smalti restore`. */
export interface RestoreSettings extends NodeConfig, BackupSource, TaskChoice {
  readonly data: string;
  readonly id: string;
  /** The address that the new node will listen on; empty for a program without a peer port. */
  readonly listen: string;
  /**
   * The address at which peers will reach it; empty if it listens on a wildcard address and must determine
   * that at run time.
   */
  readonly address: string;
  readonly network: string;
  /** Empty for a program without a key. */
  readonly keyFile: string;
  /** The id of the new group. Default: the id that `openSmalti` and `smalti node` derive from the key. */
  readonly group?: GroupId;
  readonly usual?: ConfiguredSettings;
  readonly json: boolean;
}

/** The directory and the addresses of a new node. */
export interface NewNodeLocation {
  readonly data: string;
  readonly listen: string;
  /**
   * The address at which peers will reach it; empty if it listens on a wildcard address and must determine
   * that at run time.
   */
  readonly address: string;
}

/** The validated settings of `smalti recover`. */
export interface RecoverSettings extends NodeConfig, TaskChoice {
  /** The directory of the surviving node. */
  readonly data: string;
  /** The id of the surviving node. The new node gets the same id. */
  readonly id: string;
  readonly network: string;
  readonly keyFile: string;
  /**
   * The id of the old group. It is needed only if the group's original shared key (the key used at bootstrap)
   * has been removed. Otherwise it is null.
   */
  readonly group: GroupId | null;
  /** Null for a dry run, which only shows the possible data loss. */
  readonly into: NewNodeLocation | null;
  /** The confirmation phrase; null to prompt for it. */
  readonly yes: string | null;
  readonly usual?: ConfiguredSettings;
  readonly json: boolean;
}

/** The longest that a node waits for a checkpoint. Checkpointing a large state takes minutes. */
const MAX_TIMEOUT_MS = 3_600_000;
const DEFAULT_BACKUP_TIMEOUT_MS = 60_000;

/** @throws UsageError. */
export function backupSettings(file: string, flags: Flags): BackupSettings {
  const fresh = readFlag(flags, 'fresh', checks.flag, false);
  const allowStale = readFlag(flags, 'allow-stale', checks.flag, false);
  if (fresh && allowStale)
    throw new UsageError('--allow-stale', undefined, 'cannot be combined with --fresh; give one of them');
  return {
    file: checked('FILE', file, checks.path),
    ...accessSettings(flags),
    fresh,
    ...(allowStale && { allowStale }),
    force: readFlag(flags, 'force', checks.flag, false),
    timeoutMs: readFlag(flags, 'timeout', checks.duration(1, MAX_TIMEOUT_MS), DEFAULT_BACKUP_TIMEOUT_MS),
    json: readFlag(flags, 'json', checks.flag, false),
  };
}

/** @throws UsageError. */
export function dumpSettings(file: string, flags: Flags): DumpSettings {
  const common = {
    file: checked('FILE', file, checks.path),
    ...pickNodeConfig(flags),
    force: readFlag(flags, 'force', checks.flag, false),
    json: readFlag(flags, 'json', checks.flag, false),
  };
  if (flags.from === undefined) {
    const selector = ['cluster', 'to', 'history', 'at', 'generation', 'root'].find(
      (name) => flags[name] !== undefined,
    );
    if (selector !== undefined)
      throw new UsageError(
        `--${selector}`,
        undefined,
        'selects a state in an archive; give that archive with --from',
      );
    return { ...common, from: { ...backupSettings(file, flags), fresh: true } };
  }
  if (flags.http !== undefined)
    throw new UsageError('--http', undefined, 'cannot be combined with --from; give one source');
  const given = flags.from === true ? undefined : String(flags.from);
  return {
    ...common,
    from: { ...backupSource(given, flags, '--from'), ...configuredCluster(given, flags, false) },
  };
}

/** @throws UsageError. */
export function verifySettings(file: string | undefined, flags: Flags): VerifySettings {
  return {
    ...backupSource(file, flags),
    ...configuredCluster(file, flags, true),
    json: readFlag(flags, 'json', checks.flag, false),
  };
}

/** @throws UsageError. */
export function restoreSettings(file: string | undefined, flags: Flags): RestoreSettings {
  return {
    ...backupSource(file, flags),
    ...configuredCluster(file, flags, false),
    data: required(flags, 'data', checks.path, 'set the data directory of the new node'),
    ...parseIdentity(flags),
    ...(flags.group !== undefined && { group: checked('--group', flags.group, checks.groupId) }),
    ...parseTaskChoice(flags),
    ...pickConfiguredSettings(flags),
    ...pickNodeConfig(flags),
    network: readFlag(flags, 'network', checks.networkId, 'smalti'),
    json: readFlag(flags, 'json', checks.flag, false),
  };
}

/** @throws UsageError. */
export function recoverSettings(directory: string, flags: Flags): RecoverSettings {
  const id = required(flags, 'id', checks.peerId, 'give the id that the node was started with');
  const keyFile = required(flags, 'key-file', checks.path, 'give the path of the file with the group key');
  return {
    data: checked('DIRECTORY', directory, checks.path),
    ...pickNodeConfig(flags),
    ...pickConfiguredSettings(flags),
    id,
    network: readFlag(flags, 'network', checks.networkId, 'smalti'),
    keyFile,
    group: readFlag<GroupId | null>(flags, 'group', checks.groupId, null),
    into: readFlag(flags, 'dry-run', checks.flag, false) ? null : parseLocation(flags),
    yes: readFlag<string | null>(flags, 'yes', checks.text, null),
    ...parseTaskChoice(flags),
    json: readFlag(flags, 'json', checks.flag, false),
  };
}

function parseTaskChoice(flags: Flags): TaskChoice {
  const holdTasks = readFlag(flags, 'hold-tasks', checks.flag, false);
  const runTasks = readFlag(flags, 'run-tasks', checks.flag, false);
  if (holdTasks && runTasks)
    throw new UsageError('--run-tasks', undefined, 'cannot be combined with --hold-tasks; give one of them');
  return { ...(holdTasks && { holdTasks }), ...(runTasks && { runTasks }) };
}

/** @throws UsageError. */
export function forgetSettings(location: string | undefined, flags: Flags): ForgetSettings {
  const { file, archive, history = null } = backupSource(location, flags, 'LOCATION');
  const cluster = required(flags, 'cluster', checks.clusterId, 'smalti verify --list shows the clusters');
  const isOldLayout = readFlag(flags, 'old-layout', checks.flag, false);
  if (history === null && !isOldLayout)
    throw new UsageError(
      '--history',
      undefined,
      'is missing; give a name from smalti verify --list, or --old-layout',
    );
  if (history !== null && isOldLayout)
    throw new UsageError('--history', history, 'cannot be combined with --old-layout; give one of them');
  const yes = readFlag(flags, 'yes', checks.flag, false);
  const stopped = readFlag(flags, 'stopped', checks.flag, false) && { stopped: true };
  return {
    file,
    archive,
    cluster,
    history,
    yes,
    ...stopped,
    json: readFlag(flags, 'json', checks.flag, false),
  };
}

/** Without an argument, the source is the archive in the node's configuration. */
function backupSource(
  given: string | undefined,
  flags: Flags,
  argument: 'FILE' | 'LOCATION' | '--from' = 'FILE',
): BackupSource {
  const archive = given === undefined ? pickNodeConfig(flags).plugins?.archive : undefined;
  const location = given ?? flags.archive;
  if (location === undefined && archive === undefined) {
    const kinds = argument === 'LOCATION' ? 'a directory, an s3:// URL' : 'a backup file, an archive';
    throw new UsageError(argument, undefined, `is missing; give ${kinds}, or --config with an archive`);
  }
  const optional = <T>(name: string, check: checks.Check<T>) =>
    readFlag<T | undefined>(flags, name, check, undefined);
  return {
    file: archive?.location ?? checked(argument, location, checks.archiveLocation),
    archive,
    cluster: optional('cluster', checks.clusterId),
    at: optional('at', checks.wholeNumber(1, Number.MAX_SAFE_INTEGER)),
    generation: optional('generation', checks.text),
    root: optional('root', checks.text),
    to: flags.to === undefined ? undefined : parseRestoreTarget(String(flags.to)),
    history: optional('history', checks.text)?.trim().toLowerCase(),
    list: optional('list', checks.flag),
  };
}

/**
 * A program without a peer port needs neither an id nor a key. A command that has both is taken to have
 * forgotten the address.
 */
function parseIdentity(flags: Flags): Pick<RestoreSettings, 'id' | 'listen' | 'address' | 'keyFile'> {
  const has = (name: string): boolean => flags[name] !== undefined;
  if (!has('listen') && !has('advertise') && !has('group') && !(has('id') && has('key-file'))) {
    const id = readFlag<string>(flags, 'id', checks.peerId, PORTLESS_ID);
    return { id, listen: '', address: '', keyFile: readFlag(flags, 'key-file', checks.path, '') };
  }
  return {
    id: required(
      flags,
      'id',
      checks.peerId,
      'give the id that the node will be started with, such as --id n1',
    ),
    ...parseAddresses(flags),
    keyFile: has('group')
      ? readFlag(flags, 'key-file', checks.path, '')
      : required(
          flags,
          'key-file',
          checks.path,
          "give the path of the file with the new group's key, or --group for a program with composeNode",
        ),
  };
}

function configuredCluster(
  file: string | undefined,
  flags: Flags,
  isChecked: boolean,
): { readonly configured?: ConfiguredCluster } {
  if (flags.config === undefined) return {};
  // The command's own `--cluster` and `--data` are no settings of the node.
  const { cluster: _, data: __, ...rest } = flags;
  const source = SettingsSource.fromCommand(rest, {});
  const data = source.raw('data');
  const cluster = source.get('cluster') ?? undefined;
  const isLocationGiven = file !== undefined;
  return {
    configured: { cluster, data: typeof data === 'string' ? data : undefined, isChecked, isLocationGiven },
  };
}

/** @param flags the result of `newNodeFlags`. */
function pickConfiguredSettings({ usual }: Flags): { readonly usual?: ConfiguredSettings } {
  return usual === undefined ? {} : { usual: usual as ConfiguredSettings };
}

function parseLocation(flags: Flags): NewNodeLocation {
  const reach = parseAddresses(flags);
  return {
    data: required(
      flags,
      'data',
      checks.path,
      'set the data directory of the new node, or preview the possible data loss with --dry-run',
    ),
    ...reach,
  };
}

function parseAddresses(flags: Flags): Pick<NewNodeLocation, 'listen' | 'address'> {
  const advice = 'set the address at which peers will reach the new node, such as 127.0.0.1:9001';
  const hasPlugin = isTransportPlugin(pickNodeConfig(flags).plugins?.transport);
  const check = hasPlugin ? checks.pluginAddress : checks.dialAddress;
  const listen = required(flags, 'listen', check, advice);
  const address = readFlag(flags, 'advertise', check, listen);
  return { listen, address: isWildcard(address) ? '' : address };
}

function required<T>(flags: Flags, name: string, check: checks.Check<T>, advice: string): T {
  if (flags[name] === undefined) throw new UsageError(`--${name}`, undefined, `is missing; ${advice}`);
  return checked(`--${name}`, flags[name], check);
}
