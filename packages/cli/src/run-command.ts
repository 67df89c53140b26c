import { checkOptions } from '@smalti/core-internal';
import { NODE_DEPS_FIELDS, PROGRAM_PLUGINS } from '@smalti/node/internal';
import type { NodeDeps } from '@smalti/node/internal/types';
import { runAdmin } from './admin/run-admin.ts';
import { runBackup, runVerify } from './backup/run-backup.ts';
import { runDump } from './backup/run-dump.ts';
import { runForget } from './backup/run-forget.ts';
import { runRestore } from './backup/run-restore.ts';
import { runBench } from './bench/run-bench.ts';
import { forNodeUser } from './data-directory/file-ownership.ts';
import { runDoctor } from './doctor/run-doctor.ts';
import { reportImportsIfWatched } from './local-cluster/import-reports.ts';
import { sendToParent } from './local-cluster/ipc-messages.ts';
import { runNodeProcess } from './node/run-node.ts';
import { runProgram } from './program/program.ts';
import { runRecover, terminalPrompt } from './recover/run-recover.ts';
import { runStart } from './start/run-start.ts';
import { runWatch } from './start/run-watch.ts';
import { exitWithParent, reportTrial } from './start/trial-load.ts';
import { ExitCode, type Output } from './terminal/output.ts';
import { ResultStream } from './terminal/result-stream.ts';
import { guardStartup } from './terminal/startup-signals.ts';
import { bufferedStreams, standardStreams } from './terminal/streams.ts';

/** How long pending output may take to flush before the process exits. */
const FLUSH_TIMEOUT_MS = 500;
/**
 * The Node.js options for the nodes that `start` runs on one host. With a larger young generation V8 runs a
 * full garbage collection more often than necessary, and with more GC threads the nodes compete for the
 * cores.
 */
const NODE_OPTIONS = ['--max-semi-space-size=16', '--v8-pool-size=1'];

/**
 * Runs the `smalti` command with this process's arguments. It takes over the process, which exits soon
 * afterwards. `start` launches its nodes with the script that started this process.
 * @throws SmaltiError `BAD_OPTION` if `deps` has an unknown field.
 */
export async function runCommand(deps: NodeDeps): Promise<void> {
  checkOptions('runCommand', deps, NODE_DEPS_FIELDS);
  const { plugins, ...nodeDeps } = deps;
  guardStartup();
  const isWatched = reportImportsIfWatched();
  const stdout = new ResultStream();
  const output = standardStreams(stdout);
  const [, script = '', ...args] = process.argv;
  const isNode = args[0] === 'node';
  const stopFollowingParent = isWatched ? exitWithParent() : undefined;
  const program = [process.execPath, ...NODE_OPTIONS, ...process.execArgv, script];
  const code = await runProgram(
    args,
    {
      node(settings, keys) {
        // From here on, the node shuts down in order when its parent exits.
        stopFollowingParent?.();
        return runNodeProcess(settings, keys, nodeDeps);
      },
      start: (settings) =>
        isWatched ? reportTrial(settings) : runStart(settings, program, bufferedStreams()),
      watch: (settings) => runWatch(settings, program, args, bufferedStreams()),
      admin: (settings) => runAdmin(settings, output),
      bench: (settings) => runBench(settings, output, interruptSignal()),
      copy: async (settings) =>
        (await import('./copy/run-copy.ts')).runCopy(settings, output, interruptSignal()),
      doctor: (settings) => runDoctor(settings, output),
      backup: (settings) => runBackup(settings, output, stdout),
      dump: (settings) => runDump(settings, output, stdout, interruptSignal()),
      verify: (settings) => runVerify(settings, output),
      forget: (settings) => runForget(settings, output),
      restore: (settings, keys) =>
        forNodeUser(settings, output, () => runRestore(settings, keys, output, undefined, interruptSignal)),
      recover(settings, keys) {
        const recover = () => runRecover(settings, keys, output, terminalPrompt());
        const { into, keyFile, data: predecessor } = settings;
        return into === null
          ? recover()
          : forNodeUser({ data: into.data, keyFile, predecessor }, output, recover);
      },
    },
    isNode ? withFailureReports(output) : output,
    { [PROGRAM_PLUGINS]: plugins },
  );
  // The error of a failed trial must still be written after this process has closed the channel.
  stopFollowingParent?.();
  await stdout.flush();
  // Keep an exit code that is already set, which happens if the result could not be written.
  process.exitCode = code === ExitCode.done ? (process.exitCode ?? code) : code;
  // Everything has been closed, and a leaked handle must not keep the process alive.
  if (process.connected === true) process.disconnect?.();
  setTimeout(() => process.exit(), FLUSH_TIMEOUT_MS).unref();
}

/** Returns an output that also sends a node's fatal error to `smalti start`, as the reason for its exit. */
function withFailureReports(output: Output): Output {
  const error = (text: string): void => {
    output.error(text);
    sendToParent({ type: 'failed', line: text.trim() });
  };
  return { ...output, error };
}

/**
 * Returns a signal that aborts when the process is asked to stop. Repeating the OS signal terminates the
 * process at once.
 */
function interruptSignal(): AbortSignal {
  const end = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => end.abort());
  return end.signal;
}
