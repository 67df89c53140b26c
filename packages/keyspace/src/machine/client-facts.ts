import type { ClientFacts } from '../operation/operation.ts';
import type { JobTerms } from '../types/jobs/job-options.ts';
import type { OperationRow } from './operations.ts';
import type { KvCommand, KvQuery, KvStep } from './types.ts';

/*
 * A client runs in browsers, and must not load the operation table. This file therefore repeats the few facts
 * of the rows that a client needs. Its types are derived from the rows, so a fact that is missing here, or
 * differs, is a compile error.
 */

type FactsOf<Row extends OperationRow> = NonNullable<Row['client']>;

type DeclaredFacts = {
  readonly [Row in OperationRow as [FactsOf<Row>] extends [never] ? never : Row['op']]: FactsOf<Row>;
};

const FACTS: DeclaredFacts = {
  acquire: { renews: { when: 'held' } },
  settle: { renews: { how: 'keep' } },
  get: { mirror: 'string' },
  shas: { mirror: 'set' },
  lrange: { mirror: 'list' },
  hget: { mirror: 'hash', hashFields: 'fields' },
  hset: { hashFields: 'items' },
  hdel: { hashFields: 'fields' },
  hexpire: { hashFields: 'field' },
  hexpirefields: { hashFields: 'fields' },
  hexpiry: { hashFields: 'fields' },
  hincrby: { hashFields: 'field' },
  hincrbyfloat: { hashFields: 'field' },
  limit: { hashFields: 'key' },
  limitstate: { hashFields: 'key' },
};

/** The name of a row's operation if the row has a field with names, but may use other names too. */
type IfUsesOtherNames<Row extends OperationRow> = [keyof Row['fields'] & ('key' | 'keys' | 'name')] extends [
  never,
]
  ? never
  : 'ownNames' extends keyof ReturnType<Row['touches']>
    ? never
    : Row['op'];

const USES_OTHER_NAMES: { readonly [Row in OperationRow as IfUsesOtherNames<Row>]: true } = {
  sort: true,
  sortstore: true,
  move: true,
  copyto: true,
  eval: true,
  putlinked: true,
  putstrict: true,
};

type MirroredOp = {
  [Op in keyof DeclaredFacts]: 'mirror' extends keyof DeclaredFacts[Op] ? Op : never;
}[keyof DeclaredFacts];

/** A query that a client can answer from a mirror. */
export type MirroredQuery = Extract<KvQuery, { readonly op: MirroredOp }>;

function factsOf({ op }: { readonly op: string }): ClientFacts {
  return (FACTS as Partial<Record<string, ClientFacts>>)[op] ?? {};
}

/** Returns the type of the key whose mirror can answer the query; undefined if no mirror can. */
export function mirrorTypeOf(query: KvQuery): ClientFacts['mirror'] {
  return factsOf(query).mirror;
}

/** Returns true if the command only renews a lease. */
export function isRenewal(command: KvCommand): boolean {
  const { renews } = factsOf(command);
  return (
    renews !== undefined &&
    Object.entries(renews).every(([field, value]) => Reflect.get(command, field) === value)
  );
}

/** Returns the worker's options if the command leases jobs, and otherwise undefined. */
export function takeTermsOf(command: KvCommand): JobTerms | undefined {
  if (command.op === 'takejobs') return command.terms;
  return command.op === 'finishjobs' ? command.next?.[0] : undefined;
}

/** Returns false if the command cannot change the result of the query. */
export function overlaps(query: KvQuery, command: KvCommand | KvStep): boolean {
  if (command.op === 'transaction') return command.steps.some((step) => overlaps(query, step));
  return (
    namesOverlap(namesOf(query), namesOf(command)) && namesOverlap(hashFieldsOf(query), hashFieldsOf(command))
  );
}

/** Null stands for all names. */
type Names = readonly unknown[] | null;

function namesOverlap(first: Names, second: Names): boolean {
  if (first === null || second === null) return (first ?? second)?.length !== 0;
  return first.some((name) => second.includes(name));
}

function namesOf(operation: KvQuery | KvStep): Names {
  const { key, keys, name, to } = operation as { key?: string; keys?: string[]; name?: string; to?: unknown };
  // Beside a `name`, the fields `key` and `keys` are not keys of the database.
  const names = name !== undefined ? [name] : key !== undefined ? [key] : (keys ?? null);
  if (names === null || operation.op in USES_OTHER_NAMES) return null;
  return typeof to === 'string' ? [...names, to] : names;
}

function hashFieldsOf(operation: KvQuery | KvStep): Names {
  const { hashFields } = factsOf(operation);
  if (hashFields === undefined) return null;
  const value: unknown = Reflect.get(operation, hashFields);
  return Array.isArray(value) ? value.map((each) => (Array.isArray(each) ? each[0] : each)) : [value];
}
