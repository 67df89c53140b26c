/** This package's root. It is one level above this file in the sources, in the compiled output and in the command's bundle. */
export const PACKAGE_FOLDER = new URL('../', import.meta.url);
