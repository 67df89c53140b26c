/** Lists a bucket with ListObjectsV2, and with its predecessor if the server lacks it. */
import type { ArchiveObject } from '@smalti/core';
import type { S3Client } from './s3-client.ts';
import { parseErrorCode, type S3Response } from './s3-response.ts';
import { findElements, findText } from './xml.ts';

/**
 * The storage classes whose objects must be restored before they can be read. `GLACIER_IR` is readable at
 * once.
 */
const COLD_CLASSES = new Set(['GLACIER', 'DEEP_ARCHIVE']);
const RESTORE_STATUS_HEADER = { 'x-amz-optional-object-attributes': 'RestoreStatus' };
/** The errors with which a server without ListObjectsV2 may reject its parameters. */
const UNSUPPORTED_CODES = new Set(['NotImplemented', 'InvalidArgument']);

/** The query parameters that select a page. Only those of ListObjectsV2 have `list-type`. */
type Cursor = Readonly<Record<string, string>>;

interface Page {
  readonly objects: readonly ArchiveObject[];
  readonly isTruncated: boolean;
  readonly nextToken: string;
  readonly nextMarker: string;
}

const V2_CURSOR: Cursor = { 'list-type': '2' };

/**
 * Yields each object under `prefix` once, with its full key.
 *
 * A page normally starts after the last key of the previous page, because the continuation tokens of
 * SeaweedFS 4.09 skip objects. A token is used after a page without new keys: AWS sends empty pages while it
 * passes delete markers, and some servers ignore `start-after`. A server that sends no token either is listed
 * with `marker`.
 */
export async function* listObjects(
  client: S3Client,
  what: string,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<ArchiveObject, void> {
  const seen = new Set<string>();
  const tried = new Set<string>();
  let last = '';
  let ignoresStartAfter = false;
  for (let cursor = V2_CURSOR; ;) {
    tried.add(JSON.stringify(cursor));
    const page = await readPage(client, what, prefix, cursor, signal);
    for (const object of page?.objects ?? []) {
      if (seen.has(object.key)) {
        // Some servers repeat the key that a page should start after.
        ignoresStartAfter ||= object.key !== last;
        continue;
      }
      seen.add(object.key);
      last = object.key;
      yield object;
    }
    if (page?.isTruncated === false) return;
    const choices: Cursor[] = [];
    if (page !== null && 'list-type' in cursor) {
      if (last !== '' && !ignoresStartAfter) choices.push({ ...V2_CURSOR, 'start-after': last });
      if (page.nextToken !== '') choices.push({ ...V2_CURSOR, 'continuation-token': page.nextToken });
    }
    choices.push(last === '' ? {} : { marker: last });
    if (page?.nextMarker) choices.push({ marker: page.nextMarker });
    const next = choices.find((each) => !tried.has(JSON.stringify(each)));
    if (next === undefined) throw client.failure(what, 'the server does not return the next page', true);
    cursor = next;
  }
}

/** Returns null if the server rejects ListObjectsV2. */
async function readPage(
  client: S3Client,
  what: string,
  prefix: string,
  cursor: Cursor,
  signal: AbortSignal,
): Promise<Page | null> {
  const query = Object.entries({ ...cursor, 'max-keys': client.settings.pageKeys, prefix });
  const path = `/?${query.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&')}`;
  const request = { what, action: 'ListBucket', path } as const;
  const response = await client.send(request, signal);
  if ('list-type' in cursor && (response.status === 501 || UNSUPPORTED_CODES.has(parseErrorCode(response))))
    return null;
  if (response.status !== 200) throw client.refusal(response);
  const page = parsePage(client, response, prefix);
  if (!page.objects.some(({ isCold }) => isCold)) return page;
  // AWS shows restored copies only on request. Other servers may reject that header, so it is sent only when
  // it matters.
  const detailed = await client.send({ ...request, headers: RESTORE_STATUS_HEADER }, signal);
  if (detailed.status === 200) return parsePage(client, detailed, prefix);
  const refusal = client.refusal(detailed);
  if (refusal.retryable) throw refusal;
  return page;
}

function parsePage(client: S3Client, { what, body }: S3Response, prefix: string): Page {
  const [xml] = findElements(new TextDecoder().decode(body), 'ListBucketResult');
  if (xml === undefined) {
    const advice =
      'check that the endpoint is the S3 API and not a web console, and does not name the bucket';
    throw client.failure(what, `the response is not an S3 listing; ${advice}`, true);
  }
  const isEncoded = findText(xml, 'EncodingType') === 'url';
  const decode = (text = ''): string =>
    isEncoded ? (new URLSearchParams(`k=${text}`).get('k') ?? '') : text;
  const objects = findElements(xml, 'Contents').map((entry): ArchiveObject => {
    const [key, bytes] = [decode(findText(entry, 'Key')), Number(findText(entry, 'Size'))];
    if (key === '' || !key.startsWith(prefix) || !Number.isSafeInteger(bytes))
      throw client.failure(what, 'the listing has an invalid entry', true);
    const storedAt = Date.parse(findText(entry, 'LastModified') ?? '');
    const isRestored = findText(entry, 'IsRestoreInProgress') === 'false';
    const isCold = COLD_CLASSES.has(findText(entry, 'StorageClass') ?? '') && !isRestored;
    return { key, bytes, ...(storedAt >= 0 && { storedAt }), ...(isCold && { isCold }) };
  });
  const nextToken = findText(xml, 'NextContinuationToken') ?? '';
  const flag = findText(xml, 'IsTruncated')?.trim().toLowerCase();
  const isFull = objects.length >= client.settings.pageKeys;
  return {
    objects,
    isTruncated: flag === undefined ? isFull || nextToken !== '' : flag !== 'false',
    nextToken,
    nextMarker: decode(findText(xml, 'NextMarker')),
  };
}
