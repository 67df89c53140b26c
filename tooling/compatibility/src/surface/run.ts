import { execFile } from 'node:child_process';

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
