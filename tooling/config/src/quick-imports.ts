/*
 * Resolves the imports within a package directly. Vitest's own hook sends a message to its main process for
 * each of them.
 */
import { registerHooks } from 'node:module';
import { afterAll } from 'vitest';

const RELATIVE_FILE = /^\.\.?\/.*\.[jt]s$/;
const PACKAGE_CODE = /\/packages\/[\w-]+\/(src|dist)\//;

const hooks = registerHooks({
  resolve(specifier, context, next) {
    const { parentURL = '' } = context;
    if (!RELATIVE_FILE.test(specifier) || !PACKAGE_CODE.test(parentURL)) return next(specifier, context);
    return { url: new URL(specifier, parentURL).href, shortCircuit: true };
  },
});

afterAll(() => hooks.deregister());
