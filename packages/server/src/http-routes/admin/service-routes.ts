import { SmaltiError } from '@smalti/core';
import { type ServiceHooks, toShortCursor } from '@smalti/core-internal';
import { encodeText, fromTagged, toTagged } from '@smalti/machine/internal';
import { type NodeService, percentEncoded, toIndexReport } from '@smalti/node/internal';
import type { RowListing, ServiceOutline } from '@smalti/node/internal/view';
import type { Context } from 'hono';
import { describeCaller } from '../../http-requests/admin-token.ts';
import { awaitGroup, handleOf, setPositionHeaders } from '../../http-requests/group-handles.ts';
import { badRequest, HttpError, toHttpError } from '../../http-requests/http-error.ts';
import { parseLimit, parseTimeout } from '../../http-requests/parameters.ts';
import type { HttpEnv } from '../../http-requests/raw-path.ts';
import { readBody } from '../../http-requests/read-body.ts';
import {
  CALL_PARTS,
  parseInput,
  READ_BARRIER,
  runCall,
  withReason,
} from '../../http-requests/service-calls.ts';
import { encodeTextKey, parseTextKey, requireService } from '../../http-requests/service-requests.ts';
import type { AdminRoute } from './admin-route.ts';

/**
 * The admin routes that read the rows of a service and call its handlers. Reads of rows are linearizable.
 * Each call that reaches the service gets an entry in the audit log, which never holds the call's input.
 * Values that JSON lacks, such as dates and bigints, travel as tagged objects, as in a dump.
 */
export const SERVICE_ROUTES: readonly AdminRoute[] = [
  {
    method: 'GET',
    path: '/admin/service',
    answer:
      'The `maps` of a service with their `name` and number of `keys`, the names of its `commands` and `queries`, and its [`indexes`](status.md#indexes).',
    async handle(context, service) {
      const hooks = requireService(service);
      await passReadBarrier(context, service);
      const indexes = hooks.stats().indexes.map((index) => toIndexReport(index, true));
      return context.json({ ...hooks.describe(), indexes } satisfies ServiceOutline);
    },
  },
  {
    method: 'GET',
    path: '/admin/rows',
    parameters: ['map', 'prefix', 'after', 'limit'],
    answer:
      'A [page of the rows](#rows-and-calls-for-operators) of `?map=NAME` whose keys start with `&prefix=TEXT`, up to `&limit=N` (default 20, at most 100).',
    handle: sendRows,
  },
  callRoute(
    'command',
    'commands',
    'Runs [any declared command](#rows-and-calls-for-operators), also an internal one.',
  ),
  callRoute('query', 'queries', 'Runs any declared query.'),
];

async function sendRows(context: Context<HttpEnv>, service: NodeService): Promise<Response> {
  const hooks = requireService(service);
  const [map, prefix = '', after] = ['map', 'prefix', 'after'].map((name) => parseTextKey(context, name));
  if (map === undefined) throw badRequest('the parameter map is missing: add ?map=NAME');
  const limit = parseLimit(context, 'rows');
  await passReadBarrier(context, service);
  requireMap(hooks, map);
  const { rows, hasMore } = hooks.rows(map, { prefix, limit, after });
  const [last] = rows.at(-1) ?? [];
  const next = hasMore && last !== undefined ? percentEncoded(toShortCursor(encodeText(last))) : null;
  return sendRowListing(context, service, rows, next);
}

/** @throws HttpError 404 unless the service declares or stores the map. */
export function requireMap(hooks: ServiceHooks, map: string): void {
  const maps = hooks.describe().maps.map(({ name }) => name);
  if (!maps.includes(map)) {
    const text = `map ${JSON.stringify(map.slice(0, 100))} not found: the service has ${maps.join(', ') || 'no maps'}`;
    throw new HttpError(404, 'NOT_FOUND', text, 'none', null, 'no-map');
  }
}

export function sendRowListing(
  context: Context<HttpEnv>,
  service: NodeService,
  page: readonly (readonly [key: string, value: unknown])[],
  next: string | null,
): Response {
  const rows = page.map(([key, value]) => ({
    key,
    encodedKey: encodeTextKey(key),
    value: toTagged(value),
  }));
  const time = service.group?.time ?? Date.now();
  return context.json({ node: service.node.id, time, notices: [], next, rows } satisfies RowListing);
}

/** Waits until a read of the local state is linearizable. */
export async function passReadBarrier(context: Context<HttpEnv>, service: NodeService): Promise<void> {
  const options = { timeoutMs: parseTimeout(context), signal: context.req.raw.signal };
  await handleOf(context, await awaitGroup(service)).query(READ_BARRIER, 'strong', options);
}

function callRoute(kind: 'command' | 'query', plural: 'commands' | 'queries', answer: string): AdminRoute {
  return {
    method: 'POST',
    path: `/admin/${plural}/{name}`,
    ...CALL_PARTS[kind],
    answer,
    async handle(context, service, { maxBodyBytes }) {
      const hooks = requireService(service);
      const name = context.req.param('name') ?? '';
      const options = { timeoutMs: parseTimeout(context) };
      // The address is gone once the caller has disconnected.
      const by = describeCaller(context);
      // The service cannot describe itself before it has joined its group.
      await awaitGroup(service);
      // Only a declared name is audited. With misplaced quotes in `smalti command`, the name holds the input.
      const isDeclared = hooks.describe()[plural].includes(name);
      const order = {
        order: 'calls',
        detail: `${kind} ${isDeclared ? name : '(undeclared)'}`,
        by,
      } as const;
      const input = parseInput(await readBody(context, maxBodyBytes), fromTagged);
      let outcome = 'done';
      try {
        const call = hooks.adminCall(kind, name, input);
        const { result, at } = await runCall(service, kind, { context, hooks, call, options });
        setPositionHeaders(context, at);
        return context.json({ result: toTagged(result), index: at.index });
      } catch (error) {
        // The message and the reason are not recorded, because they can quote the input.
        const failure = toHttpError(error);
        outcome = failure.outcome === 'unknown' ? `${failure.code} (it may have been applied)` : failure.code;
        throw error instanceof SmaltiError ? withReason(error) : error;
      } finally {
        service.recordOrder({ ...order, outcome });
      }
    },
  };
}
