/** Finds the tasks that a restored or recovered service would run at once, and holds them or refuses. */
import type { ClusterId } from '@smalti/core';
import { isMachineDefinition } from '@smalti/machine';
import {
  definedNameOf,
  HIDDEN_PREFIX,
  holdCommand,
  type StoredRow,
  SWITCH_KEY,
  summarizeTasks,
  type TaskSummary,
} from '@smalti/machine/internal/offline';
import { declaredMachine, UsageError } from '@smalti/node/internal';
import type { GroupStores } from '@smalti/raft';
import type { TaskChoice } from '../settings/backup-settings.ts';
import type { NodeConfig } from '../settings/config-module.ts';
import { printable, timeCell } from '../terminal/format.ts';
import { openStoredState, replayWrites, type StoredState } from './stored-state.ts';

const CHOICE_ADVICE =
  'Run the command again with --hold-tasks, which lets you look at the data and cancel tasks before any runs, or with --run-tasks. If a plugin has written to a store outside the data directory, empty that store first';
const RELEASE_ADVICE =
  'tasks are held: list them with smalti tasks, remove unwanted ones with smalti cancel-tasks, and let the rest run with smalti release-tasks';

type TaskSettings = Pick<NodeConfig, 'machine'> & TaskChoice;

export interface RestoredTasks {
  /** Null if the state is no service's, or its tasks cannot be read. */
  readonly summary: TaskSummary | null;
  /** The command that `--hold-tasks` appends to the log. */
  readonly hold: Uint8Array | null;
}

/** The operator must choose whether the due tasks run. The command then removes what it has created. */
export class DueTasksError extends UsageError {
  constructor(finding: string) {
    super('--hold-tasks or --run-tasks', undefined, `is missing, because ${finding}. ${CHOICE_ADVICE}`);
  }
}

/**
 * Refuses `--hold-tasks` for a machine that cannot have tasks, before anything is read.
 * @throws UsageError.
 */
export async function checkHoldFlag(settings: TaskSettings): Promise<void> {
  if (!settings.holdTasks || (await mayBeService(settings))) return;
  const rule = 'needs a service: give --config with a machine from defineService, or omit this flag';
  throw new UsageError('--hold-tasks', undefined, rule);
}

/**
 * Reads the tasks from the new node's checkpoint and log.
 * @throws DueTasksError if tasks would run at once, or may, and no flag decides on them.
 * @throws UsageError for `--hold-tasks` if the service does not log writes yet. The hold is a logged write,
 * and would force that switch.
 */
export async function inspectTasks(
  settings: TaskSettings,
  stores: GroupStores,
  cluster: ClusterId,
  warn: (message: string) => void,
): Promise<RestoredTasks> {
  if (!(await mayBeService(settings))) return { summary: null, hold: null };
  const { machine, holdTasks = false, runTasks = false } = settings;
  const { logWritesSince = Number.POSITIVE_INFINITY } = machine as { readonly logWritesSince?: number };
  const state = await openStoredState(stores, cluster, (await declaredMachine(machine)).signature);
  const { root } = state;
  const { summary, time, version, hasSwitchKey } = await scanTasks(state).catch((error: Error) => {
    // Only the scan could tell whether this state can be held.
    if (holdTasks && root.machine.version < logWritesSince) throw error;
    const finding = `the restored tasks cannot be read (${error.message}), and some may be due`;
    if (!holdTasks && !runTasks) throw new DueTasksError(finding);
    warn(holdTasks ? `${finding}. All ${RELEASE_ADVICE}` : finding);
    return { summary: null, time: root.time, version: root.machine.version, hasSwitchKey: false };
  });
  if (!holdTasks) {
    if (runTasks || summary === null || summary.isHeld || summary.due.length === 0)
      return { summary, hold: null };
    throw new DueTasksError(
      `these tasks are due, and would run as soon as the node starts, even if the old cluster has run them: ${listDue(summary).join('; ')}`,
    );
  }
  if (!hasSwitchKey && version < logWritesSince) {
    const rule = `needs a service that logs its writes, but this state of version ${version} comes from before that switch, and has no tasks: run the command again without this flag`;
    throw new UsageError('--hold-tasks', undefined, rule);
  }
  return { summary: summary && { ...summary, isHeld: true }, hold: holdCommand(Math.max(time, Date.now())) };
}

export function showTasks(summary: TaskSummary): string {
  const { isHeld, nextAt } = summary;
  const lines = listDue(summary).map((line) => `  ${line}`);
  if (lines.length > 0)
    lines.unshift(
      isHeld ? 'these tasks are due:' : 'these tasks are due, and run as soon as the node starts:',
    );
  if (nextAt !== null) lines.push(`the next task becomes due at ${timeCell(nextAt)}`);
  if (isHeld) lines.push(RELEASE_ADVICE);
  return lines.map((line) => `${line}\n`).join('');
}

function listDue({ due }: TaskSummary): string[] {
  return due.map(({ name, count, keys }) =>
    printable(
      `${name}: ${count} (${keys.map((key) => JSON.stringify(key)).join(', ')}${count > keys.length ? ', …' : ''})`,
    ),
  );
}

/** A function that wraps a definition shows only its signature, which both kinds of definition share. */
async function mayBeService({ machine }: TaskSettings): Promise<boolean> {
  if (isMachineDefinition(machine)) return 'logWritesSince' in machine;
  return definedNameOf((await declaredMachine(machine)).signature) !== null;
}

/** Commands in the form of `defineMachine` cannot schedule, so neither they nor their skips matter here. */
async function scanTasks(state: StoredState) {
  return await replayWrites(state, HIDDEN_PREFIX, async ({ rows, time, version }) => {
    let hasSwitchKey = false;
    async function* watchedRows(): AsyncGenerator<StoredRow> {
      for await (const batch of rows)
        for (const row of batch) {
          hasSwitchKey ||= row[0] === SWITCH_KEY;
          yield row;
        }
    }
    const summary = await summarizeTasks(watchedRows(), time, Date.now());
    return { summary, time, version, hasSwitchKey };
  });
}
