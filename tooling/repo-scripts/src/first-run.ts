/**
 * Runs the README's commands as on a fresh machine: in a new clone of the committed state, with an empty home
 * directory and so no cached packages, for each given version of pnpm and Node.js.
 *
 * Usage: node run.js first-run [--pnpm 10,12] [--node 26.0.0,26] [--base-port 7000] [--test]
 */
import { spawnSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { FreshMachine, withPath } from './machine.ts';
import { tryStart } from './try-start.ts';
import { root } from './turbo.ts';

const { values } = parseArgs({
  options: {
    pnpm: { type: 'string', default: '10,12' },
    node: { type: 'string', default: '26.0.0,26' },
    /** Use this if the README's ports are taken. */
    'base-port': { type: 'string' },
    /** Runs the tests as well, after each start. */
    test: { type: 'boolean', default: false },
  },
});
using machine = new FreshMachine('first-run');

/** Installs a version of Node.js and returns the folder of its binary. */
function installNode(version: string): string {
  const folder = join(machine.directory, `node-${version}`);
  mkdirSync(folder);
  machine.runSync('npm', ['install', '--silent', '--prefix', folder, `node@${version}`]);
  return join(folder, 'node_modules', 'node', 'bin');
}

interface Combination {
  readonly pnpm: string;
  readonly home: string;
  readonly clone: string;
  readonly env: NodeJS.ProcessEnv;
}

function tryStartCommand({ pnpm, home, clone, env }: Combination): Promise<string> {
  const base = values['base-port'];
  const flags = base === undefined ? [] : ['--base-port', base];
  const args = ['-y', `pnpm@${pnpm}`, 'start', ...flags];
  const log = join(home, 'start.log');
  return tryStart({ command: 'npx', args, cwd: clone, env, basePort: Number(base ?? 7000), log });
}

function tryTestCommand({ pnpm, home, clone, env }: Combination): string {
  const log = join(home, 'test.log');
  const file = openSync(log, 'w');
  const { status } = spawnSync('npx', ['-y', `pnpm@${pnpm}`, 'test'], {
    cwd: clone,
    env,
    stdio: ['ignore', file, file],
  });
  closeSync(file);
  const summary =
    /^\d+ passed, \d+ failed(, \d+ skipped)?$/m.exec(readFileSync(log, 'utf8'))?.[0] ?? 'no test';
  if (status !== 0) throw new Error(`${summary}, and it exited with ${status}`);
  return summary;
}

for (const node of values.node.split(',')) {
  const bin = installNode(node);
  for (const pnpm of values.pnpm.split(',')) {
    const home = join(machine.directory, `node-${node}-pnpm-${pnpm}`);
    const clone = join(home, 'smalti');
    const env = { ...withPath(machine.env, bin), HOME: home };
    const name = `Node.js ${machine.runSync('node', ['--version'], env)}, pnpm ${pnpm}`;
    machine.runSync('git', ['clone', '--quiet', root, clone]);
    const combination = { pnpm, home, clone, env };
    try {
      const results = [
        await tryStartCommand(combination),
        ...(values.test ? [tryTestCommand(combination)] : []),
      ];
      console.log(`${name}: ${results.join('; ')}`);
      rmSync(home, { recursive: true });
    } catch (error) {
      machine.keepDirectory = true;
      console.log(`${name}: FAILED, ${(error as Error).message}; the files are in ${home}`);
    }
  }
}
process.exitCode = machine.keepDirectory ? 1 : 0;
