import { SmaltiError } from '@smalti/core';
import { fromTagged, parseExactJson } from '@smalti/machine/internal';
import { type NodeService, printableKey } from '@smalti/node/internal';
import type { Context } from 'hono';
import { awaitGroup, handleOf } from '../../http-requests/group-handles.ts';
import { badRequest, HttpError } from '../../http-requests/http-error.ts';
import { parseFlag, parseLimit, parseTimeout } from '../../http-requests/parameters.ts';
import type { HttpEnv } from '../../http-requests/raw-path.ts';
import { withReason } from '../../http-requests/service-calls.ts';
import { parseTextKey, requireService } from '../../http-requests/service-requests.ts';
import type { AdminRoute } from './admin-route.ts';
import { runAudited } from './job-routes.ts';
import { passReadBarrier, requireMap, sendRowListing } from './service-routes.ts';
import { throwRefusal } from './task-routes.ts';

/** The admin routes for the indexes of a service. */
export const INDEX_ROUTES: readonly AdminRoute[] = [
  {
    method: 'GET',
    path: '/admin/indexes/rows',
    parameters: ['map', 'index', 'where', 'reverse', 'after', 'limit'],
    answer:
      'A [page of the rows](#rows-and-calls-for-operators) of `?map=NAME` in the order of `&index=INDEX`, which is a name or the fields joined by commas. `&where=JSON` gives values for the first fields, and `&reverse=true` reverses the order.',
    handle: sendIndexRows,
  },
  {
    method: 'POST',
    path: '/admin/indexes/drop',
    parameters: ['map', 'index', 'unique'],
    answer:
      "Drops the index `&index=INDEX` of `?map=NAME`, or with `&unique=true` only its uniqueness. Responds with 409 if the leader's code declares it.",
    handle: dropIndex,
  },
];

async function sendIndexRows(context: Context<HttpEnv>, service: NodeService): Promise<Response> {
  const hooks = requireService(service);
  const page = {
    ...parseIndex(context),
    values: parseValues(context),
    reverse: parseFlag(context, 'reverse'),
    after: parseTextKey(context, 'after'),
    limit: parseLimit(context, 'rows'),
  };
  await passReadBarrier(context, service);
  requireMap(hooks, page.map);
  try {
    const { rows, next } = hooks.indexRows(page);
    return sendRowListing(context, service, rows, next);
  } catch (error) {
    throw error instanceof SmaltiError ? withReason(error) : error;
  }
}

function dropIndex(context: Context<HttpEnv>, service: NodeService): Promise<Response> {
  const hooks = requireService(service);
  const { map, index } = parseIndex(context);
  const isUniqueOnly = parseFlag(context, 'unique');
  const options = { timeoutMs: parseTimeout(context) };
  const subject = printableKey(`${isUniqueOnly ? 'uniqueness of ' : ''}index ${index} of map ${map}`);
  return runAudited(context, service, {
    order: 'calls',
    detail: () => `drop ${subject}`,
    async run() {
      await passReadBarrier(context, service);
      const ofMap = hooks.stats().indexes.filter((each) => each.map === map);
      // Only an undeclared index can be dropped, so its field wins over an equal name.
      const found =
        ofMap.find(({ fields }) => fields.join() === index) ??
        ofMap.find(({ names }) => names.includes(index));
      const handle = handleOf(context, await awaitGroup(service));
      const group = { execute: (command: unknown) => handle.execute(command, options) };
      // A service that logs no writes yet has no catalog, and cannot log the call.
      if (
        found !== undefined &&
        hooks.logsWrites &&
        (await hooks.dropIndex(group, { map, fields: found.fields, isUniqueOnly }).catch(throwRefusal))
      )
        return { changed: 1, done: true };
      const stored = ofMap.filter(
        ({ state, isUnique }) => state !== 'pending' && (isUnique || !isUniqueOnly),
      );
      const choice = stored.map(({ fields }) => printableKey(fields.join())).join('; ');
      const kind = isUniqueOnly ? 'unique indexes' : 'indexes';
      const text = `${subject} not found: ${choice === '' ? `the map has no ${kind}` : `its ${kind} have the fields ${choice}`}`;
      throw new HttpError(404, 'NOT_FOUND', text, 'not-applied', null, 'no-index');
    },
  });
}

function parseIndex(context: Context<HttpEnv>): { map: string; index: string } {
  const [map, index] = [parseTextKey(context, 'map'), parseTextKey(context, 'index')];
  if (map !== undefined && index !== undefined) return { map, index };
  throw badRequest('the parameter map or index is missing: add ?map=NAME&index=INDEX');
}

/** No index selects by an array, so an array lists the values, and anything else is the first value. */
function parseValues(context: Context<HttpEnv>): readonly unknown[] {
  const text = parseTextKey(context, 'where');
  if (text === undefined) return [];
  try {
    const values = fromTagged(parseExactJson(text));
    return Array.isArray(values) ? values : [values];
  } catch (error) {
    throw badRequest(
      `invalid where (${(error as Error).message}): give JSON with strings in double quotes, such as ["todo", 3]`,
    );
  }
}
