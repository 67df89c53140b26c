/**
 * The oldest version of `@smalti/core` that each official plugin works with, which starts the published range
 * of its peer dependency. The manifests cannot hold it, because `changeset version` would raise it with each
 * release. `oldest-core.thorough.test.ts` in tooling/compatibility checks this table against the released
 * versions.
 */
export const OLDEST_CORE: Readonly<Record<string, string>> = {
  '@smalti/log-replay': '0.1.6',
  '@smalti/platform-node': '0.1.6',
  '@smalti/snapshot-sync': '0.1.6',
  '@smalti/storage-chunks': '0.1.7',
  '@smalti/storage-memory': '0.1.5',
  '@smalti/storage-s3': '0.1.3',
  '@smalti/storage-sqlite': '0.1.1',
  '@smalti/storage-wal': '0.1.1',
  '@smalti/sync-kit': '0.1.6',
  '@smalti/transport-memory': '0.1.6',
  '@smalti/transport-ws': '0.1.6',
};

/**
 * Returns the range of `core` that a plugin accepts. Until the next release, the additions to `core` carry
 * its `current` version.
 */
export function coreRangeOf(plugin: string, current: string): string {
  const oldest = OLDEST_CORE[plugin];
  if (oldest === undefined)
    throw new Error(
      `the oldest core of ${plugin} is not known: add it to OLDEST_CORE in ${import.meta.filename}`,
    );
  return `^${oldest.localeCompare(current, 'en', { numeric: true }) < 0 ? oldest : current}`;
}
