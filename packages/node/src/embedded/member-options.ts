import { checkOptions, type OptionNames, type Preference } from '@smalti/core';
import type { LoggerLike } from '@smalti/platform-node';
import { isWildcard } from '../service/index.ts';
import * as checks from '../settings/checks.ts';
import { type MemberSettings, UsageError } from '../settings/index.ts';
import { linesOf, MAX_KEYS, MIN_KEY_BYTES } from '../settings/key-file.ts';
import { checked } from '../settings/take.ts';
import type { OpenTelemetryMeter, OpenTelemetryTracer } from '../telemetry/index.ts';
import { SERVER_OPTIONS, type ServerOptions, servedSettings } from './server-options.ts';

/** What a program says to have its process be a member of a group. */
export interface MemberOptions extends ServerOptions {
  /** The data directory of this process. It is made if it is not there. No other process may use it. */
  readonly data: string;
  /** `host:port` where the other processes reach this one. */
  readonly listen: string;
  /** The address that the others are told, if it is not `listen`: with a published port of a container, say. */
  readonly advertise?: string;
  /**
   * The addresses of all other processes of a new group, each written as that process has it in `listen` or `advertise`. Processes that
   * name each other found it together. Leave it out for a group of one, and with `join`.
   */
  readonly peers?: readonly string[];
  /**
   * The key of the group, the same for all its processes, of 16 bytes or more. `openssl rand -hex 32` makes one. The content of a key file
   * will do, also with several keys, one a line.
   */
  readonly key: string | Uint8Array | undefined;
  /** Joins the group that has a member at one of these addresses. */
  readonly join?: readonly string[];
  /**
   * The name of this process in the group: 1 to 64 characters of `A-Z a-z 0-9 . _ -`, always the same. Default: made of its address. Give
   * one, with `join`, if that may change.
   */
  readonly id?: string;
  /**
   * `observer` for a process that never votes: it reads and writes, and writes never wait for it. `reluctant` for one that leads only if no
   * other can. Default `normal`.
   */
  readonly preference?: Preference;
  /** Bytes of memory from which on writes that need more are refused. Default, and at most: three quarters of the heap of Node.js. */
  readonly maxMemoryBytes?: number;
  /** Receives the log: `console`, pino, winston, or any object with some of their methods. Default: warnings and errors on stderr. */
  readonly logger?: LoggerLike;
  /** A `Meter` of `@opentelemetry/api`. It gets the metrics that nodes have for Prometheus. */
  readonly meter?: OpenTelemetryMeter;
  /**
   * A `Tracer` of `@opentelemetry/api`: commands and queries of this program get spans, and so do requests over HTTP that come with a
   * `traceparent`.
   */
  readonly tracer?: OpenTelemetryTracer;
  /** Ends the wait for the group, and closes what was opened. */
  readonly signal?: AbortSignal;
}

const MEMBER_OPTIONS: OptionNames<MemberOptions> = {
  ...SERVER_OPTIONS,
  data: true,
  listen: true,
  advertise: true,
  peers: true,
  key: true,
  join: true,
  id: true,
  preference: true,
  maxMemoryBytes: true,
  logger: true,
  meter: true,
  tracer: true,
  signal: true,
};

/** The network of the reference cluster: its nodes and these processes can be members of one group. */
const NETWORK = 'smalti';
const MIN_MEMORY_BYTES = 32 * 1024 * 1024;

/** @throws SmaltiError `BAD_OPTION` that names the option, and what to do. */
export function memberSettings(options: MemberOptions): MemberSettings {
  checkOptions('', options, MEMBER_OPTIONS);
  const { maxMemoryBytes = null, preference = 'normal', join = [], peers: named = [] } = options;
  const listen = checked('listen', options.listen, checks.dialAddress);
  const advertise =
    options.advertise === undefined ? null : checked('advertise', options.advertise, checks.ownAddress);
  const others = named.length === 0 ? [] : checked('peers', named, checks.addresses);
  const { id, peers } = namesOf(options.id, advertise ?? listen, others);
  if (maxMemoryBytes !== null)
    checked('maxMemoryBytes', maxMemoryBytes, checks.wholeNumber(MIN_MEMORY_BYTES, Number.MAX_SAFE_INTEGER));
  const joins = join.length > 0;
  return {
    ...servedSettings(options),
    id,
    network: NETWORK,
    cluster: null,
    group: null,
    listen,
    advertise,
    peers: joins ? {} : peers,
    join: joins ? checked('join', join, checks.addresses) : [],
    // Whoever names nobody is a group by itself.
    bootstrap: !joins && Object.keys(peers).length === 1,
    preference: checked('preference', preference, checks.preference),
    policy: 'autopilot',
    autopilot: {},
    data: checked('data', options.data, checks.path),
    keyFile: 'the option key',
    timing: {},
    maxMemoryBytes,
    checkpoints: {},
    sync: 'auto',
  };
}

/**
 * The keys of the group that are accepted; the first is that of a new one. What was read from a file, as text or as bytes, is what
 * `smalti node --key-file` makes of it.
 *
 * @throws SmaltiError `BAD_OPTION`.
 */
export function keysOf({ key }: MemberOptions): readonly Uint8Array[] {
  if (key === undefined || key.length === 0) {
    const advice =
      'make one with `openssl rand -hex 32`, and give all processes of the group the same, by an environment variable, say';
    throw new UsageError('key', undefined, `is missing: ${advice}`);
  }
  const whole = typeof key === 'string' ? new TextEncoder().encode(key.trim()) : key;
  if (whole.length < MIN_KEY_BYTES)
    throw new UsageError(
      'key',
      undefined,
      `has ${whole.length} bytes, and must have ${MIN_KEY_BYTES} or more`,
    );
  const saved = savedKeys(whole);
  // Groups were founded with the whole of it, and are known by that.
  return saved.some((each) => Buffer.compare(each, whole) === 0)
    ? saved
    : [...saved, whole].slice(0, MAX_KEYS);
}

/** Keys as a file has them, one a line; none if these bytes are something else. */
function savedKeys(bytes: Uint8Array): readonly Uint8Array[] {
  const text = Buffer.from(bytes).toString('latin1');
  // A key in PEM has lines that everybody knows.
  if (!/^[\t\r\n -~]*$/.test(text) || text.includes('-----BEGIN')) return [];
  const lines = linesOf(text).filter((line) => line !== '');
  const areKeys = lines.length <= MAX_KEYS && lines.every((line) => line.length >= MIN_KEY_BYTES);
  return areKeys ? lines.map((line) => Buffer.from(line, 'latin1')) : [];
}

/** Processes by their ids, this one among them: a list that is the same everywhere names it, too. */
function namesOf(given: string | undefined, own: string, named: readonly string[]) {
  const others = named.filter((address) => address !== own);
  if (given !== undefined && others.length > 0) {
    const rule =
      'the processes that found a group know each other by their addresses: leave it out, or join a group with `join`';
    throw new UsageError('id', given, rule);
  }
  if (given === undefined && isWildcard(own)) {
    const rule =
      'is wherever it is dialled: name the address at which the others reach this process with advertise';
    throw new UsageError('listen', own, rule);
  }
  const id = given === undefined ? idOf(own) : checked('id', given, checks.peerId);
  const peers = Object.fromEntries([[id, own], ...others.map((address) => [idOf(address), address])]);
  return { id, peers };
}

/** An address as an id: the same for all who name it. */
function idOf(address: string): string {
  return address
    .replaceAll(/[^A-Za-z0-9._-]+/g, '-')
    .replace(/^-/, '')
    .slice(-64);
}
