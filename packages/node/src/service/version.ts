/**
 * The version of this package. It is a constant because a bundle has no package.json to read;
 * `pnpm release:copy-versions` updates it.
 */
export const VERSION: string = '0.10.0-dev';
