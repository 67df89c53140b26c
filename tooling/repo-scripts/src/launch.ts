/**
 * Builds the packages that a command of the root package.json needs, then runs its program. A table in this
 * file replaces shell syntax, so that the commands work the same in sh and in cmd.exe.
 *
 * Usage: node run.js launch <command> <arguments of the command>
 */
import { join } from 'node:path';
import { buildQuietly } from './build-quietly.ts';
import './end-with-caller.ts';
import { replaceProcess } from './replace-process.ts';
import { root } from './turbo.ts';

interface Command {
  /** The packages to build first, as Turborepo filters. */
  readonly build: readonly string[];
  /** The arguments of Node.js. */
  readonly args: readonly string[];
  /** The working directory, relative to the root. */
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
}

const CLUSTER_PACKAGE = '@smalti/node-cluster';
const SIMULATION_FILTER = '@smalti/simulation...';

/** Makes Vitest import the build instead of the sources. */
const USE_BUILD_ENV = { SMALTI_BUILT: '1' };

/** `smalti start` does this itself. */
const END_WITH_CALLER = `--import=${new URL('end-with-caller.ts', import.meta.url)}`;

function thoroughTests(...args: readonly string[]): Command {
  return {
    build: [CLUSTER_PACKAGE, '@smalti/integration-tests...'],
    args: ['node_modules/vitest/vitest.mjs', 'run', ...args],
    cwd: 'tooling/integration-tests',
    env: { ...USE_BUILD_ENV, SMALTI_THOROUGH: '1' },
  };
}

const COMMANDS: Readonly<Record<string, Command>> = {
  start: { build: [CLUSTER_PACKAGE], args: ['apps/node-cluster/dist/main.js', 'start'] },
  smalti: { build: [CLUSTER_PACKAGE], args: ['apps/node-cluster/dist/main.js'] },
  example: { build: ['@smalti/web-service...'], args: [END_WITH_CALLER, 'apps/web-service/src/start.ts'] },
  'example:seats': { build: ['./packages/smalti'], args: [END_WITH_CALLER, 'apps/seats/src/start.ts'] },
  sim: {
    build: [SIMULATION_FILTER],
    args: ['--min-semi-space-size=64', '--max-semi-space-size=64', 'tooling/simulation/src/main.ts'],
  },
  'sim:bugs': {
    build: ['@smalti/integration-tests...'],
    args: ['--no-warnings', 'tooling/simulation/src/bugs-main.ts'],
    env: USE_BUILD_ENV,
  },
  'sim:drawn': {
    build: [SIMULATION_FILTER],
    args: ['--no-warnings', 'tooling/simulation/src/mutation-main.ts'],
    env: USE_BUILD_ENV,
  },
  'sim:model': { build: ['@smalti/voting-model'], args: ['tooling/voting-model/src/main.ts'] },
  'test:chaos': { build: [CLUSTER_PACKAGE, '@smalti/simulator'], args: ['tooling/chaos/src/main.ts'] },
  'test:soak': { build: [CLUSTER_PACKAGE, '@smalti/simulator'], args: ['tooling/chaos/src/soak/main.ts'] },
  // From the root, the filters also match the test of the seat page.
  'test:dashboard': { ...thoroughTests('test/processes/page.', 'test/processes/page-'), cwd: '.' },
  'test:deploy': thoroughTests('test/deploy', '--no-file-parallelism'),
  'test:replacement': thoroughTests('test/processes/replacement'),
  site: { build: [], args: ['tooling/docs-site/src/main.ts'] },
  bench: { build: [CLUSTER_PACKAGE, '@smalti/benchmarks...'], args: ['tooling/benchmarks/src/main.ts'] },
  'test:upgrade': {
    build: [CLUSTER_PACKAGE, '@smalti/compatibility...', 'create-smalti-plugin'],
    args: ['tooling/compatibility/src/old-beside-new.ts'],
  },
};

const [name = '', ...args] = process.argv.slice(2);
const command = COMMANDS[name];
if (command === undefined) {
  console.error(`unknown command "${name}"; use one of: ${Object.keys(COMMANDS).join(', ')}`);
  process.exitCode = 2;
} else if (command.build.length === 0 || (await buildQuietly(command.build))) {
  process.chdir(join(root, command.cwd ?? '.'));
  replaceProcess([...command.args, ...args], { ...process.env, ...command.env });
} else {
  process.exitCode = 1;
}
