/**
 * A right that a ticket can grant on a name. `read` and `write` apply to keys, `lock` to locks, `put` and
 * `work` to job queues. `inspect` applies to the counters of a job queue, and is included in both `put` and
 * `work`. `limit` applies to rate limiters, and `batch` to batches of jobs.
 */
export type Right = 'read' | 'write' | 'lock' | 'put' | 'work' | 'inspect' | 'limit' | 'batch';

/**
 * The names that an operation uses, each with the right that it needs. `all` stands for an operation that can
 * use any key.
 */
export type Touches = readonly (readonly [right: Right, name: string])[] | 'all';

/**
 * The touches of an operation that uses only the names in its fields `key`, `keys`, `name` and `to`. A client
 * finds those names without the operation's row. The property `ownNames` exists only as a type, by which the
 * compiler recognises such a row.
 */
export type OwnNames = Exclude<Touches, 'all'> & { readonly ownNames?: true };

interface Keyed {
  readonly key: string;
}

interface ManyKeyed {
  readonly keys: readonly string[];
}

/** Returns a list that pairs `right` with each of the names. */
export function withRight(right: Right, names: readonly string[]): Exclude<Touches, 'all'> {
  return names.map((name) => [right, name]);
}

/*
 * Most operations use one of these functions as their `touches`. `write` includes `read`, because writes
 * return data.
 */

export const readsKey = ({ key }: Keyed): OwnNames => [['read', key]];
export const writesKey = ({ key }: Keyed): OwnNames => [['write', key]];
export const readsKeys = ({ keys }: ManyKeyed): OwnNames => withRight('read', keys);
export const writesKeys = ({ keys }: ManyKeyed): OwnNames => withRight('write', keys);
export const touchesAll = (): Touches => 'all';

/** The operation moves data from `key` to `to`. */
export const movesKey = ({ key, to }: Keyed & { readonly to: string }): OwnNames =>
  withRight('write', [key, to]);

/** The operation stores at `to` what it reads from `key` or `keys`. */
export function storesAt(operation: (Keyed | ManyKeyed) & { readonly to: string }): OwnNames {
  return [
    ['write', operation.to],
    ...withRight('read', 'keys' in operation ? operation.keys : [operation.key]),
  ];
}

/** The operation needs `right` on the lock or queue in its field `name`. */
export function declareRight(right: Right): (operation: { readonly name: string }) => OwnNames {
  return ({ name }) => [[right, name]];
}
