/** Interprets the responses of an S3 server, and explains its errors to an operator. */
import { findCredentialFlaw, type S3Credentials } from './credentials.ts';
import type { S3Settings } from './options.ts';
import { findText } from './xml.ts';

/** A response, with the facts of its request that explain a refusal. */
export interface S3Response {
  readonly what: string;
  readonly action: string;
  readonly credentials: S3Credentials;
  readonly status: number;
  readonly headers: Headers;
  readonly body: Uint8Array;
}

/** The cause of a failed request, and whether the same request may succeed later. */
interface Explanation {
  readonly reason: string;
  readonly retryable: boolean;
}

/** An error document has its code and message within this many bytes. */
const MAX_ERROR_BYTES = 16 * 1024;
const MAX_MESSAGE_LENGTH = 300;
const RETRYABLE_CLIENT_STATUS = new Set([408, 409, 429]);
/**
 * Every other status from 500 on is retried, including those that proxies define, such as Cloudflare's 520.
 */
const PERMANENT_SERVER_STATUS = new Set([501, 505, 507]);
const FULL_CODE_PATTERN = /Quota|(Storage|Disk|Bucket)Full|InsufficientStorage/;
const RETRYABLE_CODES = new Set([
  'RequestTimeout',
  'SlowDown',
  'InternalError',
  'IncompleteBody',
  'ClientDisconnect',
  'BadDigest',
  'XAmzContentSHA256Mismatch',
]);
/**
 * A write-once bucket can refuse with status 409, which otherwise asks for a retry. R2 then sends
 * `ObjectLockedByBucketPolicy`.
 */
const LOCKED_CODE_PATTERN = /ObjectLocked|Immutable/;
/** AWS sends these codes with status 400, for example `ThrottlingException` and `KMS.ThrottlingException`. */
const THROTTLING_PATTERN = /Throttl(ing|ed)/;
const ENDPOINT_ADVICE = 'a server other than AWS needs ?endpoint=https://HOST after s3://bucket/prefix';
const ADVICE_BY_CODE: ReadonlyMap<string, string> = new Map(
  Object.entries({
    NoSuchBucket: `create the bucket, or correct its name; ${ENDPOINT_ADVICE}`,
    NoSuchKey: 'the server takes the bucket for an object: remove the name of the bucket from the endpoint',
    InvalidAccessKeyId: `the server does not know the access key id: check the credentials, and that a temporary key has its AWS_SESSION_TOKEN; ${ENDPOINT_ADVICE}`,
    SignatureDoesNotMatch:
      'check the credentials, especially the secret key, and that no proxy changes the Host header or the path',
    InvalidToken: 'the session token is invalid: correct AWS_SESSION_TOKEN, or unset it for a permanent key',
    InvalidObjectState:
      'the object is in cold storage, such as Glacier: restore it there first, and exempt the archive from lifecycle transitions',
  }),
);
const DENIAL_HINTS: Readonly<Record<string, string>> = {
  PutObject: '; the bucket may also require sse, or permission to use its KMS key',
  GetObject: '; an object under a KMS key also needs kms:Decrypt',
  DeleteObject: '; a bucket policy that denies s3:DeleteObjectVersion may also prevent it',
};

/** Returns the code of an error document, or an empty string. */
export function parseErrorCode(response: S3Response): string {
  return /^[\w.]{1,64}$/.exec(findText(decodeBodyStart(response), 'Code') ?? '')?.[0] ?? '';
}

/** Returns true if the error code means that the temporary credentials must be renewed. */
function isExpiredToken(code: string): boolean {
  return code === 'ExpiredToken' || code === 'TokenRefreshRequired';
}

/**
 * Returns true if another key might be accepted. Servers report a key that has expired, or was rotated or
 * revoked, with many codes, among them a plain `AccessDenied`.
 */
export function isKeyRejected(response: S3Response): boolean {
  const { status } = response;
  return status === 401 || status === 403 || (status === 400 && parseErrorCode(response).includes('Token'));
}

/** A 404 can also mean a missing bucket, or a proxy without a route. */
export function isObjectAbsent(response: S3Response): boolean {
  return response.status === 404 && parseErrorCode(response) === 'NoSuchKey';
}

/**
 * Returns true if a successful response evidently comes from another kind of server, such as a web console, a
 * login page or a proxy's default route. S3 sends an ETag with each object, and answers a write with an ETag
 * or without a body.
 */
export function isNonS3Response(response: S3Response): boolean {
  const { action, headers, body } = response;
  const isPage = /^\s*<(!doctype html|html|head|body)\b/i.test(decodeBodyStart(response));
  if (action !== 'GetObject')
    return (
      isPage ||
      parseErrorCode(response) !== '' ||
      (!headers.has('etag') && /^\s*[^\s<]/.test(decodeBodyStart(response)))
    );
  // An object may itself start with HTML.
  return isPage
    ? !headers.has('x-amz-request-id') && isHtml(headers)
    : body.length === 0 && !headers.has('etag');
}

/** Describes an unexpected response, with its likely cause. */
export function explainRefusal(response: S3Response, settings: S3Settings): Explanation {
  const { status } = response;
  const code = parseErrorCode(response);
  const isRetryableStatus =
    status >= 500
      ? !PERMANENT_SERVER_STATUS.has(status) && !FULL_CODE_PATTERN.test(code)
      : RETRYABLE_CLIENT_STATUS.has(status);
  const isBusy = isRetryableStatus && !LOCKED_CODE_PATTERN.test(code);
  const isOutage = isBusy || RETRYABLE_CODES.has(code) || THROTTLING_PATTERN.test(code);
  const isRenewable = isExpiredToken(code) && settings.credentials.expire !== undefined;
  const advice = isOutage ? 'the server is overloaded or unavailable' : adviceFor(response, code, settings);
  return {
    reason: `${`HTTP ${status} ${code}`.trim()}; ${advice}${formatMessage(response)}`,
    // A proxy may serve a page of its own during an outage.
    retryable: isOutage || isRenewable || status < 300,
  };
}

/** Describes an error of `fetch`. */
export function explainUnreachable(error: unknown, { origin, port }: URL): Explanation {
  // The Fetch standard blocks the ports of some other protocols, such as 6000 and 10080.
  if (reasonOf(error) === 'bad port') {
    const reason = `fetch blocks the port ${port} of ${origin}; serve S3 on another port, such as 9000`;
    return { reason, retryable: false };
  }
  const code = String(Object(Object(error).cause).code);
  let advice = `check that ${origin} is reachable`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    advice = `correct the endpoint ${origin}, or use addressing=path`;
  else if (/SELF_SIGNED|UNABLE_TO_(GET|VERIFY)/.test(code))
    advice = `set NODE_EXTRA_CA_CERTS to a file with the certificate authority of ${origin}`;
  else if (/WRONG_VERSION_NUMBER|PACKET_LENGTH/.test(code))
    return { reason: `${origin} does not use TLS; start the endpoint with http://`, retryable: true };
  return { reason: `${reasonOf(error)}; ${advice}`, retryable: true };
}

/** `fetch` reports every network error as "fetch failed", with the reason as its cause. */
export function reasonOf(error: unknown): string {
  const { message, code } = Object(Object(error).cause ?? error);
  return message || code || String(error);
}

function adviceFor(response: S3Response, code: string, settings: S3Settings): string {
  const { status, headers, action, credentials } = response;
  const region = headers.get('x-amz-bucket-region') ?? findText(decodeBodyStart(response), 'Region') ?? '';
  const isDenied = status === 401 || status === 403;
  const { origin } = new URL(settings.bucketUrl);
  const notS3 = `the response does not come from S3; check that the endpoint ${origin} is the S3 API, and not a web console`;
  if (status < 300) return notS3;
  if (/^[\w-]+$/.test(region) && region !== settings.region) return `set the region to ${region}`;
  if (code === 'RequestTimeTooSkewed')
    return `correct this machine's clock; the server's time is ${headers.get('date') ?? 'unknown'}`;
  if (isExpiredToken(code))
    return 'the temporary credentials have expired: renew them, or use auth=role, which renews them';
  const flaw =
    /^(Signature|InvalidAccessKey|InvalidToken|Authorization)/.test(code) && findCredentialFlaw(credentials);
  const known = flaw || ADVICE_BY_CODE.get(code);
  if (known) return known;
  if (LOCKED_CODE_PATTERN.test(code)) return 'a retention rule of the bucket protects the object';
  if (code.startsWith('KMS'))
    return 'check sseKmsKeyId, and that the key is enabled and in the region of the bucket';
  if (status === 507 || FULL_CODE_PATTERN.test(code))
    return 'the store is full: free some space, or raise its quota';
  if (status === 413) return 'a proxy limits the size of uploads: let it accept 16 MiB';
  if (status < 400) {
    const target = URL.parse(headers.get('location') ?? '')?.origin ?? 'another address';
    return `the server redirects to ${target}, and redirects are not followed: correct the endpoint or the region`;
  }
  if (isDenied) return `check the credentials, and that they allow s3:${action}${DENIAL_HINTS[action] ?? ''}`;
  if (/encrypt|kms/i.test(decodeBodyStart(response)))
    return 'check sse and sseKmsKeyId, and that the server supports them';
  return `check the endpoint ${origin}, the addressing and the region`;
}

/** Returns the server's own message in brackets, without the credentials, which some servers quote. */
function formatMessage(response: S3Response): string {
  let message = findText(decodeBodyStart(response), 'Message') ?? '';
  for (const secret of Object.values(response.credentials))
    if (secret) message = message.replaceAll(secret, '***');
  message = message.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim();
  return message === '' || message === parseErrorCode(response)
    ? ''
    : ` (server: ${message.slice(0, MAX_MESSAGE_LENGTH)})`;
}

function isHtml(headers: Headers): boolean {
  return headers.get('content-type')?.includes('html') ?? true;
}

function decodeBodyStart({ body }: S3Response): string {
  return new TextDecoder().decode(body.subarray(0, MAX_ERROR_BYTES));
}
