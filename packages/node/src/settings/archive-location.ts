/**
 * Tells the URL of a bucket from the path of a directory. Almost any text is a valid path, so a mistyped URL
 * must be recognized here.
 */
import { existsSync } from 'node:fs';
import { findInvisibleTypo } from './typing-hints.ts';

const S3_URL_ADVICE = 'write s3://bucket/prefix, and add ?endpoint=https://HOST for a server other than AWS';
const SURROUNDING_QUOTES =
  /^[\s"'\u2018-\u201f\u200b-\u200f\u2060]+|[\s"'\u2018-\u201f\u200b-\u200f\u2060]+$/g;

/**
 * The forms in which other tools name a remote store, and the forms that slips leave of our own. The first
 * match applies.
 */
const REMOTE_URL_MISTAKES: readonly (readonly [RegExp, string])[] = [
  // `path.join` and `path.resolve` leave one slash of a URL.
  [/(^|[/\\=])s3[an]?:|^s3[an]?;?\/\//i, `is not a valid S3 URL: ${S3_URL_ADVICE}`],
  [/^(file|local):/i, 'is a URL: write the path of the directory alone, such as /mnt/backups'],
  [
    /^(https?|arn):|^[\w.-]+:\d+\/|^[\w.-]+\.amazonaws\.com(\/|$)/i,
    `names a server, but no bucket: ${S3_URL_ADVICE}`,
  ],
  [
    // A single letter before the colon is a Windows drive.
    /^[^/\\]{2,}:[/\\]|^(gs|gcs|b2|r2|az|azure|abs|oss|minio|swift|rest|rclone|sftp):|^[^/\\]*(@.*:|:.*@)/i,
    `names a kind of store that is not supported: give the path at which it is mounted, or use its S3 API: ${S3_URL_ADVICE}`,
  ],
];

/**
 * Returns the `s3://` URL in a location, without the blanks and quotation marks around it; null if the
 * location is no such URL.
 */
export function s3UrlIn(location: string): string | null {
  const bare = location.replaceAll(SURROUNDING_QUOTES, '');
  return /^s3:\/\//i.test(bare) ? `s3${bare.slice(2)}` : null;
}

/**
 * Returns why a location that is no `s3://` URL was probably not meant as a path; null if it was. `./` in
 * front makes any text a path.
 */
export function whyNotLocalPath(location: string): string | null {
  if (/^\.[/\\]/.test(location)) return null;
  const bare = location.replaceAll(SURROUNDING_QUOTES, '');
  const [, rule] = REMOTE_URL_MISTAKES.find(([form]) => form.test(bare)) ?? [];
  if (rule !== undefined)
    return existsSync(location)
      ? `${rule}. A local folder of this name exists; to use it, give a path that starts with ./`
      : rule;
  // Only a suspect location is looked up. A hung network mount would block the call, and with it the start
  // of the node.
  const warning = locationWarning(location, bare);
  return warning === null || existsSync(location) ? null : warning;
}

function locationWarning(location: string, bare: string): string | null {
  if (/[?;]\w+=/.test(bare)) return `has parameters, but is not a URL: ${S3_URL_ADVICE}`;
  if (/^(undefined|null|true|false|none|off)(\/|$)/i.test(bare))
    return 'is not a location: give a directory or s3://bucket/prefix, or omit the setting';
  const unseen = findInvisibleTypo(location);
  return unseen === null ? null : `does not exist, and ${unseen}`;
}
