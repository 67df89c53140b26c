/**
 * The oldest version of `@smalti/core` that the official plugins work with, which starts the published range
 * of their peer dependency. The manifests cannot hold it, because `changeset version` would raise it with
 * each release.
 */
export const OLDEST_CORE = '0.1.8';

/**
 * Returns the range of `core` that a plugin accepts. Until the next release, the additions to `core` carry
 * its `current` version.
 */
export function coreRangeOf(current: string): string {
  return `^${OLDEST_CORE.localeCompare(current, 'en', { numeric: true }) < 0 ? OLDEST_CORE : current}`;
}
