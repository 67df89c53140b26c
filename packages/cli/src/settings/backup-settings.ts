import type { GroupId } from '@smalti/core';
import {
  type ClientTls,
  checked,
  checks,
  type Flags,
  isWildcard,
  take,
  UsageError,
} from '@smalti/node/internal';
import { clientAccess } from './client-settings.ts';

/** How a group is backed up, checked. */
export interface BackupSettings {
  /** Where the backup goes. */
  readonly file: string;
  /** Nodes, of which the first that can gives it. */
  readonly http: readonly string[];
  readonly token: string | null;
  /** What the nodes ask of their clients; null if it is not known here. */
  readonly password?: string | null;
  /** How the nodes are reached over TLS; null for nodes without. */
  readonly tls?: ClientTls | null;
  /** Fail if no new checkpoint can be taken, instead of using an older one. */
  readonly fresh: boolean;
  /** Replace a file of that name. */
  readonly force: boolean;
  /** How long the checkpoint may make no progress. */
  readonly timeoutMs: number;
  readonly json: boolean;
}

export interface VerifySettings {
  readonly file: string;
  readonly json: boolean;
}

/** How a backup becomes a new cluster, checked. */
export interface RestoreSettings {
  readonly file: string;
  readonly data: string;
  readonly id: string;
  /** Where the new one will listen. */
  readonly listen: string;
  /** Where other nodes will reach it; empty if it has to find out, since it will listen at all addresses of its machine. */
  readonly address: string;
  readonly network: string;
  readonly keyFile: string;
  readonly json: boolean;
}

/** Where a node is made, where it will listen, and where others will reach it. */
export interface NewPlace {
  readonly data: string;
  readonly listen: string;
  /** Empty if it has to find out, since it will listen at all addresses of its machine. */
  readonly address: string;
}

/** How the directory of one node becomes a new cluster, checked. */
export interface RecoverSettings {
  /** The directory of the node that is left. */
  readonly data: string;
  /** Its name, which the new node has too. */
  readonly id: string;
  readonly network: string;
  readonly keyFile: string;
  /** The id of the old group, if the key that it was born with was given up; else null. */
  readonly group: GroupId | null;
  /** Null if it is only to be said what may be lost. */
  readonly into: NewPlace | null;
  /** The words that have to be said; null if they are asked for. */
  readonly yes: string | null;
  readonly json: boolean;
}

/** As long as a node waits for a checkpoint: a large state is cut for minutes. */
const MAX_TIMEOUT_MS = 3_600_000;
const DEFAULT_TIMEOUT_MS = 60_000;

/** @throws UsageError. */
export function backupSettings(file: string, flags: Flags): BackupSettings {
  return {
    file: checked('FILE', file, checks.path),
    ...clientAccess(flags),
    fresh: take(flags, 'fresh', checks.flag, false),
    force: take(flags, 'force', checks.flag, false),
    timeoutMs: take(flags, 'timeout', checks.duration(1, MAX_TIMEOUT_MS), DEFAULT_TIMEOUT_MS),
    json: take(flags, 'json', checks.flag, false),
  };
}

/** @throws UsageError. */
export function verifySettings(file: string, flags: Flags): VerifySettings {
  return { file: checked('FILE', file, checks.path), json: take(flags, 'json', checks.flag, false) };
}

/** @throws UsageError. */
export function restoreSettings(file: string, flags: Flags): RestoreSettings {
  return {
    file: checked('FILE', file, checks.path),
    data: required(flags, 'data', checks.path, 'name the directory of the new node'),
    id: required(flags, 'id', checks.peerId, 'give the new node a name, such as --id n1'),
    ...reachOf(flags),
    network: take(flags, 'network', checks.networkId, 'smalti'),
    keyFile: required(flags, 'key-file', checks.path, "name the file with the new group's key"),
    json: take(flags, 'json', checks.flag, false),
  };
}

/** @throws UsageError. */
export function recoverSettings(directory: string, flags: Flags): RecoverSettings {
  const id = required(flags, 'id', checks.peerId, 'say which node it is, as smalti node was told');
  const keyFile = required(flags, 'key-file', checks.path, "name the file with the group's key");
  return {
    data: checked('DIRECTORY', directory, checks.path),
    id,
    network: take(flags, 'network', checks.networkId, 'smalti'),
    keyFile,
    group: take<GroupId | null>(flags, 'group', checks.groupId, null),
    into: take(flags, 'dry-run', checks.flag, false) ? null : newPlace(flags),
    yes: take<string | null>(flags, 'yes', checks.text, null),
    json: take(flags, 'json', checks.flag, false),
  };
}

function newPlace(flags: Flags): NewPlace {
  const reach = reachOf(flags);
  return {
    data: required(
      flags,
      'data',
      checks.path,
      'name the directory of the new node, or see what may be lost with --dry-run',
    ),
    ...reach,
  };
}

function reachOf(flags: Flags): Pick<NewPlace, 'listen' | 'address'> {
  const advice = 'say where other nodes will reach the new one, as in 127.0.0.1:9001';
  const listen = required(flags, 'listen', checks.dialAddress, advice);
  const address = take(flags, 'advertise', checks.dialAddress, listen);
  return { listen, address: isWildcard(address) ? '' : address };
}

function required<T>(flags: Flags, name: string, check: checks.Check<T>, advice: string): T {
  if (flags[name] === undefined) throw new UsageError(`--${name}`, undefined, `is missing; ${advice}`);
  return checked(`--${name}`, flags[name], check);
}
