/**
 * Runs a script of this folder. This file works on any Node.js version and without installed dependencies. If
 * Node.js is too old or the tools are missing, it prints the remedy.
 *
 * Usage: node run.js <script> <arguments of the script>
 */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const MIN_NODE_VERSION = 26;

const modules = fileURLToPath(new URL('../../../node_modules', import.meta.url));
const installed = existsSync(join(modules, '.bin', 'turbo'));
// Turborepo needs pnpm to run package scripts.
const hasPnpm = (process.env.PATH ?? '')
  .split(delimiter)
  .some((folder) => ['pnpm', 'pnpm.cmd', 'pnpm.exe'].some((name) => existsSync(join(folder, name))));
const [node, , script, ...args] = process.argv;

if (Number.parseInt(process.versions.node, 10) < MIN_NODE_VERSION) {
  console.error(
    `this needs Node.js ${MIN_NODE_VERSION} or newer, but runs on ${process.version}; upgrade Node.js`,
  );
  process.exitCode = 1;
} else if (installed && hasPnpm) {
  const path = fileURLToPath(new URL(`${script}.ts`, import.meta.url));
  process.argv = [node, path, ...args];
  await import(`./${script}.ts`);
} else {
  const command = `npx pnpm@12 ${process.env.npm_lifecycle_event ?? 'install'}`;
  // The package manager treats an installation that lacks a tool, as after a failed download, as complete.
  const remedy =
    hasPnpm && existsSync(modules) ? `remove ${modules}, then type: ${command}` : `type: ${command}`;
  console.error(`this needs pnpm, and the tools that it installs; ${remedy}`);
  process.exitCode = 1;
}
