import {
  type SelectedTasks,
  type ServiceHooks,
  serviceOf,
  type TaskFilter,
  type TaskGroup,
} from '@smalti/core-internal';
import { decodeText, encodeText } from '@smalti/machine/internal';
import { type NodeService, percentEncoded } from '@smalti/node/internal';
import type { Context } from 'hono';
import { awaitGroup, handleOf } from './group-handles.ts';
import { HttpError } from './http-error.ts';
import { parseState } from './job-parameters.ts';
import { binaryParameter, invalidParameter, parseTimeout } from './parameters.ts';
import type { HttpEnv } from './raw-path.ts';

/** @throws HttpError 404 unless the node runs a service. */
export function requireService({ machine }: NodeService): ServiceHooks {
  const hooks = serviceOf(machine);
  if (hooks !== undefined) return hooks;
  const text = `this route needs a service from defineService, but this node runs the state machine ${machine.descriptor.name}`;
  throw new HttpError(404, 'NOT_FOUND', text, 'not-applied', null, 'no-service');
}

export function openTasks(
  context: Context<HttpEnv>,
  service: NodeService,
): ReturnType<ServiceHooks['scheduled']> {
  return requireService(service).scheduled(taskGroup(context, service));
}

export function selectTasks(
  context: Context<HttpEnv>,
  service: NodeService,
  filter: TaskFilter,
): SelectedTasks {
  return requireService(service).selectTasks(taskGroup(context, service), filter);
}

function taskGroup(context: Context<HttpEnv>, service: NodeService): TaskGroup {
  const options = { timeoutMs: parseTimeout(context) };
  const handle = async () => handleOf(context, await awaitGroup(service));
  return {
    execute: async (command) => (await handle()).execute(command, options),
    query: async (query, consistency) => (await handle()).query(query, consistency, options),
  };
}

export const TASK_FILTER_PARAMETERS = ['name', 'state', 'prefix'] as const;

export function parseTaskFilter(context: Context<HttpEnv>): TaskFilter {
  return {
    name: parseTextKey(context, 'name'),
    state: parseState(context, ['pending', 'failed'] as const) ?? undefined,
    prefix: parseTextKey(context, 'prefix'),
  };
}

/** Percent-encodes the key of a task or a row, which may have lone surrogates. */
export function encodeTextKey(key: string): string {
  return percentEncoded(encodeText(key));
}

export function parseTextKey(context: Context<HttpEnv>, parameter: string): string | undefined {
  const bytes = binaryParameter(context, parameter);
  if (bytes === null) return undefined;
  try {
    return decodeText(bytes);
  } catch {
    throw invalidParameter(parameter, percentEncoded(bytes), 'percent-encoded UTF-8');
  }
}
