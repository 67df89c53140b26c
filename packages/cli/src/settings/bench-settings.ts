import { checks, type Flags, take, UsageError } from '@smalti/node/internal';
import { type ClientSettings, clientAccess, clientTimeout } from './client-settings.ts';

/** How a group is measured, checked. Of each list every number is tried with every other. */
export interface BenchSettings
  extends Pick<ClientSettings, 'http' | 'password' | 'tls' | 'timeoutMs' | 'json'> {
  /** Where the nodes of `http` speak the Redis protocol, in their order; null if it is where they say. */
  readonly resp: readonly string[] | null;
  readonly connections: readonly number[];
  /** Bytes of a value. */
  readonly sizes: readonly number[];
  readonly pipelines: readonly number[];
  readonly keys: number;
  readonly seconds: number;
}

const MAX_CONNECTIONS = 1_000;
const MAX_SIZE = 1024 * 1024;
const MAX_PIPELINE = 1_000;
const MAX_KEYS = 1_000_000;
const MAX_SECONDS = 3_600;
/** What it writes has to find room beside what is there. */
const MAX_BYTES = 1024 * 1024 * 1024;

/** @throws UsageError. */
export function benchSettings(flags: Flags): BenchSettings {
  const { http: all, password = null, tls = null } = clientAccess(flags);
  // What one node bears is measured there, unless several are named.
  const http = flags.http === undefined ? all.slice(0, 1) : all;
  const resp = take<readonly string[] | null>(flags, 'resp', checks.redisAddresses, null);
  if (resp !== null && resp.length !== http.length) {
    throw new UsageError(
      '--resp',
      resp.join(),
      `must name as many places as --http, which names ${http.length}`,
    );
  }
  const sizes = take(flags, 'size', numbers(checks.size(1, MAX_SIZE)), [100]);
  const keys = take(flags, 'keys', checks.wholeNumber(1, MAX_KEYS), 1_000);
  if (keys * Math.max(...sizes) > MAX_BYTES) {
    throw new UsageError('--keys', keys, `of ${Math.max(...sizes)} bytes are more than 1 GiB: take fewer`);
  }
  return {
    http,
    password,
    tls,
    resp,
    timeoutMs: clientTimeout(flags),
    json: take(flags, 'json', checks.flag, false),
    connections: take(flags, 'connections', numbers(checks.wholeNumber(1, MAX_CONNECTIONS)), [50]),
    sizes,
    pipelines: take(flags, 'pipeline', numbers(checks.wholeNumber(1, MAX_PIPELINE)), [1]),
    keys,
    seconds: take(flags, 'seconds', checks.duration(1_000, MAX_SECONDS * 1_000, 's'), 3_000) / 1_000,
  };
}

/** `1,10,100` */
function numbers(one: checks.Check<number>): checks.Check<readonly number[]> {
  return (value) => [
    ...new Set(
      checks
        .text(value)
        .split(',')
        .map((word) => one(word.trim())),
    ),
  ];
}
