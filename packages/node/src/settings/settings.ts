import type { GroupId, Preference } from '@smalti/core';
import type { AutopilotOptions, CheckpointOptions, Limits, Timing } from '@smalti/raft';
import type { LogLevel } from './checks.ts';
import type { SettingsOrigin, SettingValues } from './schema.ts';

/** When checkpoints are taken, and how fast they are written. */
export type CheckpointSettings = Omit<CheckpointOptions, 'store' | 'format'>;

/** Files that are read again when they have changed. */
export interface TlsFiles {
  /** The certificate of a node, with its chain, in PEM. */
  readonly certFile: string;
  readonly keyFile: string;
  /** Clients may also come without TLS. */
  readonly optional: boolean;
}

/** How a node's own sessions catch up: by what costs less, or by that way as far as it can be. */
export type SyncChoice = 'auto' | 'replay' | 'snapshot';

/** The settings of a member, and every further row of the schema by its key. The consumer of a new row takes this type. */
export type AllSettings = MemberSettings & Partial<Omit<SettingValues, keyof MemberSettings>>;

/** The checked settings of a member, in its own process or in that of a program. */
export interface MemberSettings extends SettingsOrigin {
  /** The members of a new group; later, addresses to dial. Empty for a node that joins, or bootstraps a group of one. */
  readonly peers: Readonly<Record<string, string>>;
  readonly bootstrap: boolean;
  /** Addresses of members of the group to join. */
  readonly join: readonly string[];
  readonly preference: Preference;
  readonly policy: 'autopilot' | 'none';
  readonly autopilot: AutopilotOptions;
  readonly id: string;
  readonly network: string;
  /** The cluster that the node is to belong to; null for any. */
  readonly cluster: string | null;
  /** The group's id, where the key that it was born with is not accepted any more; else null. */
  readonly group: GroupId | null;
  readonly listen: string;
  /** Where others reach it; null for what `peers` says of it, or `listen`. */
  readonly advertise: string | null;
  /** Where Redis clients are served; null for nowhere. */
  readonly resp: string | null;
  /** Where HTTP is served; null for nowhere. */
  readonly http: string | null;
  readonly data: string;
  /** Where the group's keys are from, for messages. */
  readonly keyFile: string;
  /** The comment lines beside the keys: see `GroupKeys.comments`. */
  readonly keyComments?: readonly Uint8Array[];
  /** What lets one change the members over HTTP; null for nobody. */
  readonly adminToken: string | null;
  /** Passwords that clients may give; with none, and no file, they need none. */
  readonly passwords?: readonly string[];
  /** Holds the passwords instead, one a line, and is read again when it has changed. */
  readonly passwordFile?: string | null;
  /** Without a password, only clients of this machine are served. Default false. */
  readonly protectedMode?: boolean;
  /** For TLS on all ports; null for none. */
  readonly tls?: TlsFiles | null;
  readonly timing: Partial<Timing>;
  readonly limits: Partial<Limits>;
  readonly servers: Partial<ServerLimits>;
  /** Memory that the node may use, in bytes; null or absent for three quarters of what Node.js has. */
  readonly maxMemoryBytes?: number | null;
  readonly checkpoints: CheckpointSettings;
  readonly sync: SyncChoice;
  /** For a process of its own: a program has a logger. */
  readonly logLevel?: LogLevel;
}

/** How `smalti node` runs one, checked. */
export interface NodeSettings extends MemberSettings {
  readonly resp: string;
  readonly http: string;
  readonly logLevel: LogLevel;
}

/** Bounds of the node's servers. */
export interface ServerLimits {
  /** Connections of Redis clients. One more gets an error, and is closed. Default 10,000. */
  readonly maxRespConnections: number;
  /** Commands of one Redis connection that have no reply yet. At the limit the connection is not read from.
   * Default 1,024, and never more than `maxHandlePending`.
   */
  readonly maxOutstanding: number;
  /** Bytes of those commands and their replies. At the limit the connection is not read from. Default 8 MiB. */
  readonly maxOutstandingBytes: number;
  /** Connections of HTTP clients. One more gets 503, and is closed. Default 10,000. */
  readonly maxHttpConnections: number;
  /**
   * Bytes that all Redis connections together keep in memory. Beyond it the one that keeps most is closed. Default an eighth of the heap of
   * Node.js.
   */
  readonly maxClientBytes?: number;
}

/** How a cluster on this machine is started, checked. */
export interface StartSettings {
  /** Null for as many as there are, or 3 to begin with. */
  readonly nodes: number | null;
  readonly basePort: number;
  readonly data: string;
  readonly fresh: boolean;
  readonly logLevel: LogLevel;
  /** For the nodes; null for what the environment says. */
  readonly passwordFile?: string | null;
  /** For the nodes; null for none. */
  readonly tls?: TlsFiles | null;
}
