import { defineConfig } from 'rolldown';

/**
 * The command, in one file: Node.js takes half a second to find and load the 850 modules that it is made of,
 * and this at once. Who starts a node, kills it and starts it again feels that.
 */
export default defineConfig({
  input: 'dist/command.js',
  platform: 'node',
  // The conditions in tsconfig.json would select the sources of the packages instead of their builds.
  tsconfig: false,
  output: { file: 'dist/command.bundle.js', format: 'esm', codeSplitting: false },
});
