import { writeFileSync } from 'node:fs';
import { defineConfig } from 'rolldown';

/**
 * Queues signals while the bundle is evaluated, so that they reach the command's own handlers. Otherwise SIGHUP would end a starting node,
 * and SIGTERM would be lost in process 1 of a container. A signal that nothing else handles is raised again.
 */
const signals = `if (['node', 'start'].includes(process.argv[2]))
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.once(signal, () => process.listenerCount(signal) > 0 || process.kill(process.pid, signal));`;

/**
 * Bundles the command, because loading its modules one by one would add half a second to each start of a node. Dynamic imports get
 * their own chunks. In a single file, all constants and classes would become lazily assigned variables, which V8 optimizes less well.
 */
export default defineConfig({
  input: 'src/main.ts',
  platform: 'node',
  external: ['@aws-sdk/credential-provider-node'],
  output: {
    dir: 'dist',
    format: 'esm',
    chunkFileNames: 'chunk-[name].js',
    // The first import is evaluated before all chunks.
    banner: ({ isEntry }) => (isEntry ? "import './queue-signals.js';" : ''),
  },
  plugins: [{ name: 'queue-signals', writeBundle: () => writeFileSync('dist/queue-signals.js', signals) }],
});
