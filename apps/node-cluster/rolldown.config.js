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
  // The conditions in tsconfig.json would select the sources of the packages instead of their builds.
  tsconfig: false,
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

/** Returns the modules of all chunks that a chunk imports statically, directly or not. */
function importedIds(start) {
  const files = new Set(byFile.get(start).imports);
  for (const file of files) for (const next of byFile.get(file)?.imports ?? []) files.add(next);
  return new Set([...files].flatMap((file) => byFile.get(file)?.moduleIds ?? []));
}

// The entry point must run before the command loads, so its imports have a chunk of their own.
const launchIds = importedIds('main.js');
const sharedIds = importedIds('chunk-main.js').difference(launchIds);
const codeSplitting = {
  includeDependenciesRecursively: false,
  groups: [
    { name: 'launch', test: (id) => launchIds.has(id) },
    { name: 'shared', test: (id) => sharedIds.has(id) },
  ],
};

export default defineConfig({
  ...options,
  preserveEntrySignatures: 'allow-extension',
  output: { ...options.output, codeSplitting },
});
