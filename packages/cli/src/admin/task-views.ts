import type { TaskHold, TaskListing, UnhandledTasks } from '@smalti/node/internal/view';
import type { TaskFilter } from '../settings/job-command.ts';
import { NONE, printable, printableKey, timeCell } from '../terminal/format.ts';
import { formatTable, truncateCell } from './job-views.ts';

/** The inputs must be the results of {@link formatInput}. */
export function showTasks({ tasks, taskHold, unhandledTasks }: TaskListing, filter: TaskFilter): string {
  const hasInputs = tasks.some((task) => 'input' in task);
  const rows = tasks.map(({ key, name, state, dueAt, nextAt, mayBeRunning, attempts, error, input }) => [
    printableKey(key),
    name,
    mayBeRunning ? `${state}, may be running` : state,
    timeCell(dueAt),
    String(attempts),
    nextAt === null ? NONE : timeCell(nextAt),
    error ?? NONE,
    ...(hasInputs ? [String(input ?? NONE)] : []),
  ]);
  const head = [
    'KEY',
    'NAME',
    'STATE',
    'DUE',
    'ATTEMPTS',
    'NEXT ATTEMPT',
    'ERROR',
    ...(hasInputs ? ['INPUT'] : []),
  ];
  const kind = filter.name === null && filter.prefix === null ? filter.state : 'such';
  const subject = kind === null ? 'tasks' : `${kind} tasks`;
  return formatTable(subject, head, rows) + showUnhandledTasks(unhandledTasks) + showTaskHold(taskHold);
}

/** Returns the table cell for a tagged input. */
export function formatInput(input: unknown): string {
  const text = JSON.stringify(input);
  return text === '{"$undefined":true}' ? NONE : truncateCell(text);
}

/** Returns an empty string if every task has a handler. */
export function showUnhandledTasks(unhandled: readonly UnhandledTasks[] | null = null): string {
  const lines = (unhandled ?? []).map(({ warning }) => `warning: ${printable(warning)}\n`);
  return lines.length === 0 ? '' : `\n${lines.join('')}`;
}

/** Returns an empty string if there is no hold. */
export function showTaskHold(hold: TaskHold | null = null): string {
  if (hold === null) return '';
  return `\ntasks have been held since ${timeCell(hold.since)}: smalti release-tasks lets them run\n`;
}
