import type { TicketGrants } from '@smalti/core';
import { isOptionsObject } from '@smalti/core-internal';

/**
 * Every grant is one row. The validation of tickets and the flags of `smalti ticket` are derived from the
 * rows.
 */
export const GRANTS = {
  read: { kind: 'patterns', help: 'read and watch these collections' },
  write: { kind: 'patterns', help: 'read and change these collections' },
  lock: { kind: 'patterns', help: 'use these locks and elections' },
  put: { kind: 'patterns', help: 'add jobs to these queues' },
  work: { kind: 'patterns', help: 'take and finish the jobs of these queues' },
  batch: { kind: 'patterns', help: 'add to, wait for, read and cancel these batches of jobs' },
  limit: { kind: 'patterns', help: 'use and reset these rate limiters' },
  join: { kind: 'patterns', help: 'join the group under these node ids' },
  query: { kind: 'patterns', help: 'send these queries to a service or a defined machine' },
  command: { kind: 'patterns', help: 'send these commands to a service or a defined machine' },
  queries: { kind: 'switch', help: 'send queries to a custom machine' },
  commands: { kind: 'switch', help: 'send commands to a custom machine' },
  all: { kind: 'switch', help: 'make any call, including scripts and operations that name no key' },
} as const satisfies Record<keyof TicketGrants, { kind: 'patterns' | 'switch'; help: string }>;

/** The grants that list patterns. */
export type PatternGrant = {
  [Name in keyof typeof GRANTS]: (typeof GRANTS)[Name]['kind'] extends 'patterns' ? Name : never;
}[keyof typeof GRANTS];

/** Maps each grant for all calls of a custom machine to the grant that lists such calls by name. */
export const NAMED_GRANTS = { commands: 'command', queries: 'query' } as const;

/**
 * Validates the grants of a ticket.
 *
 * @param unknown what to do with unknown grants. A node ignores them, because a newer release may have issued
 * them.
 * @throws RangeError that states the violated rule.
 */
export function checkGrants(value: unknown, unknown: 'ignore' | 'refuse'): TicketGrants {
  if (!isOptionsObject(value)) throw new RangeError("must be an object, such as { read: ['prices'] }");
  for (const [name, given] of Object.entries(value)) {
    if (!Object.hasOwn(GRANTS, name)) {
      if (unknown === 'ignore') continue;
      throw new RangeError(`must be among ${Object.keys(GRANTS).join(', ')}, but include ${name}`);
    }
    if (given === undefined) continue;
    if (GRANTS[name as keyof TicketGrants].kind === 'switch') {
      if (typeof given === 'boolean') continue;
      const hint =
        name === 'commands' || name === 'queries' ? `, or list names under ${NAMED_GRANTS[name]}` : '';
      throw new RangeError(`must set ${name} to true or false${hint}`);
    }
    if (!Array.isArray(given) || !given.every(isPattern)) {
      throw new RangeError(`must set ${name} to a list of names, with * only at the end of a name`);
    }
  }
  return value;
}

/** Stands for several names in {@link IssuedGrants}. */
export interface NamePrefix {
  /** The grant covers every name that starts with this text. End it with a separator, such as `:`. */
  readonly prefix: string;
}

/**
 * The grants that `issueTicket` takes. Each list holds whole names, and prefixes in the form
 * `{ prefix: 'cart:ada:' }`. Neither may contain `*`, so that a name which comes from a user stays one name.
 */
export type IssuedGrants = {
  readonly [Name in keyof TicketGrants]: TicketGrants[Name] extends boolean | undefined
    ? TicketGrants[Name]
    : readonly (string | NamePrefix)[];
};

/**
 * Converts {@link IssuedGrants} to the grants in a ticket, where a prefix ends with `*`.
 * @throws RangeError that states the violated rule.
 */
export function encodeGrants(value: unknown): TicketGrants {
  if (!isOptionsObject(value)) return checkGrants(value, 'refuse');
  const grants = Object.entries(value).map(([name, given]) => {
    if (GRANTS[name as keyof TicketGrants]?.kind !== 'patterns' || given === undefined) return [name, given];
    if (!Array.isArray(given)) throw notNamesAndPrefixes(name);
    return [name, Array.from(given, (entry) => toPattern(name, entry))];
  });
  return checkGrants(Object.fromEntries(grants), 'refuse');
}

function toPattern(grant: string, entry: unknown): string {
  const isPrefix = isOptionsObject(entry) && Object.keys(entry).join() === 'prefix';
  const text: unknown = isPrefix ? Reflect.get(entry, 'prefix') : entry;
  if (typeof text !== 'string') throw notNamesAndPrefixes(grant);
  const shown = JSON.stringify(text.slice(0, 200));
  if (text.includes('*'))
    throw new RangeError(
      `must not have * in a name, but ${grant} has ${shown}: write a prefix as { prefix: 'cart:' }, and refuse or encode a * that comes from a user`,
    );
  // UTF-8 replaces a lone surrogate, so the grant would match another name.
  if (/\p{Surrogate}/u.test(text))
    throw new RangeError(
      `must not have a lone surrogate in a name, but ${grant} has ${shown}: use well-formed text`,
    );
  return isPrefix ? `${text}*` : text;
}

function notNamesAndPrefixes(grant: string): RangeError {
  return new RangeError(
    `must set ${grant} to a list of names and prefixes, such as ['prices', { prefix: 'cart:' }]`,
  );
}

function isPattern(pattern: unknown): boolean {
  return typeof pattern === 'string' && !pattern.slice(0, -1).includes('*');
}

/** Matches names in their stored form, which is UTF-8 with one character for each byte. */
export class NameMatcher {
  readonly #exactNames = new Set<string>();
  readonly #prefixes: string[] = [];

  constructor(patterns: readonly string[]) {
    for (const pattern of patterns) {
      const stored = Buffer.from(pattern).toString('latin1');
      if (stored.endsWith('*')) this.#prefixes.push(stored.slice(0, -1));
      else this.#exactNames.add(stored);
    }
  }

  match(name: string): boolean {
    return this.#exactNames.has(name) || this.#prefixes.some((prefix) => name.startsWith(prefix));
  }
}
