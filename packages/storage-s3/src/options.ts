import { isIP } from 'node:net';
import { SmaltiError } from '@smalti/core';
import {
  type CredentialSource,
  roleCredentials,
  type S3Credentials,
  trimCredentials,
} from './credentials.ts';

/** The options of `s3Archive`. */
export interface S3ArchiveOptions {
  /**
   * `s3://bucket` or `s3://bucket/prefix`. The bucket must exist. The query may set `endpoint`, `region`,
   * `addressing`, `auth`, `sse` and `sseKmsKeyId`; an option overrides the query parameter of the same name.
   */
  readonly url: string;
  /**
   * The URL of a server other than AWS, without the bucket. Default: `AWS_ENDPOINT_URL_S3`,
   * `AWS_ENDPOINT_URL`, or else AWS.
   */
  readonly endpoint?: string | undefined;
  /** The region of the bucket. Default: `AWS_REGION`, `AWS_DEFAULT_REGION`, or else `us-east-1`. */
  readonly region?: string | undefined;
  /**
   * Whether the bucket's name goes into the host name (`virtual`) or into the path. Default: `path` if an
   * endpoint is set, or if the TLS certificate of AWS does not cover the bucket's name, as when it has a dot;
   * otherwise `virtual`.
   */
  readonly addressing?: 'path' | 'virtual' | undefined;
  /**
   * With `role`, the AWS SDK finds and renews the credentials, for example those of an IAM role on EC2, ECS
   * or EKS. It needs the package `@aws-sdk/credential-provider-node`, reads `process.env`, and may ask a
   * metadata service. Default: `key`, which uses `credentials`.
   */
  readonly auth?: 'key' | 'role' | undefined;
  /**
   * An access key, or a function that is called before each request and so can renew temporary keys. Default:
   * `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`.
   */
  readonly credentials?: S3Credentials | (() => Promise<S3Credentials>) | undefined;
  /**
   * The server-side encryption that each upload requests. Default: `aws:kms` if `sseKmsKeyId` is set, or else
   * the bucket's default.
   */
  readonly sse?: 'AES256' | 'aws:kms' | 'aws:kms:dsse' | undefined;
  /** The id, ARN or alias of the KMS key. Default: the key that AWS manages for S3. */
  readonly sseKmsKeyId?: string | undefined;
  /** The maximum number of keys in one page of a listing, from 1 to 1,000. Default: 1,000. */
  readonly pageKeys?: number | undefined;
  /** The environment variables from which the other options take their defaults. Default: `process.env`. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined;
}

/** The checked options. */
export interface S3Settings {
  /** The URL without its query. */
  readonly location: string;
  /** The HTTP URL of the bucket, without a trailing slash. */
  readonly bucketUrl: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  readonly region: string;
  readonly credentials: CredentialSource;
  /** The headers with which an upload requests server-side encryption. */
  readonly sseHeaders: Readonly<Record<string, string>>;
  readonly pageKeys: number;
}

const MAX_PAGE_KEYS = 1_000;
const URL_PARAMETERS = ['endpoint', 'region', 'addressing', 'auth', 'sse', 'sseKmsKeyId'] as const;
const S3_URL_PATTERN = /^s3:\/\/([^/?]*)([^?]*)(?:\?(.*))?$/is;
const PREFIX_SEGMENT = /^(?!\.\.?$)[\w.=-]+$/;
/** The domains of the AWS partitions outside `amazonaws.com`, by the first words of their regions' names. */
const PARTITION_DOMAINS = Object.entries({
  'cn-': 'amazonaws.com.cn',
  'eusc-': 'amazonaws.eu',
  'us-iso-': 'c2s.ic.gov',
  'us-isob-': 'sc2s.sgov.gov',
  'us-isof-': 'csp.hci.ic.gov',
  'eu-isoe-': 'cloud.adc-e.uk',
});
const HOST_ADVICE =
  'name a server other than AWS as in s3://bucket/prefix?endpoint=https://s3.example.com:9000';

type Parameters = { [Name in (typeof URL_PARAMETERS)[number]]?: string };

/** @throws SmaltiError `BAD_OPTION`. Messages never show a part of the URL that may contain a secret. */
export function resolveSettings(options: S3ArchiveOptions): S3Settings {
  const { environment = process.env, pageKeys = MAX_PAGE_KEYS } = options;
  const { bucket, segments, search } = parseUrl(options.url);
  const location = `s3://${[bucket, ...segments].join('/')}`;
  const given = parseParameters(location, search);
  for (const name of URL_PARAMETERS) if (options[name]) given[name] = trimAndUnquote(options[name]);
  const variable = (name: string): string => trimAndUnquote(environment[name]);
  const region = given.region || variable('AWS_REGION') || variable('AWS_DEFAULT_REGION') || 'us-east-1';
  if (!/^[\w-]+$/.test(region)) throw badOption(`${location}: invalid region: use one such as eu-west-1`);
  if (!Number.isInteger(pageKeys) || pageKeys < 1 || pageKeys > MAX_PAGE_KEYS) {
    throw badOption(
      `${location}: pageKeys is ${pageKeys}, but must be an integer from 1 to ${MAX_PAGE_KEYS}`,
    );
  }
  const endpoint = given.endpoint || variable('AWS_ENDPOINT_URL_S3') || variable('AWS_ENDPOINT_URL');
  // The TLS certificate of AWS does not cover host names for buckets with dots or capitals in their name.
  const addressing =
    parseChoice(location, 'addressing', given, ['path', 'virtual']) ??
    (endpoint === '' && /^[a-z0-9-]+$/.test(bucket) ? 'virtual' : 'path');
  const domain = PARTITION_DOMAINS.find(([start]) => region.startsWith(start))?.[1] ?? 'amazonaws.com';
  const server = endpoint || `https://s3.${region}.${domain}`;
  const usesRole = parseChoice(location, 'auth', given, ['key', 'role']) === 'role';
  if (usesRole && options.credentials !== undefined)
    throw badOption(`${location}: auth=role cannot be given with credentials; give only one of them`);
  return {
    location,
    bucketUrl: buildBucketUrl(location, server, bucket, addressing),
    prefix: segments.map((segment) => `${segment}/`).join(''),
    region,
    sseHeaders: buildSseHeaders(location, given),
    credentials: usesRole
      ? roleCredentials(location, region)
      : keyCredentials(location, options, environment),
    pageKeys,
  };
}

function parseUrl(url: string): { bucket: string; segments: string[]; search: string } {
  const [, bucket, path = '', search = ''] = S3_URL_PATTERN.exec(trimAndUnquote(url)) ?? [];
  const invalid = (rule: string) => badOption(`invalid S3 URL: ${rule}`);
  if (bucket === undefined) throw invalid(`use the form s3://bucket/prefix, and ${HOST_ADVICE}`);
  if (`${bucket}${path}`.includes('@'))
    throw invalid('it must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead');
  if (/\$[({]?[a-z_]|%[a-z_]+%|\{\{/i.test(bucket + path))
    throw invalid('variables in it are not expanded; write the bucket and the prefix in full');
  if (bucket === '') throw invalid('the name of the bucket is empty; use the form s3://bucket/prefix');
  if (!/^(?!\.+$)[\w.-]+$/.test(bucket))
    throw invalid(`s3:// must be followed by the name of a bucket, not by a host or an ARN; ${HOST_ADVICE}`);
  const segments = path.split('/').filter((segment) => segment !== '');
  if (segments.every((segment) => PREFIX_SEGMENT.test(segment))) return { bucket, segments, search };
  const found = JSON.stringify(/[^\w.=/-]/.exec(path)?.[0] ?? '..');
  throw invalid(`invalid prefix: it contains ${found}; use only letters, digits and . _ = - between slashes`);
}

/** Accepts `sse-kms-key-id` and `sse_kms_key_id` for `sseKmsKeyId`. */
function parseParameters(location: string, search: string): Parameters {
  const parameters: Parameters = {};
  for (const [key, value] of new URLSearchParams(search)) {
    const name = URL_PARAMETERS.find(
      (each) => each.toLowerCase() === key.replaceAll(/[-_]/g, '').toLowerCase(),
    );
    if (name === undefined) {
      const shown = value !== '' && /^[a-z_-]{1,24}$/i.test(key) ? ` ${key}` : '';
      throw badOption(
        `${location}: unknown parameter${shown}: use ${URL_PARAMETERS.join(', ')}, and put credentials into the AWS_* variables`,
      );
    }
    parameters[name] ??= trimAndUnquote(value);
  }
  return parameters;
}

function buildBucketUrl(location: string, endpoint: string, bucket: string, addressing: string): string {
  const url = /^https?:\/\/[^@?#\s]+$/i.test(endpoint) ? URL.parse(endpoint) : null;
  if (url === null) {
    throw badOption(
      `${location}: invalid endpoint: use a URL such as https://s3.example.com:9000, without credentials, and put & between parameters`,
    );
  }
  const path = url.pathname.replace(/\/+$/, '');
  if (addressing === 'path') return `${url.origin}${path}/${bucket}`;
  if (isIP(url.hostname) !== 0 || url.hostname.startsWith('['))
    throw badOption(
      `${location}: addressing=virtual needs an endpoint with a host name, not ${url.hostname}`,
    );
  if (bucket !== bucket.toLowerCase())
    throw badOption(`${location}: addressing=virtual needs a bucket without capitals in its name`);
  return `${url.protocol}//${bucket}.${url.host}${path}`;
}

function buildSseHeaders(location: string, given: Parameters): Record<string, string> {
  const sse = parseChoice(location, 'sse', given, ['AES256', 'aws:kms', 'aws:kms:dsse']);
  const { sseKmsKeyId: key } = given;
  if (key === undefined) return sse === undefined ? {} : { 'x-amz-server-side-encryption': sse };
  if (sse === 'AES256') throw badOption(`${location}: sseKmsKeyId needs sse=aws:kms, but sse is AES256`);
  if (!/^[\w:/.-]+$/.test(key))
    throw badOption(`${location}: invalid sseKmsKeyId: use the id, the ARN or the alias of a KMS key`);
  return {
    'x-amz-server-side-encryption': sse ?? 'aws:kms',
    'x-amz-server-side-encryption-aws-kms-key-id': key,
  };
}

function keyCredentials(
  location: string,
  { credentials }: S3ArchiveOptions,
  environment: NonNullable<S3ArchiveOptions['environment']>,
): CredentialSource {
  // The function is called for each request, so there is no cached key to expire.
  if (typeof credentials === 'function') return { get: async () => credentials(), expire: () => {} };
  const key = trimCredentials(
    credentials ?? {
      accessKeyId: environment.AWS_ACCESS_KEY_ID,
      secretAccessKey: environment.AWS_SECRET_ACCESS_KEY,
      sessionToken: environment.AWS_SESSION_TOKEN,
    },
  );
  if (key.accessKeyId && key.secretAccessKey) return { get: async () => key };
  throw badOption(
    `${location}: credentials are missing: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add ?auth=role to the URL to use an IAM role or a profile`,
  );
}

/** Returns the word that a parameter names, in any case; undefined if the parameter is absent. */
function parseChoice(location: string, name: keyof Parameters, given: Parameters, words: readonly string[]) {
  const value = given[name]?.toLowerCase();
  const found = words.find((word) => word.toLowerCase() === value);
  if (value === undefined || found !== undefined) return found;
  throw badOption(`${location}: invalid ${name}: use ${words.join(' or ')}`);
}

/** Removes surrounding whitespace, and the quotation marks that `docker --env-file` and cmd.exe pass on. */
function trimAndUnquote(value: unknown): string {
  return String(value ?? '')
    .trim()
    .replace(/^["'\u2018-\u201f]\s*(.*?)\s*["'\u2018-\u201f]$/, '$1');
}

function badOption(message: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', message);
}
