import { cpSync } from 'node:fs';
import { defineConfig } from 'rolldown';

/** The HTTP server reads the dashboard's files relative to the bundle: its compiled scripts, then its HTML, CSS and icon. */
function copyDashboard() {
  const filter = (path) => !/\.(ts|map)$/.test(path);
  for (const folder of ['dist', 'src']) {
    const from = `node_modules/@smalti/server/${folder}/dashboard/browser`;
    cpSync(from, 'dist/dashboard/browser', { recursive: true, filter });
  }
}

/**
 * Queues signals while the bundle is evaluated, so that they reach the command's own handlers. Otherwise SIGHUP would end a starting node,
 * and SIGTERM would be lost in process 1 of a container. A signal that nothing else handles is raised again.
 */
const banner = `if (['node', 'start'].includes(process.argv[2]))
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.once(signal, () => process.listenerCount(signal) > 0 || process.kill(process.pid, signal));`;

/** Bundles the command into one file. Loading its modules one by one would add half a second to each start of a node. */
export default defineConfig({
  input: 'src/main.ts',
  platform: 'node',
  output: { file: 'dist/main.js', format: 'esm', codeSplitting: false, banner },
  plugins: [{ name: 'copy-dashboard', writeBundle: copyDashboard }],
});
