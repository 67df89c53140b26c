import { type AnyStateMachine, type Logger, SmaltiError } from '@smalti/core';
import {
  checkEnvironment,
  type GroupKeys,
  type NodeDeps,
  type NodeEvents,
  NodeRuntime,
  openTelemetryOfProcess,
  type ProcessSettings,
  paceCollector,
  processHeap,
  refuseWeakKey,
  startWhenDirectoryIsFree,
} from '@smalti/node/internal';
import { nodeClock } from '@smalti/platform-node';
import { DEFAULT_ACTION_DRAIN_MS } from '@smalti/raft/internal';
import { sendToParent } from '../local-cluster/ipc-messages.ts';
import { fatalErrorLine } from '../settings/config-module.ts';
import { type LogOutput, standardOutput } from '../terminal/log-output.ts';
import { ExitCode, errorLine, exitCodeOf } from '../terminal/output.ts';
import { openStatusLine } from '../terminal/status-line.ts';
import { DemoMode } from './demo-mode.ts';
import { jsonLogger } from './json-logger.ts';
import { NodeSignals } from './node-signals.ts';
import { StartupReporter } from './startup-reporter.ts';

/**
 * How long a shutdown may take before the process exits anyway. It covers the default wait for actions, and
 * the drain of the servers.
 */
const STOP_TIMEOUT_MS = 9_000;
/**
 * The same limit for an ephemeral node, whose vote is lost if the process exits too early. Its group waits
 * for the handover for up to a minute with the default timing.
 */
const EPHEMERAL_STOP_MS = 60_000 + STOP_TIMEOUT_MS;
/** How often an offline node reports why it is offline. */
const OFFLINE_REPORT_MS = 5_000;

type LineWriter = Pick<LogOutput, 'write'>;

/** Runs a node until it is asked to stop, or fails. Returns the exit code. */
export async function runNodeProcess(
  settings: ProcessSettings,
  keys: GroupKeys,
  deps: NodeDeps,
): Promise<number> {
  const hasPassword = Boolean(settings.passwordFile ?? settings.passwords?.length);
  const warnings = checkEnvironment(process.env, hasPassword);
  const output = standardOutput(2, (count, because) => {
    // Log this as an error whatever the log level is, because the lost lines had already passed the log level
    // filter.
    logger.error('log lines were dropped', { count, because });
  });
  const statusLine = openStatusLine((text) => output.write(text));
  const write = (line: string): void => output.write(line);
  const lines = {
    write: statusLine === undefined ? write : (line: string) => statusLine.printAbove(() => write(line)),
  };
  const logger: Logger = jsonLogger(settings.logLevel, { node: settings.id }, lines);
  const reporter = new StartupReporter(logger, statusLine);
  const signals = new NodeSignals();
  for (const warning of warnings) logger.warn(warning);
  if (keys.warning !== null) logger.warn(keys.warning, { file: settings.keyFile });
  if (keys.exposed)
    logger.warn('other users on this machine can read the key file', { file: settings.keyFile });
  let node: NodeRuntime<AnyStateMachine> | null;
  try {
    const events: NodeEvents<AnyStateMachine> = {
      // A changed V8 flag invalidates the code cache of Node.js's own modules, so the flag is set after they
      // have been loaded.
      listening: () => paceCollector(processHeap, process.execArgv),
      online: (each, online) => reportOnline(each, logger, online),
      reading: (done, all) => reporter.report({ what: 'reading the log', unit: 'bytes', done, all }),
      loading: ({ source, bytesDone: done, bytesTotal: all }) =>
        reporter.report({
          what: source === 'disk' ? 'loading the state' : 'catching up',
          unit: 'bytes',
          done,
          all,
        }),
    };
    await refuseWeakKey(keys, settings);
    const signal = signals.stopping;
    const started = startWhenDirectoryIsFree(settings, { clock: nodeClock, logger, signal }, () =>
      NodeRuntime.start(
        { ...settings, keyComments: keys.comments ?? [] },
        keys.keys,
        logger,
        events,
        signal,
        deps,
      ),
    );
    node = await Promise.race([started, signals.stop.then(stopDeadline)]);
  } catch (error) {
    reporter.end();
    const isAborted = signals.stopping.aborted && error instanceof SmaltiError && error.code === 'ABORTED';
    if (!isAborted) return reportFailure(error, output);
    logger.info('stopped', { because: await signals.stop });
    return ExitCode.done;
  }
  if (node === null) {
    logger.error(`stopped during startup, which did not finish within ${STOP_TIMEOUT_MS} ms; check the disk`);
    return ExitCode.failed;
  }
  reporter.watch(node);
  try {
    return await runNode(node, settings, signals, logger, lines);
  } finally {
    reporter.end();
  }
}

/** Runs a node after its startup has finished. */
async function runNode(
  node: NodeRuntime<AnyStateMachine>,
  settings: ProcessSettings,
  signals: NodeSignals,
  logger: Logger,
  output: LineWriter,
): Promise<number> {
  const { id: _, ...facts } = node.node;
  logger.info('started', { ...facts, data: settings.data });
  const telemetry = openTelemetryOfProcess();
  if (telemetry !== null) node.reportTo(telemetry);
  const demo = new DemoMode(node);
  node.rehearsal = demo;
  demo.listen();
  sendToParent({ type: 'started', pid: process.pid });
  signals.onReload(() => {
    logger.info(
      node.hasLiveFiles ? 'SIGHUP: reloading password and certificate files' : 'SIGHUP: nothing to reload',
    );
    void node.readFilesAgain();
  });
  const waiting = setInterval(() => reportWaitReason(node), OFFLINE_REPORT_MS);
  const end = await Promise.race([signals.stop, node.failed, node.removed]);
  clearInterval(waiting);
  // An ephemeral node fails when it is removed, so that its supervisor restarts it as a new member. A node on
  // a replaced directory fails too, because the group still counts on it.
  if (typeof end !== 'string' && (end.code !== 'REMOVED' || settings.ephemeral || end.details?.isReplaced)) {
    const code = reportFailure(end, output);
    await closeInTime(node, logger, STOP_TIMEOUT_MS);
    return code;
  }
  // Removal is intentional, so it is reported but is not a failure.
  if (typeof end !== 'string') sendToParent({ type: 'removed', line: errorLine(end).trim() });
  logger.info('stopping', { because: typeof end === 'string' ? end : end.message });
  const extraMs = Math.max(0, (settings.actionDrainTimeoutMs ?? 0) - DEFAULT_ACTION_DRAIN_MS);
  const closed = await closeInTime(
    node,
    logger,
    extraMs + (settings.ephemeral ? EPHEMERAL_STOP_MS : STOP_TIMEOUT_MS),
  );
  logger.info('stopped');
  return closed ? ExitCode.done : ExitCode.failed;
}

/**
 * A node that is asked to stop during startup finishes starting first. This timeout covers a disk that hangs.
 */
function stopDeadline(): Promise<null> {
  return new Promise((resolve) => setTimeout(resolve, STOP_TIMEOUT_MS, null).unref());
}

async function closeInTime(
  node: NodeRuntime<AnyStateMachine>,
  logger: Logger,
  limitMs: number,
): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<'late'>((resolve) => {
    timer = setTimeout(() => resolve('late'), limitMs);
  });
  try {
    if ((await Promise.race([node.close(), late])) !== 'late') return true;
    logger.error(
      `shutdown timed out after ${limitMs} ms; exiting anyway, which is safe for the log. If a disk call hangs, the process ends only when that call returns; SIGKILL is safe too`,
    );
  } catch (error) {
    logger.error('graceful shutdown failed', { error });
  } finally {
    clearTimeout(timer);
  }
  return false;
}

function reportOnline(node: NodeRuntime<AnyStateMachine>, logger: Logger, online: boolean): void {
  const status = node.group?.status();
  const leader = status?.leader ?? null;
  logger.info(online ? 'online' : 'offline', { leader, role: status?.role, term: status?.term });
  sendToParent({ type: 'online', online, leader, cluster: status?.cluster ?? null });
}

function reportWaitReason(node: NodeRuntime<AnyStateMachine>): void {
  if (node.online) return;
  sendToParent({ type: 'waiting', why: node.waitsFor });
}

function reportFailure(error: unknown, output: LineWriter): number {
  const line = fatalErrorLine(error);
  output.write(line);
  sendToParent({ type: 'failed', line: line.trim() });
  return exitCodeOf(error);
}
