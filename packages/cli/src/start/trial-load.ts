/**
 * Loads the application in a short-lived process. A process cannot unload a module, and a broken application
 * must not end `smalti start --watch`.
 */
import { spawn } from 'node:child_process';
import type { StartSettings } from '@smalti/node/internal';
import { type ImportedFile, watchedEnvironment } from '../local-cluster/import-reports.ts';
import { isNodeMessage } from '../local-cluster/ipc-messages.ts';
import { ExitCode } from '../terminal/output.ts';
import { clusterSettings } from './run-start.ts';
import type { ClusterSettings } from './supervisor.ts';

/** The output of a process that has exited may take this long to arrive. */
const OUTPUT_GRACE_MS = 100;
/** The application's `exit` handlers may take this long before the process is killed. */
const EXIT_GRACE_MS = 2_000;

/** The settings of an application that loads, or else its output and its error. */
export type TrialResult = ClusterSettings | string;

export interface Trial {
  /** Resolves once the process has exited. */
  readonly result: Promise<TrialResult>;
  /** Asks the process to exit, and kills it if it does not. */
  kill(): void;
}

/** @param command `smalti start` with the user's flags. In the child, it ends in {@link reportTrial}. */
export function startTrial(command: readonly string[], onImport: (file: ImportedFile) => void): Trial {
  const [program = process.execPath, ...args] = command;
  const child = spawn(program, args, {
    env: watchedEnvironment(),
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  const killLater = (): void => void setTimeout(() => child.kill('SIGKILL'), EXIT_GRACE_MS).unref();
  const kill = (): void => {
    if (child.kill('SIGTERM')) killLater();
  };
  let settings: ClusterSettings | undefined;
  // Only a failed trial prints its output. Otherwise the nodes print the same when they load the application.
  let printed = '';
  let errors = '';
  child.stdout?.setEncoding('utf8').on('data', (text) => (printed += text));
  child.stderr?.setEncoding('utf8').on('data', (text) => (errors += text));
  child.on('message', (message) => {
    if (isNodeMessage(message) && message.type === 'imported') onImport(message);
    else if (Object(message).type === 'loaded') {
      settings = Object(message).settings;
      killLater();
    }
  });
  const result = new Promise<TrialResult>((resolve) => {
    child.once('error', (error) => resolve(`smalti: the config module cannot be loaded: ${error.message}\n`));
    // A child of the application can hold the pipes open, and so prevent the event `close`.
    child.once('exit', () => {
      for (const pipe of [child.stdout, child.stderr])
        setTimeout(() => pipe?.destroy(), OUTPUT_GRACE_MS).unref();
    });
    child.once('close', (code, signal) => {
      const end = `smalti: the process ended with ${signal ?? `exit code ${code}`} while it loaded the config module\n`;
      if (printed !== '' && !printed.endsWith('\n')) printed += '\n';
      resolve(settings ?? printed + errors + (/^smalti: /m.test(errors) ? '' : end));
    });
  });
  return { result, kill };
}

/**
 * Makes this process exit when its parent does, since an application can hang while it loads. Returns a
 * function that undoes this.
 */
export function exitWithParent(): () => void {
  const exit = (): void => process.exit(ExitCode.failed);
  if (process.connected === false) exit();
  process.once('disconnect', exit);
  // The listener must not keep a process alive whose application awaits a promise that nothing can settle.
  process.channel?.unref();
  return () => process.off('disconnect', exit);
}

/** Sends the settings to the parent in place of starting the nodes, and exits. */
export async function reportTrial(settings: StartSettings): Promise<never> {
  const message = { type: 'loaded', settings: await clusterSettings(settings) };
  await new Promise((resolve) => process.send?.(message, undefined, undefined, resolve));
  // The application may have left a timer or a connection open.
  process.exit(ExitCode.done);
}
