import { unescape as decode } from 'node:querystring';
import {
  type ClientTls,
  checked,
  checks,
  type Flags,
  findInvisibleTypo,
  readFlag,
  UsageError,
} from '@smalti/node/internal';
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
const URL_FORM = 'redis://[[USER]:PASSWORD@]HOST[:PORT][/DB], or rediss://… for TLS';
/** Matches the query parameters with which Redis clients select a database. */
const DATABASE_PARAMETER = /^(?:db|database)$/i;
/** Matches the parameters that only tune an application's client, and select no server, user or data. */
const TUNING_PARAMETER =
  /^(?:family|protocol|decode_responses|health_check_interval|socket_keepalive|pool_size|max_(?:connections|retries)|(?:\w+_)?timeout)=[\w.]*$/i;
/** Matches the parameters that only repeat what `rediss://` means. */
const TLS_PARAMETER = /^(?:(?:ssl|tls)=true|ssl_cert_reqs=(?:cert_)?required)$/i;
/**
 * The default timeout allows for a failover: a node can take ten seconds to fail a command, after which the
 * copy sends the command again.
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
  const resp = readFlag<readonly string[]>(flags, 'resp', checks.redisAddresses, []);
  if (resp.length > 1) throw new UsageError('--resp', resp.join(), 'must be the address of one node');
  return {
    direction,
    redis,
    database,
    http,
    password,
    tls,
    resp: resp[0] ?? null,
    match: readFlag<string | null>(flags, 'match', checks.text, null),
    replace: readFlag(flags, 'replace', checks.flag, false),
    stateFile: readFlag(flags, 'state-file', checks.path, `smalti-${direction}.json`),
    timeoutMs: readFlag(flags, 'timeout', checks.duration(1, MAX_TIMEOUT_MS), DEFAULT_COPY_TIMEOUT_MS),
    json: readFlag(flags, 'json', checks.flag, false),
  };
}

function parseUrl(text: string): CopySettings['redis'] & Pick<CopySettings, 'database'> {
  const url = URL.parse(text);
  const invalid = (cause: string) => new RangeError(`must be ${URL_FORM}, but ${cause}`);
  if (!/^\s*rediss?:\/\//i.test(text)) throw invalid(findInvisibleTypo(text) ?? 'it starts with neither');
  // Each of these characters ends the host, so the start of the password would be taken for the address.
  if (/\/\/.*[/?#].*@/s.test(text) && (url === null || !/^[^@#]*(?:@[^@#]*)?[?&][\w.-]+=[^#]*@/.test(text)))
    throw invalid(
      'its password contains /, ? or #: percent-encode them as %2F, %3F and %23, or put the password in REDISCLI_AUTH',
    );
  if (url === null || url.hostname === '') throw invalid('it does not have exactly one valid host and port');
  const unused = describeUnusedPart(url);
  if (unused !== null) throw invalid(unused);
  return {
    address: `${url.hostname}:${url.port || REDIS_PORT}`,
    user: decode(url.username) || null,
    password: decode(url.password) || process.env.REDISCLI_AUTH?.replace(/[\r\n]+$/, '') || null,
    tls: url.protocol === 'rediss:' ? { ca: null } : null,
    database: parseDatabase(url),
  };
}

/**
 * Returns the database in the path or the query, or null for all. An ambiguous one is refused, because a
 * guess could overwrite another.
 */
function parseDatabase({ pathname, searchParams }: URL): number | null {
  const given = [...searchParams].flatMap(([name, value]) => (DATABASE_PARAMETER.test(name) ? [value] : []));
  if (pathname.length > 1) given.unshift(pathname.slice(1));
  if (!given.every((each) => /^\d{1,9}$/.test(each)))
    throw new RangeError(`must be ${URL_FORM}, but its database is not a number`);
  const numbers = [...new Set(given.map(Number))];
  if (numbers.length > 1) throw new RangeError(`names the databases ${numbers.join(' and ')}: give only one`);
  return numbers[0] ?? null;
}

/**
 * Describes a part that the copy cannot honour, such as `?password=`; null if there is none. The result
 * repeats no text of the URL. Even the name of a parameter may be the rest of a password that contains `&` or
 * `?`.
 */
function describeUnusedPart({ protocol, searchParams, hash, username, password }: URL): string | null {
  for (const [name, value] of searchParams) {
    const parameter = `${name}=${value}`;
    if (DATABASE_PARAMETER.test(name) || TUNING_PARAMETER.test(parameter)) continue;
    if (!TLS_PARAMETER.test(parameter))
      return 'it has a query parameter other than db: remove that parameter';
    if (protocol !== 'rediss:') return 'it has a query parameter that asks for TLS: write rediss://';
  }
  if (hash !== '') return 'it has text after #: remove that text';
  if (!['', 'default'].includes(username) && password === '' && !process.env.REDISCLI_AUTH)
    return 'it has a user without a password: write :PASSWORD before the @, or set REDISCLI_AUTH';
  return null;
}
