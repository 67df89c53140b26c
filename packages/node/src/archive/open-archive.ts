import type { CheckpointArchive, Logger } from '@smalti/core';
import { directoryArchive } from '@smalti/platform-node';
import { s3UrlIn } from '../settings/archive-location.ts';
import { archiveLocation } from '../settings/checks.ts';
import { checked } from '../settings/flag-values.ts';

/**
 * Returns the archive in a directory or at an s3:// URL, without accessing it.
 * @param dataDirectory lets a directory archive warn if it would be lost together with the node's data.
 * @throws SmaltiError `BAD_OPTION` if the location is invalid or there are no credentials.
 */
export async function openArchive(given: string, dataDirectory?: string): Promise<CheckpointArchive> {
  // `KvNode.start` also takes settings that a program has built itself, which no parser has checked.
  const location = checked('archive', given, archiveLocation);
  if (!isS3Url(location)) return directoryArchive(location, { dataDirectory });
  const { openS3Archive } = await import('@smalti/storage-s3');
  return openS3Archive({ url: location });
}

export function isS3Url(location: string): boolean {
  return s3UrlIn(location) !== null;
}

/**
 * Returns the same archive, which logs each of its warnings once, after the first upload at which the warning
 * is present.
 */
export function withLoggedWarnings(archive: CheckpointArchive, logger: Logger): CheckpointArchive {
  const logged = new Set<string>();
  return {
    descriptor: archive.descriptor,
    location: archive.location,
    get warnings() {
      return archive.warnings ?? [];
    },
    async put(...args) {
      await archive.put(...args);
      for (const warning of archive.warnings ?? []) {
        if (!logged.has(warning)) logger.warn(warning, { archive: archive.location });
        logged.add(warning);
      }
    },
    get: (...args) => archive.get(...args),
    list: (...args) => archive.list(...args),
    delete: (...args) => archive.delete(...args),
  };
}
