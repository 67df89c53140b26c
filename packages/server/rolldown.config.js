import { defineConfig } from 'rolldown';

/**
 * Queues signals while the bundle is evaluated, so that they reach the command's own handlers. Otherwise SIGHUP would end a starting node,
 * and SIGTERM would be lost in process 1 of a container. A signal that nothing else handles is raised again.
 */
const banner = `if (['node', 'start'].includes(process.argv[2]))
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.once(signal, () => process.listenerCount(signal) > 0 || process.kill(process.pid, signal));`;

/**
 * The command, in one file: Node.js takes half a second to find and load the 850 modules that it is made of, and this at once. Who
 * starts a node, kills it and starts it again feels that.
 */
export default defineConfig({
  input: 'dist/command.js',
  platform: 'node',
  output: { file: 'dist/command.bundle.js', format: 'esm', codeSplitting: false, banner },
});
