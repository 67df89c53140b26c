import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { type Machine, withPath } from '../machine.ts';

/** The command with which each package manager adds packages to an empty folder. */
export const ADD = {
  npm: ['npm', 'install'],
  pnpm: ['pnpm', 'add'],
  yarn: ['yarn', 'add', '--silent'],
} as const;
export type PackageManager = keyof typeof ADD;

/** Installs package managers, such as `pnpm@10`, and returns an environment that finds them first. */
export function installManagers(machine: Machine, packages: readonly string[]): NodeJS.ProcessEnv {
  const folder = mkdtempSync(join(machine.place, 'managers-'));
  machine.must('npm', ['install', '--silent', '--prefix', folder, ...packages]);
  return withPath(machine.env, join(folder, 'node_modules', '.bin'));
}

/** Installs packages in a new, empty folder, and returns its path. */
export async function installIn(
  machine: Machine,
  name: string,
  manager: PackageManager,
  packages: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<string> {
  const project = join(machine.place, name);
  mkdirSync(project, { recursive: true });
  const [command, ...args] = ADD[manager];
  await machine.run(command, [...args, ...packages], env, project);
  return project;
}
