import { existsSync } from 'node:fs';
import type { Preference } from '@smalti/core';
import {
  adminToken,
  type ClientTls,
  checked,
  checks,
  clientPassword,
  clientTls,
  type Flags,
  parseTokenArgument,
  readFlag,
  SettingsSource,
  UsageError,
} from '@smalti/node/internal';
import { START_DATA_DIR } from '../local-cluster/layout.ts';
import { createdNodes } from '../local-cluster/marker.ts';
import { isJobCommandName, type JobCommand, parseJobCommand } from './job-command.ts';
import { isServiceCommandName, parseServiceCommand, type ServiceCommand } from './service-command.ts';

/** An operator's command and its arguments. */
export type AdminCommand = GroupCommand | JobCommand | ServiceCommand;

/** A command on the group and its members. */
export type GroupCommand =
  | { readonly name: 'status' | 'members' | 'audit' | 'init' }
  | { readonly name: 'voters'; readonly count: number }
  | {
      readonly name: 'add';
      readonly id: string;
      readonly incarnation: string | null;
      readonly address: string | null;
      readonly preference: Preference | null;
    }
  | { readonly name: 'remove' | 'promote' | 'demote'; readonly nodes: readonly string[] }
  | { readonly name: 'transfer'; readonly to: string | null }
  | { readonly name: 'skip'; readonly index: number; readonly reason: string };

/** The validated settings of an operator's command. */
export interface AdminSettings {
  readonly command: AdminCommand;
  /**
   * The HTTP addresses of nodes. `status` and `audit` query all of them; other commands use the first that
   * responds.
   */
  readonly http: readonly string[];
  /**
   * The ids of the nodes in `http`, if `smalti start` created them. Empty if `--http` was given or
   * `smalti start` has created no nodes.
   */
  readonly started?: readonly string[];
  readonly token: string | null;
  /** The nodes' client password; null if none is set. */
  readonly password?: string | null;
  /** The TLS settings for the nodes; null to connect without TLS. */
  readonly tls?: ClientTls | null;
  readonly force: boolean;
  readonly timeoutMs: number;
  readonly json: boolean;
}

/** The default address of a node, and the file with the token that `smalti start` gives its nodes. */
const DEFAULT_HTTP_ADDRESS = '127.0.0.1:8001';
const DEFAULT_TOKEN_FILE = `${START_DATA_DIR}/admin.token`;
const MAX_TIMEOUT_MS = 300_000;
/** The largest 15-digit number. `wholeNumber` accepts at most 15 digits. */
const MAX_INDEX = 999_999_999_999_999;

/** @throws UsageError naming the flag or the argument, what was given, and what to do. */
export function adminSettings(
  name: AdminCommand['name'],
  words: readonly string[],
  flags: Flags,
): AdminSettings {
  return {
    command: parseCommand(name, words, flags),
    ...accessSettings(flags),
    started: flags.http === undefined ? createdNodes().map(({ id }) => id) : [],
    force: readFlag(flags, 'force', checks.flag, false),
    timeoutMs: requestTimeout(flags),
    json: readFlag(flags, 'json', checks.flag, false),
  };
}

/**
 * Returns how long to wait for a response.
 * @throws UsageError.
 */
export function requestTimeout(flags: Flags): number {
  return readFlag(flags, 'timeout', checks.duration(1, MAX_TIMEOUT_MS), 10_000);
}

/**
 * Returns the nodes to contact, and the credentials for them.
 * @throws UsageError.
 */
export function accessSettings(flags: Flags): Pick<AdminSettings, 'http' | 'token' | 'password' | 'tls'> {
  const started = flags.http === undefined ? createdNodes() : [];
  return {
    http: readFlag(
      flags,
      'http',
      checks.httpAddresses,
      started.length === 0 ? [DEFAULT_HTTP_ADDRESS] : started.map(({ http }) => http),
    ),
    token: resolveToken(flags),
    password: clientPassword(
      SettingsSource.fromCommand(flags, { SMALTI_PASSWORD_FILE: process.env.SMALTI_PASSWORD_FILE }).get(
        'passwordFile',
      ),
    ),
    tls: clientTls(flags),
  };
}

function parseCommand(name: AdminCommand['name'], words: readonly string[], flags: Flags): AdminCommand {
  if (isJobCommandName(name)) return parseJobCommand(name, words, flags);
  if (isServiceCommandName(name)) return parseServiceCommand(name, words, flags);
  return parseGroupCommand(name, words, flags);
}

function parseGroupCommand(name: GroupCommand['name'], words: readonly string[], flags: Flags): GroupCommand {
  const [first, second] = words;
  switch (name) {
    case 'status':
    case 'members':
    case 'audit':
    case 'init':
      return { name };
    case 'voters':
      return { name, count: checked('COUNT', first, checks.voters) };
    case 'transfer':
      return { name, to: first === undefined ? null : parseNodeName(first) };
    case 'skip': {
      const index = checked('INDEX', first, checks.wholeNumber(1, MAX_INDEX));
      const reason = readFlag<string | null>(flags, 'reason', checks.skipReason, null);
      if (reason === null) throw new UsageError('--reason', undefined, 'must give the reason for the skip');
      return { name, index, reason };
    }
    case 'add': {
      const [id = '', incarnation = null] = parseNodeName(first ?? '').split('@');
      const address =
        second === undefined ? null : checked('ADDRESS', second, checks.ownAddressCheck(checks.dialAddress));
      const preference = readFlag<Preference | null>(flags, 'preference', checks.preference, null);
      return { name, id, incarnation, address, preference };
    }
    default:
      return { name, nodes: words.map(parseNodeName) };
  }
}

/** Accepts `ID` or `ID@INCARNATION`. */
function parseNodeName(word: string): string {
  return checked('NODE', word, (value) => {
    const [id, incarnation, ...more] = checks.text(value).split('@');
    checks.peerId(id);
    if (incarnation === undefined) return word;
    if (more.length > 0 || !/^[0-9a-f]{32}$/.test(incarnation)) {
      throw new RangeError('must be ID or ID@INCARNATION, with an incarnation of 32 hex digits');
    }
    return word;
  });
}

/** Returns the admin token. The token of `smalti start` is sent only to the nodes of `smalti start`. */
function resolveToken(flags: Flags): string | null {
  const file = readFlag<string | null>(flags, 'token-file', checks.path, null);
  const given = readFlag<string | null>(flags, 'token', checks.text, null);
  if (given !== null && file !== null) {
    throw new UsageError('--token', undefined, 'cannot be given with --token-file; give only one of them');
  }
  if (given !== null) return parseTokenArgument('--token', given);
  const token = adminToken('--token-file', file);
  if (token !== null || flags.http !== undefined || !existsSync(DEFAULT_TOKEN_FILE)) return token;
  return adminToken('--token-file', DEFAULT_TOKEN_FILE);
}
