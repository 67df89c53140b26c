import { JOB_STATES } from '@smalti/keyspace/internal/wire';
import { askForWorkers, calendarTimeOf, type KvService } from '@smalti/node/internal';
import type { Listing } from '@smalti/node/internal/view';
import { type Context, Hono } from 'hono';
import { sameOriginOnly } from '../http-requests/cross-origin.ts';
import { checkWeakRead, staleStateNotices } from '../http-requests/group-handles.ts';
import { notFoundText, parseJobIds, parseName, parseState } from '../http-requests/job-parameters.ts';
import { acceptsOnly } from '../http-requests/known-parts.ts';
import { binaryParameter, parseLimit, wholeNumber } from '../http-requests/parameters.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import {
  batchPage,
  jobPage,
  lockPage,
  type Page,
  type PageSource,
  problemQueuePage,
  queuePage,
  queueView,
  schedulePage,
  singleBatchPage,
  singleJobPage,
  storedSchedulePage,
} from '../listings/listings.ts';

/**
 * `/queues`, `/jobs`, `/batches`, `/schedules`, `/stored-schedules` and `/locks`. They read the local state,
 * and have the same access checks as the dashboard's list of keys.
 */
export function listingRoutes(service: KvService): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const { machine } = service;

  const list = (
    path: string,
    parameters: readonly string[],
    read: (context: Context<HttpEnv>, from: PageSource) => Page<Listing> | Promise<Page<Listing>>,
  ): void => {
    app.get(
      path,
      sameOriginOnly,
      acceptsOnly({ parameters: [...parameters, 'after'] }, async (context) => {
        await checkWeakRead(context, service);
        const [node, time] = [service.node.id, calendarTimeOf(service)];
        const notices = staleStateNotices(service);
        // An empty listing would hide a mistyped name.
        const queue = binaryParameter(context, 'queue');
        if (queue !== null && queueView(machine, queue).bytes === 0)
          notices.push(notFoundText('queue', queue, 'smalti queues'));
        const workers: PageSource['workers'] = async (queues) => {
          const found = await askForWorkers(
            service,
            queues.map(({ name }) => name),
          );
          if (found.unreported.length > 0)
            notices.push(
              `The workers on ${found.unreported.join(', ')} are not counted: a node that is unreachable does not report them.`,
            );
          return found;
        };
        const page = await read(context, { machine, time, leadMs: machine.leadMs, workers });
        context.header('cache-control', 'no-store');
        return context.json({ node, time, notices, ...page });
      }),
    );
  };

  list('/queues', [], (context, from) => queuePage(from, binaryParameter(context, 'after')));
  list('/queues/attention', [], (context, from) => problemQueuePage(from, binaryParameter(context, 'after')));
  list('/jobs', ['queue', 'state', 'id', 'limit'], (context, from) => {
    const name = parseName(context, 'queue');
    const [id] = parseJobIds(context, 1) ?? [];
    if (id !== undefined) return singleJobPage(from, name, id);
    const [state, after] = [
      parseState(context, JOB_STATES) ?? 'waiting',
      binaryParameter(context, 'after') ?? '',
    ];
    return jobPage(from, name, state, after, parseLimit(context, 'jobs'));
  });
  list('/batches', ['batch', 'run', 'limit'], (context, from) => {
    const name = binaryParameter(context, 'batch');
    if (name !== null) return singleBatchPage(from, { name, run: parseBatchRun(context, 'run') ?? 0 });
    return batchPage(from, parseBatchRun(context, 'after'), parseLimit(context, 'batches'));
  });
  list('/schedules', ['schedule'], (context, from) =>
    schedulePage(from, binaryParameter(context, 'after'), binaryParameter(context, 'schedule')),
  );
  list('/stored-schedules', ['queue', 'schedule', 'limit'], (context, from) =>
    storedSchedulePage(from, parseName(context, 'queue'), {
      after: binaryParameter(context, 'after'),
      count: parseLimit(context, 'schedules'),
      only: binaryParameter(context, 'schedule'),
    }),
  );
  list('/locks', [], (context, from) => lockPage(from, binaryParameter(context, 'after')));
  return app;
}

function parseBatchRun(context: Context<HttpEnv>, name: string): number | null {
  const text = context.req.query(name);
  return text === undefined ? null : wholeNumber(name, text, Number.MAX_SAFE_INTEGER, 'the run of a batch');
}
