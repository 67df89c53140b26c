import { type ArchiveObject, type ByteRange, type CheckpointArchive, SmaltiError } from '@smalti/core';
import { listObjects } from './list-objects.ts';
import { resolveSettings, type S3ArchiveOptions, type S3Settings } from './options.ts';
import { S3Client } from './s3-client.ts';
import { isNonS3Response, isObjectAbsent, parseErrorCode } from './s3-response.ts';

const KEY_PATTERN = /^[\w-]+(\/[\w-]+)*$/;

/**
 * Returns a checkpoint archive in an S3 bucket. It sends no request until it is used.
 *
 * @throws SmaltiError `BAD_OPTION` if the URL or an option is invalid, or there are no credentials.
 *
 * @example
 * ```ts
 * import { s3Archive } from 'smalti/s3';
 *
 * export const plugins = { archive: s3Archive({ url: 's3://backups/orders', region: 'eu-west-1' }) };
 * ```
 */
export function s3Archive(options: S3ArchiveOptions): CheckpointArchive {
  return new S3Archive(resolveSettings(options));
}

/**
 * Works like `s3Archive`, and also loads the package that `auth: 'role'` needs, so that a missing package
 * causes an error when the program starts, not at its first backup.
 *
 * @throws SmaltiError `BAD_OPTION`.
 */
export async function openS3Archive(options: S3ArchiveOptions): Promise<CheckpointArchive> {
  const settings = resolveSettings(options);
  await settings.credentials.load?.();
  return new S3Archive(settings);
}

class S3Archive implements CheckpointArchive {
  readonly descriptor = {
    name: '@smalti/storage-s3',
    version: '0.10.0-dev',
    contract: 'checkpoint-archive',
    contractVersion: 1,
  } as const;
  readonly location: string;
  readonly #client: S3Client;
  /**
   * For each top-level folder, whether a lifecycle rule will delete its last upload. A rule may cover only
   * some folders.
   */
  readonly #expiresByFolder = new Map<string, boolean>();

  constructor(settings: S3Settings) {
    this.location = settings.location;
    this.#client = new S3Client(settings);
  }

  get warnings(): readonly string[] {
    if (![...this.#expiresByFolder.values()].includes(true)) return [];
    return [
      `a lifecycle rule of the bucket deletes the objects of ${this.location} by age, but even the newest backup needs old objects: exempt the archive from that rule`,
    ];
  }

  async put(key: string, body: Uint8Array, signal: AbortSignal): Promise<void> {
    const headers = this.#client.settings.sseHeaders;
    const response = await this.#client.send(
      { what: `writing ${key}`, action: 'PutObject', path: this.#pathOf(key), headers, body },
      signal,
    );
    if (response.status !== 200 || isNonS3Response(response)) throw this.#client.refusal(response);
    const expiration = response.headers.get('x-amz-expiration') ?? '';
    this.#expiresByFolder.set(key.replace(/\/.*/, ''), expiration.includes('expiry-date'));
  }

  async get(key: string, range: ByteRange | null, signal: AbortSignal): Promise<Uint8Array | null> {
    const { offset, length } = range ?? { offset: 0, length: Number.POSITIVE_INFINITY };
    const headers = range === null ? {} : { range: `bytes=${offset}-${offset + length - 1}` };
    const response = await this.#client.send(
      { what: `reading ${key}`, action: 'GetObject', path: this.#pathOf(key), headers },
      signal,
    );
    const { status, body } = response;
    if (status === 416) return new Uint8Array(0);
    if (isObjectAbsent(response)) return null;
    // AWS denies a missing key unless s3:ListBucket covers the whole bucket, but policies often limit that
    // permission to a prefix.
    if (
      status === 403 &&
      parseErrorCode(response) === 'AccessDenied' &&
      (await this.#isUnlisted(key, signal))
    )
      return null;
    if (status !== 206 && (status !== 200 || isNonS3Response(response))) throw this.#client.refusal(response);
    const contentRange = response.headers.get('content-range');
    // A server or proxy may ignore the range and send the whole object. rclone sends the range, but with
    // status 200.
    if (status === 200 && contentRange === null) return body.subarray(offset, offset + length);
    const [, first, size] = /^bytes (\d+)-\d+\/(\d+)$/.exec(contentRange ?? '') ?? [];
    if (Number(first) === offset && body.length === Math.min(length, Number(size) - offset)) return body;
    throw this.#client.failure(response.what, 'the response has the wrong range', true);
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ArchiveObject, void> {
    const { prefix: base } = this.#client.settings;
    for await (const object of listObjects(
      this.#client,
      `listing ${prefix || 'the archive'}`,
      base + prefix,
      signal,
    )) {
      const key = object.key.slice(base.length);
      // Consoles and sync tools add objects of their own, such as `v1/` for a folder.
      if (KEY_PATTERN.test(key)) yield { ...object, key };
    }
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    const response = await this.#client.send(
      { what: `deleting ${key}`, action: 'DeleteObject', path: this.#pathOf(key) },
      signal,
    );
    if (response.status < 300 ? isNonS3Response(response) : !isObjectAbsent(response))
      throw this.#client.refusal(response);
  }

  /** Returns true if a complete listing lacks the key. */
  async #isUnlisted(key: string, signal: AbortSignal): Promise<boolean> {
    try {
      for await (const object of this.list(key, signal)) if (object.key === key) return false;
      return true;
    } catch (error) {
      if (error instanceof SmaltiError && !error.retryable) return false;
      throw error;
    }
  }

  #pathOf(key: string): string {
    if (KEY_PATTERN.test(key)) return `/${this.#client.settings.prefix}${key}`;
    throw new SmaltiError('ARCHIVE_FAILED', `${this.location}: invalid key ${JSON.stringify(key)}`);
  }
}
