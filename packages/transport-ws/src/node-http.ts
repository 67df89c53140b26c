/**
 * Loaded without `import`, which would evaluate every export of `node:http`. Some of those load the `fetch`
 * client, which is not needed here and accounts for most of the module's startup cost.
 */
export const { createServer } = process.getBuiltinModule('node:http');
