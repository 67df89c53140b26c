import { spawn } from 'node:child_process';

/**
 * Runs Node.js with `args` in place of this process: the program receives the signals and sets the exit code.
 */
export function replaceProcess(args: readonly string[], env: NodeJS.ProcessEnv): void {
  if (process.platform !== 'win32') process.execve?.(process.execPath, [process.execPath, ...args], env);

  // Windows has no execve. Its console sends Ctrl-C to every process, so this one only has to outlive the
  // program. If this process is terminated, Node.js terminates its children.
  process.on('SIGINT', () => {});
  spawn(process.execPath, args, { env, stdio: 'inherit' }).on('exit', (code) => {
    // A process that ends by itself first removes its signal handlers, so the SIGINT that pnpm forwards could
    // still kill it.
    process.exit(code ?? 1);
  });
}
