/**
 * With `--import`, this module makes every import of a library in its package.json load the oldest version.
 */
import { createRequire, registerHooks } from 'node:module';

const require = createRequire(import.meta.url);
const libraries = new Set(Object.keys(require('../package.json').dependencies));

registerHooks({
  resolve(specifier, context, next) {
    const isOldest = libraries.has(specifier) || specifier.startsWith('react-dom/');
    return next(specifier, isOldest ? { ...context, parentURL: import.meta.url } : context);
  },
});
