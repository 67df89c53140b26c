import { unescape as decode } from 'node:querystring';
import { type ClientTls, checked, checks, type Flags, take, UsageError } from '@smalti/node/internal';
import { type AdminSettings, accessSettings } from './admin-settings.ts';

/** The validated settings of `smalti import` and `smalti export`. */
export interface CopySettings
  extends Pick<AdminSettings, 'http' | 'password' | 'tls' | 'timeoutMs' | 'json'> {
  readonly direction: 'import' | 'export';
  readonly redis: {
    readonly address: string;
    readonly user: string | null;
    readonly password: string | null;
    readonly tls: ClientTls | null;
  };
  /** The Redis address of a node; null to ask the nodes in `http` for their Redis addresses. */
  readonly resp: string | null;
  /** The only database to copy, and the pattern of the keys to copy; null for all. */
  readonly database: number | null;
  readonly match: string | null;
  /** True if the target may already have keys. */
  readonly replace: boolean;
  readonly stateFile: string;
}

const REDIS_PORT = '6379';
/**
 * The default timeout allows for a failover: a node can take ten seconds to fail a command, after which the copy sends the command
 * again.
 */
const DEFAULT_COPY_TIMEOUT_MS = 30_000;
const MAX_TIMEOUT_MS = 3_600_000;

/** @throws UsageError. */
export function copySettings(
  direction: CopySettings['direction'],
  given: string,
  flags: Flags,
): CopySettings {
  const { http, password = null, tls = null } = accessSettings(flags);
  const { database, ...redis } = checked('URL', given, () => parseUrl(given), true);
  const resp = take<readonly string[]>(flags, 'resp', checks.redisAddresses, []);
  if (resp.length > 1) throw new UsageError('--resp', resp.join(), 'must be the address of one node');
  return {
    direction,
    redis,
    database,
    http,
    password,
    tls,
    resp: resp[0] ?? null,
    match: take<string | null>(flags, 'match', checks.text, null),
    replace: take(flags, 'replace', checks.flag, false),
    stateFile: take(flags, 'state-file', checks.path, `smalti-${direction}.json`),
    timeoutMs: take(flags, 'timeout', checks.duration(1, MAX_TIMEOUT_MS), DEFAULT_COPY_TIMEOUT_MS),
    json: take(flags, 'json', checks.flag, false),
  };
}

function parseUrl(text: string): CopySettings['redis'] & Pick<CopySettings, 'database'> {
  const url = URL.parse(text);
  if (
    url === null ||
    !/^rediss?:$/.test(url.protocol) ||
    url.hostname === '' ||
    !/^\/?\d{0,9}$/.test(url.pathname)
  )
    throw new RangeError('must be redis://[[USER]:PASSWORD@]HOST[:PORT][/DB], or rediss://… for TLS');
  return {
    address: `${url.hostname}:${url.port || REDIS_PORT}`,
    user: decode(url.username) || null,
    password: decode(url.password) || process.env.REDISCLI_AUTH?.replace(/[\r\n]+$/, '') || null,
    tls: url.protocol === 'rediss:' ? { ca: null } : null,
    database: url.pathname.length > 1 ? Number(url.pathname.slice(1)) : null,
  };
}
