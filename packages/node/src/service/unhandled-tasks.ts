import { serviceOf } from '@smalti/core-internal';
import { printableKey } from '../settings/printable.ts';
import { showCommand } from '../settings/shell-quoting.ts';
import type { UnhandledTasks } from '../view/view.ts';
import type { NodeService } from './node-service.ts';

/**
 * Returns the pending tasks for which this node's code has no handler, by name. It returns null if the node
 * runs no service or cannot read its state.
 */
export function readUnhandledTasks({ machine, group, node }: NodeService): UnhandledTasks[] | null {
  if (group === null) return null;
  try {
    const found = serviceOf(machine)?.stats().unhandledTasks;
    return found?.map((tasks) => ({ ...tasks, warning: describe(tasks, node.id) })) ?? null;
  } catch {
    // A node with a damaged chunk must still report its status.
    return null;
  }
}

function describe({ name, pending }: Omit<UnhandledTasks, 'warning'>, node: string): string {
  const tasks = `${pending} pending ${pending === 1 ? 'task' : 'tasks'} of ${printableKey(name)}`;
  const cancel = showCommand(['smalti', 'cancel-tasks', '--name', name, '--state', 'pending']);
  return `${tasks} cannot run on ${node}, whose code has no command or action with that name: deploy code that declares it, or remove the tasks with ${cancel}`;
}
