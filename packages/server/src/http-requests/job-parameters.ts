import { parseJobId } from '@smalti/keyspace/internal/wire';
import { checks, percentEncoded, storedText } from '@smalti/node/internal';
import type { Context } from 'hono';
import { badRequest } from './http-error.ts';
import { binaryParameter } from './parameters.ts';
import type { HttpEnv } from './raw-path.ts';

const MAX_JOB_IDS = 100;

/**
 * Returns the name of a queue or a schedule. It is a query parameter, because browsers resolve `..` in a
 * path.
 */
export function parseName(context: Context<HttpEnv>, parameter: 'queue' | 'schedule'): string {
  const name = binaryParameter(context, parameter);
  if (name === null) throw badRequest(`the parameter ${parameter} is missing: add ?${parameter}=NAME`);
  return name;
}

/**
 * Describes a name that does not exist.
 * @param command lists the names.
 */
export function notFoundText(kind: 'queue' | 'schedule', name: string, command: string): string {
  const text = storedText(name.slice(0, 100));
  const shown = /[\p{C}\uFFFD]/u.test(text) ? percentEncoded(name.slice(0, 100)) : text;
  const hint = name.includes('+') ? '. In a URL, write a space as %20, because + is not decoded' : '';
  return `${kind} ${shown} not found: ${command} lists the names${hint}`;
}

/** Returns the stored form of the comma-separated job ids in `id`; null if the parameter is absent. */
export function parseJobIds(context: Context<HttpEnv>, max = MAX_JOB_IDS): string[] | null {
  const given = context.req.query('id')?.split(',');
  if (given === undefined) return null;
  if (given.length > max) throw badRequest(`id lists ${given.length} jobs, but the limit is ${max}`);
  return given.map(toStoredId);
}

/** Returns the stored form of the job id in `before`. */
export function parseBefore(context: Context<HttpEnv>): string {
  const given = context.req.query('before');
  if (given === undefined)
    throw badRequest('the parameter before is missing: add &before=ID with the nextId of a listing of /jobs');
  return toStoredId(given);
}

function toStoredId(shown: string): string {
  const id = parseJobId(shown);
  if (id !== null) return id;
  throw badRequest(
    `invalid job id ${JSON.stringify(shown.slice(0, 40))}: expected one such as 1798140000000000-0`,
  );
}

/** Returns the length of a timed pause, in milliseconds. */
export function parsePauseMs(context: Context<HttpEnv>): number {
  const given = context.req.query('for');
  if (given === undefined) throw badRequest('the parameter for is missing: add a duration, such as &for=15m');
  try {
    return checks.pauseDuration(given.trim());
  } catch (error) {
    throw badRequest(`the pause ${JSON.stringify(given.slice(0, 40))} ${(error as Error).message}`);
  }
}

/** Returns the parameter `state`; null if it is absent. */
export function parseState<State extends string>(
  context: Context<HttpEnv>,
  states: readonly State[],
): State | null {
  const given = context.req.query('state');
  if (given === undefined) return null;
  const state = states.find((each) => each === given);
  if (state !== undefined) return state;
  throw badRequest(`state=${JSON.stringify(given.slice(0, 40))}: must be one of ${states.join(', ')}`);
}
