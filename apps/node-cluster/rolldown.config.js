import { defineConfig } from 'rolldown';

/**
 * Bundles the command, because loading its modules one by one would add half a second to each start of a node. Dynamic imports get
 * their own chunks. In a single file, all constants and classes would become lazily assigned variables, which V8 optimizes less well.
 */
export default defineConfig({
  input: { main: 'src/launch.ts' },
  platform: 'node',
  external: ['@aws-sdk/credential-provider-node'],
  output: {
    dir: 'dist',
    format: 'esm',
    chunkFileNames: 'chunk-[name].js',
  },
  // The package declares that it has no side effects, which would remove the command from the bundle.
  plugins: [
    {
      name: 'keep-command',
      transform: { filter: { id: /src[\\/]main\.ts$/ }, handler: () => ({ moduleSideEffects: true }) },
    },
  ],
});
