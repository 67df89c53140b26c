import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

const MAX_OUTPUT_BYTES = 2 ** 26;

// Every podman process of the tests inherits these settings.
process.env.CONTAINERS_CONF ??= join(import.meta.dirname, 'containers.conf');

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
    const { stdout } = await promisify(execFile)(command, args, { maxBuffer: MAX_OUTPUT_BYTES, env });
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
