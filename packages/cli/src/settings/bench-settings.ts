import { checks, type Flags, readFlag, UsageError } from '@smalti/node/internal';
import { type AdminSettings, accessSettings, requestTimeout } from './admin-settings.ts';

/**
 * The validated settings of `smalti bench`. Every combination of the values in the list settings is measured.
 */
export interface BenchSettings
  extends Pick<AdminSettings, 'http' | 'password' | 'tls' | 'timeoutMs' | 'json'> {
  /**
   * The Redis addresses of the nodes in `http`, in the same order; null to use the addresses that they
   * report.
   */
  readonly resp: readonly string[] | null;
  readonly connections: readonly number[];
  /** The sizes of the values, in bytes. */
  readonly sizes: readonly number[];
  readonly pipelines: readonly number[];
  readonly keys: number;
  readonly seconds: number;
}

const MAX_CONNECTIONS = 1_000;
const MAX_VALUE_BYTES = 1024 * 1024;
const MAX_PIPELINE = 1_000;
const MAX_KEYS = 1_000_000;
const MAX_SECONDS = 3_600;
/** The limit on the benchmark's data, which has to fit beside the existing state. */
const MAX_TOTAL_BYTES = 1024 * 1024 * 1024;

/** @throws UsageError. */
export function benchSettings(flags: Flags): BenchSettings {
  const { http: all, password = null, tls = null } = accessSettings(flags);
  // Benchmark a single node, unless the user names several.
  const http = flags.http === undefined ? all.slice(0, 1) : all;
  const resp = readFlag<readonly string[] | null>(flags, 'resp', checks.redisAddresses, null);
  if (resp !== null && resp.length !== http.length) {
    throw new UsageError(
      '--resp',
      resp.join(),
      `must list as many addresses as --http, which lists ${http.length}`,
    );
  }
  const sizes = readFlag(flags, 'size', numberList(checks.size(1, MAX_VALUE_BYTES)), [100]);
  const keys = readFlag(flags, 'keys', checks.wholeNumber(1, MAX_KEYS), 1_000);
  if (keys * Math.max(...sizes) > MAX_TOTAL_BYTES) {
    throw new UsageError(
      '--keys',
      keys,
      `of ${Math.max(...sizes)} bytes exceed 1 GiB in total: use fewer keys or smaller values`,
    );
  }
  return {
    http,
    password,
    tls,
    resp,
    timeoutMs: requestTimeout(flags),
    json: readFlag(flags, 'json', checks.flag, false),
    connections: readFlag(flags, 'connections', numberList(checks.wholeNumber(1, MAX_CONNECTIONS)), [50]),
    sizes,
    pipelines: readFlag(flags, 'pipeline', numberList(checks.wholeNumber(1, MAX_PIPELINE)), [1]),
    keys,
    seconds: readFlag(flags, 'seconds', checks.duration(1_000, MAX_SECONDS * 1_000, 's'), 3_000) / 1_000,
  };
}

/** Accepts a list such as `1,10,100`. */
function numberList(one: checks.Check<number>): checks.Check<readonly number[]> {
  return (value) => [
    ...new Set(
      checks
        .text(value)
        .split(',')
        .map((word) => one(word.trim())),
    ),
  ];
}
