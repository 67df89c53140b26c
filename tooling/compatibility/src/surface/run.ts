import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { TOKEN } from '../recorded-group.ts';

export interface CommandResult {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

/** The timeout of a command, in milliseconds. */
const TIMEOUT_MS = 60_000;

/** Runs a `smalti` command to completion. Never rejects. */
export function run(
  program: string,
  words: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<CommandResult> {
  return new Promise((resolve) => {
    const options = { env: { ...process.env, ...env }, timeout: TIMEOUT_MS };
    execFile(process.execPath, [program, ...words], options, (failure, out, error) => {
      const code = failure === null ? 0 : typeof failure.code === 'number' ? failure.code : -1;
      resolve({ code, out, error });
    });
  });
}

/**
 * Runs a `smalti` command with the admin token of the recorded groups, and returns its output.
 * @throws AssertionError if it fails.
 */
export async function mustRun(program: string, ...words: readonly string[]): Promise<string> {
  const { code, out, error } = await run(program, words, { SMALTI_TOKEN: TOKEN });
  assert.equal(code, 0, error);
  return out;
}
