import { type Access, type NodeService, readTaskHold } from '@smalti/node/internal';
import type { TaskListing } from '@smalti/node/view';
import { Hono } from 'hono';
import { guardListings, sameOriginOnly } from '../http-requests/cross-origin.ts';
import { parseState } from '../http-requests/job-parameters.ts';
import { parseLimit } from '../http-requests/parameters.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { encodeTextKey, openTasks, parseTextKey } from '../http-requests/service-requests.ts';

/** `/tasks` lists the scheduled tasks of a service, with the access checks of the other listings. */
export function taskRoutes(service: NodeService, access: Access, token: string | null): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  app.get('/tasks', sameOriginOnly, guardListings(access, token), async (context) => {
    const limit = parseLimit(context, 'tasks');
    const found = await openTasks(context, service).list({
      state: parseState(context, ['failed'] as const) ?? undefined,
      after: parseTextKey(context, 'after'),
      limit: limit + 1,
    });
    const time = service.group?.time ?? Date.now();
    const tasks = found
      .slice(0, limit)
      .map(({ key, name, state, dueAt, nextAt, hasOpenAttempt, attempts, error }) => ({
        key,
        encodedKey: encodeTextKey(key),
        name,
        state,
        dueAt,
        nextAt,
        mayBeRunning: hasOpenAttempt && time < (nextAt ?? 0),
        attempts,
        error,
      }));
    const next = found.length > limit ? (tasks.at(-1)?.encodedKey ?? null) : null;
    const taskHold = readTaskHold(service);
    context.header('cache-control', 'no-store');
    return context.json({
      node: service.node.id,
      time,
      notices: [],
      next,
      tasks,
      taskHold,
    } satisfies TaskListing);
  });
  return app;
}
