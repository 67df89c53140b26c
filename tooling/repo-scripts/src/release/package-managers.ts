import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { type FreshMachine, withPath } from '../machine.ts';

/** The command with which each package manager adds packages to an empty folder. */
export const ADD_COMMANDS = {
  npm: ['npm', 'install'],
  pnpm: ['pnpm', 'add'],
  yarn: ['yarn', 'add', '--silent'],
} as const;
export type PackageManager = keyof typeof ADD_COMMANDS;

/** Installs package managers, such as `pnpm@12`, and returns an environment that finds them first. */
export function installManagers(machine: FreshMachine, packages: readonly string[]): NodeJS.ProcessEnv {
  const folder = mkdtempSync(join(machine.directory, 'managers-'));
  machine.runSync('npm', ['install', '--silent', '--prefix', folder, ...packages]);
  return withPath(machine.env, join(folder, 'node_modules', '.bin'));
}

/** Installs packages in a new, empty folder, and returns its path. */
export async function installIn(
  machine: FreshMachine,
  name: string,
  manager: PackageManager,
  packages: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<string> {
  const project = join(machine.directory, name);
  mkdirSync(project, { recursive: true });
  const [command, ...args] = ADD_COMMANDS[manager];
  await machine.run(command, [...args, ...packages], env, project);
  return project;
}
