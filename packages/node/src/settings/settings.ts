import type { GroupId, Preference } from '@smalti/core';
import type { AutopilotOptions, CheckpointOptions, Limits, Timing } from '@smalti/raft';
import type { MachineFactory, MachineOpener } from '../machine/node-machine.ts';
import type { Plugins, SyncChoice } from '../plugins/kinds.ts';
import type { LogLevel } from './checks.ts';
import type { PacingOptions, ServerLimits, SettingsOrigin, SettingValues } from './schema.ts';

/** When checkpoints are taken, and how fast they are written. */
export type CheckpointSettings = Omit<CheckpointOptions, 'store' | 'format' | 'saver' | 'paging'> &
  PacingOptions;

/** The TLS files, which are reloaded when they change. */
export interface TlsFiles {
  /** The certificate of a node, with its chain, in PEM. */
  readonly certFile: string;
  readonly keyFile: string;
  /** True if clients may also connect without TLS. */
  readonly optional: boolean;
}

/**
 * `MemberSettings` plus every other row of `SETTINGS`, under its key. The code of this package takes this
 * type.
 */
export type AllSettings = MemberSettings & Partial<Omit<SettingValues, keyof MemberSettings>>;

/**
 * The validated settings of a member, whether it is a standalone process or embedded in a program. A new
 * setting needs no field here.
 */
export interface MemberSettings extends SettingsOrigin {
  /**
   * The initial members of a new group. After bootstrap, these are only addresses to dial. Empty for a node
   * that joins, and for a node that bootstraps a single-node group.
   */
  readonly peers: Readonly<Record<string, string>>;
  readonly bootstrap: boolean;
  /**
   * Names a setting for the other members that was given without a value. The node then refuses to create a
   * group of one, because each replica with an unset variable would do so. An existing group is not affected.
   */
  readonly emptyPeerSetting?: string | undefined;
  /** Addresses of members of the group to join. */
  readonly join: readonly string[];
  /** True if the data directory does not outlive the process. */
  readonly ephemeral?: boolean | undefined;
  readonly preference: Preference;
  readonly policy: 'autopilot' | 'none';
  readonly autopilot: AutopilotOptions;
  readonly id: string;
  readonly network: string;
  /** The cluster that the node must belong to; null for any. */
  readonly cluster: string | null;
  /** The group id, if the key that the group was bootstrapped with is no longer accepted; otherwise null. */
  readonly group: GroupId | null;
  /** The address on which the node listens for peers; empty for a single-node group without a peer port. */
  readonly listen: string;
  /** The address that peers dial; null to use this node's entry in `peers`, or else `listen`. */
  readonly advertise: string | null;
  /** The address for Redis clients; null if Redis is not served. */
  readonly resp: string | null;
  /** The address for HTTP clients; null if HTTP is not served. */
  readonly http: string | null;
  /** The data directory; empty for a node that keeps everything in memory. */
  readonly data: string;
  /** Names the source of the group keys, for messages. */
  readonly keyFile: string;
  /** The config file or module that the process was started with, for the commands in messages. */
  readonly configFile?: string;
  /** The comment lines of the key file: see `GroupKeys.comments`. */
  readonly keyComments?: readonly Uint8Array[];
  /** The token for the admin API; null disables that API. */
  readonly adminToken: string | null;
  /** The accepted client passwords. With none, and no `passwordFile`, clients need no password. */
  readonly passwords?: readonly string[];
  /** A file that holds the passwords instead, one per line. It is reloaded when it changes. */
  readonly passwordFile?: string | null;
  /** If set and there is no password, only clients on this machine are served. Default false. */
  readonly protectedMode?: boolean;
  /** The origins of the web pages that may connect as clients. Default: none. */
  readonly allowedOrigins?: readonly string[];
  /** Enables TLS on all ports; null for no TLS. */
  readonly tls?: TlsFiles | null;
  readonly timing: Partial<Timing>;
  readonly limits: Partial<Limits>;
  readonly servers: Partial<ServerLimits>;
  /** The node's memory limit in bytes; null or absent for three quarters of what is available to Node.js. */
  readonly maxMemoryBytes?: number | null;
  /** The time limit of a slow Lua script, in milliseconds. */
  readonly scriptTimeLimitMs?: number | undefined;
  /** The flags of keyspace notifications, as in Redis. Default: none. */
  readonly notifyKeyspaceEvents?: string;
  /** The master names that `SENTINEL MASTERS` lists. Default: `mymaster`. */
  readonly sentinelNames?: readonly string[];
  readonly checkpoints: CheckpointSettings;
  readonly sync: SyncChoice;
  readonly plugins?: Plugins;
  /** Creates the node's state machine; absent if the node runs the keyspace. */
  readonly machine?: MachineFactory | MachineOpener | undefined;
  /** Applies only to a standalone process. An embedding program passes a logger instead. */
  readonly logLevel?: LogLevel;
}

/** The validated settings of `smalti node`. */
export interface NodeSettings extends MemberSettings {
  readonly resp: string;
  readonly http: string;
  readonly logLevel: LogLevel;
}

/** The settings of `smalti node`. A node with a custom machine has no Redis address. */
export type ProcessSettings = Omit<NodeSettings, 'resp'> &
  Pick<MemberSettings, 'resp'> &
  Pick<AllSettings, 'actionDrainTimeoutMs' | 'directoryTimeoutMs'>;

/** The validated settings of `smalti start`, which runs a cluster on this machine. */
export interface StartSettings {
  /** The number of nodes; null to keep the existing number, or 3 for a new cluster. */
  readonly nodes: number | null;
  readonly basePort: number;
  readonly data: string;
  readonly fresh: boolean;
  /** The nodes' config file or module, if there is one. */
  readonly config?: string;
  /** The custom machine that the config module sets. Nodes with a custom machine open no Redis port. */
  readonly machine?: MachineFactory | MachineOpener;
  readonly logLevel: LogLevel;
  /** The nodes' password file; null to use the environment. */
  readonly passwordFile?: string | null;
  /** The nodes' TLS files; null for no TLS. */
  readonly tls?: TlsFiles | null;
}
