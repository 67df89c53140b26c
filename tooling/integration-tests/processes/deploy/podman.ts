import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';

const ENOUGH_BYTES = 2 ** 26;

/** Container limits. Podman's defaults exceed what root may grant on some machines. */
export const ULIMITS = ['--ulimit=nofile=8192:8192', '--ulimit=nproc=4096:4096'];

/**
 * Runs podman, which needs no daemon, and returns its output.
 * @throws Error with that output if it fails.
 */
export async function podman(...args: readonly string[]): Promise<string> {
  return run('podman', args);
}

/** Like `podman`, for any program. */
export async function run(command: string, args: readonly string[], env = process.env): Promise<string> {
  try {
    const { stdout } = await promisify(execFile)(command, args, { maxBuffer: ENOUGH_BYTES, env });
    return stdout.trim();
  } catch (error) {
    const { message, code, stdout = '', stderr = '' } = error as Error & Readonly<Record<string, string>>;
    if (code === 'ENOENT') throw new Error(`${command} is not installed: apt-get install ${command}`);
    throw new Error(`${command} ${args.join(' ')}: ${`${stdout}${stderr}`.slice(-4_000) || message}`);
  }
}

export function hasImage(name: string): boolean {
  return spawnSync('podman', ['image', 'exists', name]).status === 0;
}
