/**
 * Installs the committed state of this repository with each supported package manager, as the README and the
 * manual describe: from git, or from the tarball that `npm pack` builds. Each installation must run the
 * README's program and `smalti start`.
 *
 * Usage: node run.js release/try-install [--base-port 17000] [--only yarn]
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { FreshMachine } from '../machine.ts';
import { tryStart } from '../try-start.ts';
import { root } from '../turbo.ts';
import { installManagers, type PackageManager } from './package-managers.ts';
import { tryProgram } from './try-program.ts';

interface Installation {
  readonly manager: PackageManager;
  /** The package that provides the manager. */
  readonly provider: string;
  readonly from: 'git' | 'tarball';
}

const INSTALLATIONS: readonly Installation[] = [
  { manager: 'npm', provider: 'npm@11', from: 'git' },
  { manager: 'npm', provider: 'npm@12', from: 'git' },
  { manager: 'npm', provider: 'npm@12', from: 'tarball' },
  { manager: 'pnpm', provider: 'pnpm@10', from: 'git' },
  { manager: 'pnpm', provider: 'pnpm@10', from: 'tarball' },
  { manager: 'pnpm', provider: 'pnpm@12', from: 'tarball' },
  { manager: 'yarn', provider: 'yarn@1', from: 'tarball' },
  { manager: 'yarn', provider: '@yarnpkg/cli-dist@4', from: 'tarball' },
];

const { values } = parseArgs({
  options: {
    'base-port': { type: 'string', default: '17000' },
    /** Selects the installations whose name matches this regular expression. */
    only: { type: 'string', default: '' },
  },
});

using machine = new FreshMachine('try-install');
const gitDirectory = join(machine.directory, 'smalti.git');
machine.runSync('git', ['clone', '--quiet', '--bare', root, gitDirectory]);
const gitUrl = `git+${pathToFileURL(gitDirectory)}`;
let tarball: string | undefined;

/**
 * Finds the first line of a document that runs `npm <verb>` on a git URL. Returns its arguments, with the URL
 * replaced by this repository's.
 */
function documentedArgs(document: string, verb: string): string[] {
  const text = machine.runSync('git', ['-C', gitDirectory, 'show', `HEAD:${document}`]);
  const args = new RegExp(`^npm (${verb} .*)git\\+file:\\S+$`, 'm').exec(text)?.[1];
  if (args === undefined) throw new Error(`${document} shows no "npm ${verb}" of a git URL`);
  return [...args.trim().split(' '), gitUrl];
}

function buildEnv(provider: string): NodeJS.ProcessEnv {
  const env = installManagers(machine, [provider]);
  // Yarn 4 ignores npm's settings, and by default creates no node_modules for plain `node` to search.
  return { ...env, YARN_NPM_REGISTRY_SERVER: env.npm_config_registry, YARN_NODE_LINKER: 'node-modules' };
}

function buildTarball(): string {
  const env = buildEnv('npm@12');
  const output = machine.runSync('npm', documentedArgs('docs/start/manual.md', 'pack'), env);
  return output.split('\n').at(-1) ?? '';
}

function installArgs({ manager, from }: Installation): string[] {
  if (from === 'tarball') {
    tarball ??= buildTarball();
    return [manager === 'npm' ? 'install' : 'add', `../${tarball}`];
  }
  if (manager === 'npm') return documentedArgs('README.md', 'install');
  // pnpm builds a git dependency only if the project explicitly allows the build.
  const commit = machine.runSync('git', ['-C', gitDirectory, 'rev-parse', 'HEAD']);
  return ['add', `--allow-build=smalti@${gitUrl}#${commit}`, gitUrl];
}

async function tryInstallation(installation: Installation, cwd: string): Promise<string> {
  const { manager } = installation;
  const env = buildEnv(installation.provider);
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'package.json'), '{ "private": true }\n');
  await machine.run(manager, installArgs(installation), env, cwd);
  await tryProgram(cwd, env);
  const basePort = Number(values['base-port']);
  const command = join(cwd, 'node_modules', '.bin', 'smalti');
  const args = ['start', '--base-port', `${basePort}`];
  const started = await tryStart({ command, args, cwd, env, basePort, log: join(cwd, 'start.log') });
  return `version ${machine.runSync(manager, ['--version'], env, cwd)} installs; the README's program runs; smalti ${started}`;
}

for (const [index, installation] of INSTALLATIONS.entries()) {
  const { provider, from } = installation;
  const name = `${provider}, from ${from}`;
  if (!new RegExp(values.only).test(name)) continue;
  try {
    console.log(
      `${name}: ${await tryInstallation(installation, join(machine.directory, `project-${index}`))}`,
    );
  } catch (error) {
    machine.keepDirectory = true;
    console.log(`${name}: FAILED, ${(error as Error).message}`);
  }
}
if (machine.keepDirectory) console.log(`the files are in ${machine.directory}`);
process.exitCode = machine.keepDirectory ? 1 : 0;
