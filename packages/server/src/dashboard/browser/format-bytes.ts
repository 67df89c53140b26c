// A browser cannot resolve a package, so the server sends the module that defines this function instead.
export { formatBytes } from '@smalti/core-internal';
