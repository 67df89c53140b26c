import { SmaltiError } from '@smalti/core';

/** An access key. The credential providers of the AWS SDK return this shape. */
export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

/** The options of `s3Archive`. */
export interface S3ArchiveOptions {
  /** `s3://bucket` or `s3://bucket/prefix`. Its query may set `endpoint` and `region`. The bucket must exist. */
  readonly url: string;
  /**
   * The URL of a server other than AWS. Requests to it use path-style addressing. Default: `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or
   * else AWS.
   */
  readonly endpoint?: string | undefined;
  /** Default: `AWS_REGION`, `AWS_DEFAULT_REGION`, or else `us-east-1`. */
  readonly region?: string | undefined;
  /**
   * An access key, or a function that is called before each request and so can renew temporary keys. Default: `AWS_ACCESS_KEY_ID`,
   * `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`.
   */
  readonly credentials?: S3Credentials | (() => Promise<S3Credentials>) | undefined;
  /** The maximum number of keys in one page of a listing, from 1 to 1,000. Default: 1,000. */
  readonly pageKeys?: number | undefined;
  /** The variables that provide the defaults. Default: `process.env`. */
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
  readonly credentials: () => Promise<S3Credentials>;
  readonly pageKeys: number;
}

const MAX_PAGE_KEYS = 1_000;
const S3_URL = /^s3:\/\/([\w.-]+)(?:\/([^?]*))?(?:\?(.*))?$/;
const PREFIX_SEGMENT = /^(?!\.\.?$)[\w.=-]+$/;

/** @throws SmaltiError `BAD_OPTION`. Messages never show a URL that may contain a secret. */
export function settingsOf(options: S3ArchiveOptions): S3Settings {
  const { environment = process.env, pageKeys = MAX_PAGE_KEYS } = options;
  const [, bucket, path = '', search] = S3_URL.exec(options.url) ?? [];
  if (bucket === undefined) {
    throw badOption(
      'invalid S3 URL: use the form s3://bucket/prefix, and put credentials into the AWS_* variables',
    );
  }
  const segments = path.split('/').filter((segment) => segment !== '');
  const location = `s3://${[bucket, ...segments].join('/')}`;
  if (!segments.every((segment) => PREFIX_SEGMENT.test(segment))) {
    throw badOption(`${location}: invalid prefix: use only letters, digits and . _ = - between slashes`);
  }
  const query = new URLSearchParams(search);
  const unknown = [...query.keys()].find((name) => name !== 'endpoint' && name !== 'region');
  if (unknown !== undefined)
    throw badOption(`${location}: unknown parameter ${unknown}: use endpoint or region`);
  const region =
    options.region ||
    query.get('region') ||
    environment.AWS_REGION ||
    environment.AWS_DEFAULT_REGION ||
    'us-east-1';
  if (!/^[\w-]+$/.test(region))
    throw badOption(`${location}: invalid region ${region}: use one such as eu-west-1`);
  if (!Number.isInteger(pageKeys) || pageKeys < 1 || pageKeys > MAX_PAGE_KEYS) {
    throw badOption(
      `${location}: pageKeys is ${pageKeys}, but must be an integer from 1 to ${MAX_PAGE_KEYS}`,
    );
  }
  const endpoint =
    options.endpoint ||
    query.get('endpoint') ||
    environment.AWS_ENDPOINT_URL_S3 ||
    environment.AWS_ENDPOINT_URL;
  const credentials = options.credentials ?? {
    accessKeyId: environment.AWS_ACCESS_KEY_ID ?? '',
    secretAccessKey: environment.AWS_SECRET_ACCESS_KEY ?? '',
    sessionToken: environment.AWS_SESSION_TOKEN || undefined,
  };
  if (typeof credentials !== 'function' && !(credentials.accessKeyId && credentials.secretAccessKey)) {
    throw badOption(`${location}: credentials are missing: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`);
  }
  return {
    location,
    bucketUrl: endpoint ? `${checkEndpoint(location, endpoint)}/${bucket}` : awsUrl(bucket, region),
    prefix: segments.map((segment) => `${segment}/`).join(''),
    region,
    credentials: typeof credentials === 'function' ? credentials : async () => credentials,
    pageKeys,
  };
}

function checkEndpoint(location: string, endpoint: string): string {
  if (/^https?:\/\/[^@?#]+$/.test(endpoint) && URL.canParse(endpoint)) return endpoint.replace(/\/+$/, '');
  throw badOption(
    `${location}: invalid endpoint: use a URL such as https://s3.example.com:9000, without credentials`,
  );
}

/**
 * The TLS certificate of AWS does not cover host names for buckets with dots or capitals in their name. Such a bucket name goes into the
 * path instead.
 */
function awsUrl(bucket: string, region: string): string {
  const host = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  return /^[a-z0-9-]+$/.test(bucket) ? `https://${bucket}.${host}` : `https://${host}/${bucket}`;
}

function badOption(message: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', message);
}
