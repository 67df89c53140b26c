/** Reports the tasks that a restored service will run, and decides whether `--hold-tasks` can hold them. */
import type { Target } from '@smalti/backup';
import type { GroupLog } from '@smalti/core';
import { type CheckpointRoot, decodeRoot } from '@smalti/core/checkpoint';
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
import { openStoredState, replayWrites } from '../dump/stored-state.ts';
import type { RestoreSettings } from '../settings/backup-settings.ts';
import { printable, timeCell } from '../terminal/format.ts';

const HOLD_ADVICE =
  'To look at the data before any task runs, empty the data directory, and restore again with --hold-tasks';
const RELEASE_ADVICE =
  'tasks are held: list them with smalti tasks, remove unwanted ones with smalti cancel-tasks, and let the rest run with smalti release-tasks';

export interface RestoredTasks {
  /** Null if the state is no service's, or its tasks cannot be read. */
  readonly summary: TaskSummary | null;
  /** The command that `--hold-tasks` appends to the log. */
  readonly hold: Uint8Array | null;
}

/**
 * Refuses `--hold-tasks` for a machine that cannot have tasks, before anything is read.
 * @throws UsageError.
 */
export async function checkHoldFlag(settings: RestoreSettings): Promise<void> {
  if (!settings.holdTasks || (await mayBeService(settings))) return;
  const rule = 'needs a service: give --config with a machine from defineService, or omit this flag';
  throw new UsageError('--hold-tasks', undefined, rule);
}

/**
 * Reads the tasks from the new node's checkpoint and log. A failure only causes a warning, because the
 * restore itself has succeeded.
 * @throws UsageError for `--hold-tasks` if the service does not log writes yet. The hold is a logged write,
 * and would force that switch.
 */
export async function inspectTasks(
  settings: RestoreSettings,
  target: Target,
  log: GroupLog,
  warn: (message: string) => void,
): Promise<RestoredTasks> {
  if (!(await mayBeService(settings))) return { summary: null, hold: null };
  const { machine, holdTasks = false } = settings;
  const { logWritesSince = Number.POSITIVE_INFINITY } = machine as { readonly logWritesSince?: number };
  const root = decodeRoot(target.checkpoint.parts.get(target.checkpoint.manifest.root) as Uint8Array);
  const { summary, time, version, hasSwitchKey } = await scanTasks(root, target, log).catch(
    (error: Error) => {
      // Only the scan could tell whether this state can be held.
      if (holdTasks && root.machine.version < logWritesSince) throw error;
      warn(
        `cannot read the restored tasks (${error.message}); some may be due. ${holdTasks ? `All ${RELEASE_ADVICE}` : HOLD_ADVICE}`,
      );
      return { summary: null, time: root.time, version: root.machine.version, hasSwitchKey: false };
    },
  );
  if (!holdTasks) return { summary, hold: null };
  if (!hasSwitchKey && version < logWritesSince) {
    const rule = `needs a service that logs its writes, but this state of version ${version} comes from before that switch, and has no tasks: run the command again without this flag`;
    throw new UsageError('--hold-tasks', undefined, rule);
  }
  return { summary: summary && { ...summary, isHeld: true }, hold: holdCommand(Math.max(time, Date.now())) };
}

export function showTasks({ isHeld, nextAt, due }: TaskSummary): string {
  const lines = due.map(({ name, count, keys }) =>
    printable(
      `  ${name}: ${count} (${keys.map((key) => JSON.stringify(key)).join(', ')}${count > keys.length ? ', …' : ''})`,
    ),
  );
  if (due.length > 0)
    lines.unshift(
      isHeld
        ? 'these tasks are due:'
        : 'warning: these tasks are due, and run as soon as the node starts, even if the old cluster has run them:',
    );
  if (nextAt !== null) lines.push(`the next task becomes due at ${timeCell(nextAt)}`);
  if (isHeld) lines.push(RELEASE_ADVICE);
  else if (lines.length > 0) lines.push(HOLD_ADVICE);
  return lines.map((line) => `${line}\n`).join('');
}

/** A function that wraps a definition shows only its signature, which both kinds of definition share. */
async function mayBeService({ machine }: RestoreSettings): Promise<boolean> {
  if (isMachineDefinition(machine)) return 'logWritesSince' in machine;
  return definedNameOf((await declaredMachine(machine)).signature) !== null;
}

/** Commands in the form of `defineMachine` cannot schedule, so neither they nor their skips matter here. */
async function scanTasks(root: CheckpointRoot, { store }: Target, log: GroupLog) {
  const state = await openStoredState({ log, checkpoints: store }, root.cluster, root.machine.signature);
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
