import { build, defineConfig } from 'rolldown';

/**
 * Bundles the command, because loading its modules one by one would add half a second to each start of a
 * node. Dynamic imports get their own chunks. In a single file, all constants and classes would become lazily
 * assigned variables, which V8 optimizes less well.
 */
const options = defineConfig({
  cwd: import.meta.dirname,
  input: { main: 'src/launch.ts' },
  platform: 'node',
  external: ['@aws-sdk/credential-provider-node'],
  output: {
    dir: 'dist',
    format: 'esm',
    // Node.js would read, scan and keep the comments at each start.
    comments: { legal: true, annotation: false, jsdoc: false },
    // A single character beyond Latin-1 would double the memory of a file's source.
    charset: 'ascii',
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

// Each dynamic import splits off the modules that it shares with the command. Node.js loads those faster from
// one chunk than from dozens.
const { output: chunks } = await build({ ...options, write: false });
const byFile = new Map(chunks.map((chunk) => [chunk.fileName, chunk]));
const sharedFiles = new Set(byFile.get('chunk-main.js').imports);
for (const file of sharedFiles) for (const next of byFile.get(file)?.imports ?? []) sharedFiles.add(next);
for (const file of byFile.get('main.js').imports) sharedFiles.delete(file);
const sharedIds = new Set([...sharedFiles].flatMap((file) => byFile.get(file)?.moduleIds ?? []));
const codeSplitting = {
  includeDependenciesRecursively: false,
  groups: [{ name: 'shared', test: (id) => sharedIds.has(id) }],
};

export default defineConfig({
  ...options,
  preserveEntrySignatures: 'allow-extension',
  output: { ...options.output, codeSplitting },
});
