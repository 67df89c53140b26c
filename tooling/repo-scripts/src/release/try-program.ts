import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { root } from '../turbo.ts';

/** At the lowest priority on a busy machine, three processes take minutes to start. */
const TIMEOUT_MS = 900_000;
const CLOSE_STATEMENT = 'await smalti.close();';
const ADDRESS = /\d+(?:\.\d+){3}:\d+/g;

/**
 * Runs the program from the README of the `smalti` package, changing only its addresses. It starts one
 * process for each machine that the program lists.
 * @throws Error with the output of the processes if one does not read back what it wrote.
 *
 * @param project the folder in which the package is installed.
 */
export async function tryProgram(project: string, env: NodeJS.ProcessEnv): Promise<void> {
  const readme = readFileSync(join(root, 'packages/smalti/README.md'), 'utf8');
  const blocks = [...readme.matchAll(/^```ts(?: run)?\n(.*?)^```$/gms)].map(([, code = '']) => code);
  const program = blocks.find((code) => code.includes("from 'smalti'"));
  if (program === undefined) throw new Error('the README of smalti shows no program');
  const addresses = [...new Set(program.match(ADDRESS))];
  const ports = await freePorts(addresses.length);
  const processes = ports.map((_, i) => {
    const cwd = join(project, `machine-${i + 1}`);
    mkdirSync(cwd, { recursive: true });
    const turned = [...ports.slice(i), ...ports.slice(0, i)];
    const here = program.replace(ADDRESS, (address) => `127.0.0.1:${turned[addresses.indexOf(address)]}`);
    writeFileSync(join(cwd, 'main.mjs'), withWaitBeforeClose(here));
    return start(cwd, { ...env, SMALTI_KEY: 'k'.repeat(32) });
  });
  const output = await Promise.all(processes.map(({ answer }) => answer));
  // Let the processes exit only after all have read the value, because a read needs a majority of the three.
  for (const { child } of processes) child.stdin?.end();
  const codes = await Promise.all(processes.map(({ exited }) => exited));
  if (output.some((each) => each !== '{"name":"Ada"}') || codes.some((code) => code !== 0))
    throw new Error(
      `the program of the README exited with ${codes.join(', ')}, and printed: ${output.join('\n')}`,
    );
}

/** Changes the program to print its final result and wait for a signal before it closes. */
function withWaitBeforeClose(program: string): string {
  const [work = ''] = program.split(CLOSE_STATEMENT);
  const look =
    "console.log('seen', JSON.stringify(await users.get('ada')));\nfor await (const _ of process.stdin);";
  return `${work}\n${look}\n${CLOSE_STATEMENT}\n`;
}

interface StartedProgram {
  readonly child: ChildProcess;
  /** The result that the process printed, or its whole output if it exits first. */
  readonly answer: Promise<string>;
  readonly exited: Promise<number | null>;
}

function start(cwd: string, env: NodeJS.ProcessEnv): StartedProgram {
  const child = spawn('node', ['main.mjs'], { cwd, env, timeout: TIMEOUT_MS });
  const exited = once(child, 'close').then(([code]) => code as number | null);
  let output = '';
  const line = new Promise<string>((resolve) => {
    const add = (text: string): void => {
      output += text;
      const seen = /^seen (.*)\n/m.exec(output)?.[1];
      if (seen !== undefined) resolve(seen);
    };
    child.stdout.setEncoding('utf8').on('data', add);
    child.stderr.setEncoding('utf8').on('data', add);
  });
  return { child, answer: Promise.race([line, exited.then(() => output)]), exited };
}
