import { type LogFields, type Logger, onAbort, SmaltiError } from '@smalti/core';
import { stderrLogger } from '@smalti/platform-node';
import { clearInterval, setInterval } from '@smalti/platform-node/internal';
import type { AnyGroup } from '../machine/node-machine.ts';

/** How often a process that waits for its group logs the reason. */
const LOG_INTERVAL_MS = 5_000;
/**
 * How long a sole member waits for the entry of a switch, unless it is still storing that entry.
 */
const VERSION_WAIT_MS = 5_000;
/** Warning codes that are expected while processes start one after another. */
const EXPECTED_WARNINGS: ReadonlySet<unknown> = new Set(['LINK_LOST', 'UNKNOWN_GROUP']);

/** Logs warnings and errors to stderr, but suppresses the expected warnings until the group is online. */
export class StartLogger implements Logger {
  #isStarting = true;

  started(): void {
    this.#isStarting = false;
  }

  debug(): void {}

  info(): void {}

  warn(message: string, fields?: LogFields): void {
    if (!this.#isStarting || !EXPECTED_WARNINGS.has(fields?.code)) stderrLogger.warn(message, fields);
  }

  error(message: string, fields?: LogFields): void {
    stderrLogger.error(message, fields);
  }

  with(): Logger {
    return this;
  }
}

/** The group to wait for, and the known reason why it is not online. */
interface AwaitedGroup {
  readonly group: Pick<AnyGroup, 'when' | 'status'>;
  readonly waitsFor: string;
}

/**
 * Resolves when the group can be read and written on this node, and it is safe to stop another node. Until
 * then, it periodically logs what it is waiting for.
 *
 * @throws SmaltiError `MACHINE_FAILED` if the state machine fails, unless an operator can skip the command.
 *   That needs a running node. A sole member without HTTP also throws if a command has filled its heap,
 *   because no operator can reach it.
 */
export async function waitForGroup(
  member: AwaitedGroup,
  logger: Logger,
  signal: AbortSignal | undefined,
  servesHttp: boolean,
): Promise<void> {
  const logTimer = setInterval(
    () => logger.warn(`waiting for the group: ${member.waitsFor}`),
    LOG_INTERVAL_MS,
  );
  const { group } = member;
  const over = new AbortController();
  // A wait for the applied index is the only kind that fails with the state machine.
  const failure = group.when
    .reaches('applied', Number.MAX_SAFE_INTEGER, { signal: over.signal })
    .catch((error) => {
      if (error.code !== 'MACHINE_FAILED') return;
      const { machineFailure, members } = group.status();
      if (!machineFailure?.skippable) over.abort(error);
      else if (isHeapFull(error.cause) && members.length === 1 && !servesHttp)
        over.abort(unreachableForSkip(error.cause, machineFailure.at.index));
    });
  const unlisten = onAbort([signal], (reason) => over.abort(reason));
  try {
    await group.when.safe({ signal: over.signal });
  } catch (error) {
    // The reason why a node has refused to bootstrap, to join or to use its state is the error of its start.
    const { code, cause } = error as SmaltiError;
    const hasStopped = code === 'STOPPED' && cause instanceof SmaltiError;
    if (hasStopped && (cause.code === 'DIVERGED' || group.status().cluster === null)) throw cause;
    throw over.signal.aborted && !signal?.aborted ? over.signal.reason : error;
  } finally {
    unlisten();
    over.abort();
    await failure;
    clearInterval(logTimer);
  }
}

function isHeapFull(cause: unknown): cause is SmaltiError {
  return cause instanceof SmaltiError && cause.details.reason === 'heap-full';
}

function unreachableForSkip(cause: SmaltiError, index: number): SmaltiError {
  const text =
    `the state machine failed at entry ${index}: ${cause.message}. To skip it, restart with the options http and adminToken, ` +
    `run \`smalti skip ${index}\` while the node waits, and restart again`;
  return new SmaltiError('MACHINE_FAILED', text, { cause, details: { ...cause.details, index } });
}

/**
 * A sole member logs the newest activation and machine version by itself, and waits for them here, so that a
 * program's first commands are not refused, and run by no older rules. With more members, the others may
 * still run older code.
 */
export async function waitForSwitches(
  group: Pick<AnyGroup, 'when' | 'status'>,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (;;) {
    const { members, machineVersion, activation, applied } = group.status();
    const isActivationDue = activation.inForce < activation.newest && activation.blockedBy === undefined;
    if (members.length > 1 || (machineVersion.inForce >= machineVersion.newest && !isActivationDue)) return;
    const options = { timeoutMs: VERSION_WAIT_MS, ...(signal === undefined ? {} : { signal }) };
    try {
      await group.when.reaches('applied', applied.index + 1, options);
    } catch (error) {
      if (!(error instanceof SmaltiError && error.code === 'TIMEOUT')) throw error;
      const status = group.status();
      if (status.trouble !== null || status.applied.index >= status.log.last) return;
    }
  }
}
