import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const READY_TIMEOUT_MS = 600_000;
const STOP_TIMEOUT_MS = 30_000;

/** A command that starts three nodes. */
export interface StartCommand {
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** The command's `--base-port`. */
  readonly basePort: number;
  /** The file that receives the command's output. */
  readonly log: string;
}

/**
 * Starts the nodes, writes to one, reads from another, and stops them as Ctrl-C does. Returns a description
 * of the time taken.
 */
export async function tryStart({ command, args, cwd, env, basePort, log }: StartCommand): Promise<string> {
  const file = openSync(log, 'w');
  const began = performance.now();
  const child = spawn(command, args, { cwd, env, detached: true, stdio: ['ignore', file, file] });
  closeSync(file);
  const exited = once(child, 'exit');
  try {
    while (!/^ready /m.test(readFileSync(log, 'utf8'))) {
      if (child.exitCode !== null)
        throw new Error(`it ended with ${child.exitCode}: ${readFileSync(log, 'utf8')}`);
      if (performance.now() - began > READY_TIMEOUT_MS)
        throw new Error(`no node was ready in ${READY_TIMEOUT_MS} ms`);
      await sleep(200);
    }
    const seconds = Math.round((performance.now() - began) / 1_000);
    const cli = (node: number, ...words: string[]): string => {
      const { error, stdout, stderr } = spawnSync('redis-cli', ['-p', `${basePort + node}`, ...words], {
        encoding: 'utf8',
      });
      return error?.message ?? (stdout || stderr).trim();
    };
    const answers = [cli(1, 'set', 'a', 'mosaic'), cli(2, 'get', 'a')];
    if (answers.join() !== 'OK,mosaic') throw new Error(`redis-cli got ${answers.join(', ')}`);
    return `started in ${seconds} s`;
  } finally {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGINT');
    const stopped = await Promise.race([
      exited.then(() => true),
      sleep(STOP_TIMEOUT_MS, false, { ref: false }),
    ]);
    if (!stopped && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
  }
}
