import type { CheckpointArchive } from '@smalti/core';
import { directoryArchive } from '@smalti/platform-node';

/**
 * Returns the archive in a directory or at an s3:// URL, without accessing it.
 * @throws SmaltiError `BAD_OPTION` if the URL is invalid or there are no credentials.
 */
export async function openArchive(location: string): Promise<CheckpointArchive> {
  if (!isS3Url(location)) return directoryArchive(location);
  const { s3Archive } = await import('@smalti/storage-s3');
  return s3Archive({ url: location });
}

export function isS3Url(location: string): boolean {
  return location.startsWith('s3://');
}
