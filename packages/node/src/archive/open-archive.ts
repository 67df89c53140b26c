import { resolve } from 'node:path';
import type { CheckpointArchive, Logger } from '@smalti/core';
import { directoryArchive } from '@smalti/platform-node';
import { s3UrlIn } from '../settings/archive-location.ts';
import { archiveLocation } from '../settings/checks.ts';
import type { Environment } from '../settings/environment.ts';
import { checked } from '../settings/flag-values.ts';

/** The variables that an S3 URL without these parameters falls back on. */
const S3_VARIABLES = {
  endpoint: ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'],
  region: ['AWS_REGION', 'AWS_DEFAULT_REGION'],
};

/**
 * Returns the archive in a directory or at an s3:// URL, without accessing it.
 * @param dataDirectory lets a directory archive warn if it would be lost together with the node's data.
 * @throws SmaltiError `BAD_OPTION` if the location is invalid or there are no credentials.
 */
export async function openArchive(given: string, dataDirectory?: string): Promise<CheckpointArchive> {
  const location = checked('archive', given, archiveLocation);
  if (!isS3Url(location)) return directoryArchive(location, { dataDirectory });
  const { openS3Archive } = await import('@smalti/storage-s3');
  return openS3Archive({ url: location });
}

export function isS3Url(location: string): boolean {
  return s3UrlIn(location) !== null;
}

/**
 * Returns a location for a command that may run in another directory or environment. An S3 URL gets the
 * node's endpoint and region, and loses its encryption settings, which only uploads need. It has no
 * credentials, because a URL with credentials is refused.
 */
export function locationForCommand(location: string, environment: Environment = process.env): string {
  const url = s3UrlIn(location);
  if (url === null) return resolve(location);
  const [base = '', ...query] = url.split('?');
  const parameters = [...new URLSearchParams(query.join('?'))].filter(([name]) => !/^sse/i.test(name));
  for (const [name, variables] of Object.entries(S3_VARIABLES)) {
    const value = variables.map((each) => environment[each]?.trim()).find(Boolean);
    if (value && !parameters.some((each) => each[0].toLowerCase() === name)) parameters.push([name, value]);
  }
  const encode = (value: string): string => value.replaceAll(/[%&+]/g, encodeURIComponent);
  const search = parameters.map(([name, value]) => `${name}=${encode(value)}`).join('&');
  return search === '' ? base : `${base}?${search}`;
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
