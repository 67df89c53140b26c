import { createHash, getFips } from 'node:crypto';
import { scheduler } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { SmaltiError, toHex } from '@smalti/core';
import { AwsV4Signer } from 'aws4fetch';
import { findCredentialFlaw, type S3Credentials, trimCredentials } from './credentials.ts';
import type { S3Settings } from './options.ts';
import {
  explainRefusal,
  explainUnreachable,
  isKeyRejected,
  parseErrorCode,
  reasonOf,
  type S3Response,
} from './s3-response.ts';

/** The maximum size of a response. No valid response is larger. */
const MAX_RESPONSE_BYTES = 32 * 1024 * 1024;
/** MD5 runs on the main thread, and takes about 2 ms for this many bytes. */
const MD5_SLICE_BYTES = 1024 * 1024;

export interface S3Request {
  /** Describes the request in messages. */
  readonly what: string;
  /** The IAM permission that the request needs. */
  readonly action: keyof typeof METHOD_BY_ACTION;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

const METHOD_BY_ACTION = {
  ListBucket: 'GET',
  GetObject: 'GET',
  PutObject: 'PUT',
  DeleteObject: 'DELETE',
} as const;

/** Signs and sends the requests to one bucket. */
export class S3Client {
  readonly settings: S3Settings;
  /** Caches the signing key, which takes four HMACs to derive. */
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  constructor(settings: S3Settings) {
    this.settings = settings;
  }

  /**
   * Resolves with the response, whatever its status. If the server rejects a key that has since been
   * replaced, the request is sent once more with the new key.
   */
  async send(request: S3Request, signal: AbortSignal): Promise<S3Response> {
    signal.throwIfAborted();
    const { credentials: source } = this.settings;
    const credentials = await this.#getCredentials(request.what);
    const response = await this.#sendWith(credentials, request, signal);
    if (source.expire === undefined || !isKeyRejected(response)) return response;
    source.expire();
    // A provider that fails must not hide the server's reason.
    const renewed = await this.#getCredentials(request.what).catch(() => credentials);
    return isDeepStrictEqual(renewed, credentials)
      ? response
      : await this.#sendWith(renewed, request, signal);
  }

  async #sendWith(credentials: S3Credentials, request: S3Request, signal: AbortSignal): Promise<S3Response> {
    const { what, action } = request;
    // The DOM's type of `fetch` takes no view of a shared buffer.
    const body = (request.body ?? null) as Uint8Array<ArrayBuffer> | null;
    const { url, method, headers } = await this.#sign(request, credentials);
    try {
      // Redirects are not followed, so the data and the session token go only to the configured endpoint.
      const response = await fetch(url, { method, headers, body, redirect: 'manual', signal });
      const { status } = response;
      return { what, action, credentials, status, headers: response.headers, body: await readBody(response) };
    } catch (error) {
      signal.throwIfAborted();
      const { reason, retryable } = explainUnreachable(error, url);
      throw this.failure(what, reason, retryable);
    }
  }

  /** Returns the error for an unexpected response. */
  refusal(response: S3Response): SmaltiError {
    const { reason, retryable } = explainRefusal(response, this.settings);
    const code = parseErrorCode(response);
    return this.failure(
      response.what,
      reason,
      retryable,
      code === 'InvalidObjectState' ? { isCold: true } : {},
    );
  }

  failure(what: string, reason: string, retryable: boolean, details = {}): SmaltiError {
    const message = `${this.settings.location}: ${what} failed: ${reason}`;
    return new SmaltiError('ARCHIVE_FAILED', message, { retryable, details });
  }

  async #getCredentials(what: string): Promise<S3Credentials> {
    try {
      return trimCredentials(await this.settings.credentials.get());
    } catch (error) {
      if (error instanceof SmaltiError && error.code === 'BAD_OPTION')
        throw new SmaltiError('ARCHIVE_FAILED', error.message);
      throw this.failure(what, `no credentials: ${reasonOf(error)}; check the role or their provider`, true);
    }
  }

  async #sign({ what, action, path, headers, body }: S3Request, credentials: S3Credentials) {
    const { accessKeyId, secretAccessKey, sessionToken } = credentials;
    // The server checks the body against this hash, which is computed off the main thread.
    const content = (body ?? new Uint8Array(0)) as Uint8Array<ArrayBuffer>;
    const sha256 = new Uint8Array(await crypto.subtle.digest('SHA-256', content));
    const checksum = body === undefined ? {} : await checksumHeader(body, sha256);
    if (this.#signingKeys.size > 1) this.#signingKeys.clear();
    try {
      return await new AwsV4Signer({
        url: this.settings.bucketUrl + path,
        method: METHOD_BY_ACTION[action],
        headers: { ...headers, ...checksum, 'x-amz-content-sha256': toHex(sha256) },
        service: 's3',
        region: this.settings.region,
        accessKeyId,
        secretAccessKey,
        ...(sessionToken === undefined ? {} : { sessionToken }),
        cache: this.#signingKeys,
      }).sign();
    } catch {
      // Replace the original error, because an error about an invalid header would show the header's value.
      throw this.failure(
        what,
        findCredentialFlaw(credentials) ?? 'the credentials contain invalid characters',
        false,
      );
    }
  }
}

/**
 * Returns the checksum without which a bucket with Object Lock refuses an upload. Every server accepts
 * `Content-MD5`, whereas some refuse the newer headers, so those are used only where OpenSSL's FIPS mode
 * forbids MD5.
 */
async function checksumHeader(body: Uint8Array, sha256: Uint8Array): Promise<Record<string, string>> {
  if (getFips())
    return {
      'x-amz-sdk-checksum-algorithm': 'SHA256',
      'x-amz-checksum-sha256': Buffer.from(sha256).toString('base64'),
    };
  const md5 = createHash('md5');
  for (let at = 0; at < body.length; at += MD5_SLICE_BYTES) {
    if (at > 0) await scheduler.yield();
    md5.update(body.subarray(at, at + MD5_SLICE_BYTES));
  }
  return { 'content-md5': md5.digest('base64') };
}

async function readBody({ body }: Response): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of body ?? []) {
    length += piece.length;
    if (length > MAX_RESPONSE_BYTES) throw new Error(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces, length);
}
