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

/** How long to wait for the rest of the output of a process that has exited. */
const OUTPUT_GRACE_MS = 100;

/** The settings of an application that loads, or else the text of its error. */
export type TrialResult = ClusterSettings | string;

export interface Trial {
  /** Resolves once the process has exited. */
  readonly result: Promise<TrialResult>;
  kill(): void;
}

/** @param command `smalti start` with the user's flags. In the child, it ends in {@link reportTrial}. */
export function startTrial(command: readonly string[], onImport: (file: ImportedFile) => void): Trial {
  const [program = process.execPath, ...args] = command;
  // The nodes print what the application writes to standard output, when they load it too.
  const child = spawn(program, args, {
    env: watchedEnvironment(),
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  });
  const kill = (): void => void child.kill('SIGKILL');
  let settings: ClusterSettings | undefined;
  let errors = '';
  child.stderr?.setEncoding('utf8').on('data', (text) => (errors += text));
  child.on('message', (message) => {
    if (isNodeMessage(message) && message.type === 'imported') onImport(message);
    else if (Object(message).type === 'loaded') {
      settings = Object(message).settings;
      // The application may have left a timer or a connection open.
      kill();
    }
  });
  const result = new Promise<TrialResult>((resolve) => {
    child.once('error', (error) => resolve(`smalti: the config module cannot be loaded: ${error.message}\n`));
    // A child of the application can hold standard error open, and so prevent the event `close`.
    child.once('exit', () => setTimeout(() => child.stderr?.destroy(), OUTPUT_GRACE_MS).unref());
    child.once('close', (code, signal) => {
      const end = `smalti: the process ended with ${signal ?? `exit code ${code}`} while it loaded the config module\n`;
      resolve(settings ?? (/^smalti: /m.test(errors) ? errors : errors + end));
    });
  });
  return { result, kill };
}

/** Sends the settings to the parent, in place of starting the nodes. */
export async function reportTrial(settings: StartSettings): Promise<number> {
  const message = { type: 'loaded', settings: await clusterSettings(settings) };
  await new Promise((resolve) => process.send?.(message, undefined, undefined, resolve));
  return ExitCode.done;
}
