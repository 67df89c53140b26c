import type { SelectedTasks } from '@smalti/core-internal';
import { toTagged } from '@smalti/machine/internal';
import { type NodeService, readTaskHold, readUnhandledTasks } from '@smalti/node/internal';
import type { TaskListing } from '@smalti/node/internal/view';
import { Hono } from 'hono';
import { hasToken } from '../http-requests/admin-token.ts';
import { sameOriginOnly } from '../http-requests/cross-origin.ts';
import { acceptsOnly } from '../http-requests/known-parts.ts';
import { parseLimit } from '../http-requests/parameters.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import {
  encodeTextKey,
  parseTaskFilter,
  parseTextKey,
  selectTasks,
  TASK_FILTER_PARAMETERS,
} from '../http-requests/service-requests.ts';

/** Each read visits a bounded number of tasks, so this limit bounds the work for a filter that few match. */
const MAX_READS_PER_PAGE = 10;
/** A page ends with the read that takes the JSON of its inputs to this length. */
const MAX_INPUT_CHARACTERS = 1024 * 1024;
const UNFINISHED_SEARCH = 'The search has not reached the last task: it continues on the next page.';

type ListedTask = TaskListing['tasks'][number];
type FoundTask = Awaited<ReturnType<SelectedTasks['page']>>['tasks'][number];

/**
 * `/tasks` lists the scheduled tasks of a service, with the access checks of the other listings. Inputs are
 * the service's data, so only the holder of the admin token gets them.
 */
export function taskRoutes(service: NodeService, token: string | null): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const parameters = [...TASK_FILTER_PARAMETERS, 'after', 'limit', 'timeout'];
  app.get(
    '/tasks',
    sameOriginOnly,
    acceptsOnly({ parameters }, async (context) => {
      const limit = parseLimit(context, 'tasks');
      const selected = selectTasks(context, service, parseTaskFilter(context));
      const showsInputs = hasToken(context, token);
      const now = (): number => service.group?.time ?? Date.now();
      const { tasks, next } = await fillPage(
        selected,
        parseTextKey(context, 'after') ?? null,
        limit,
        (task) => ({
          ...describeTask(task, now()),
          ...(showsInputs && { input: toTagged(task.input) }),
        }),
      );
      context.header('cache-control', 'no-store');
      return context.json({
        node: service.node.id,
        time: now(),
        notices: next !== null && tasks.length < limit ? [UNFINISHED_SEARCH] : [],
        next: next === null ? null : encodeTextKey(next),
        tasks,
        taskHold: readTaskHold(service),
        unhandledTasks: readUnhandledTasks(service),
      } satisfies TaskListing);
    }),
  );
  return app;
}

async function fillPage(
  selected: SelectedTasks,
  after: string | null,
  limit: number,
  describe: (task: FoundTask) => ListedTask,
): Promise<{ tasks: ListedTask[]; next: string | null }> {
  const tasks: ListedTask[] = [];
  let [next, characters] = [after, 0];
  for (let reads = 0; reads < MAX_READS_PER_PAGE; reads++) {
    const page = await selected.page(next, limit - tasks.length);
    const listed = page.tasks.map(describe);
    tasks.push(...listed);
    characters += JSON.stringify(listed.map(({ input }) => input)).length;
    next = page.next;
    if (next === null || tasks.length === limit || characters >= MAX_INPUT_CHARACTERS) break;
  }
  return { tasks, next };
}

function describeTask(task: FoundTask, time: number): ListedTask {
  const { key, name, state, dueAt, nextAt, hasOpenAttempt, attempts, error } = task;
  const mayBeRunning = hasOpenAttempt && time < (nextAt ?? 0);
  const facts = { name, state, dueAt, nextAt, mayBeRunning, attempts, error };
  return { key, encodedKey: encodeTextKey(key), ...facts, ...(task.id === '' && { isNextOccurrence: true }) };
}
