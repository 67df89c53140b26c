/** Methods of collections that write: within a transaction they are done together, at its end. */
const WRITES = [
  'add',
  'clear',
  'delete',
  'deleteRange',
  'expire',
  'extend',
  'increment',
  'insert',
  'pop',
  'popFront',
  'popMax',
  'popMin',
  'push',
  'pushFront',
  'put',
  'putAll',
  'remove',
  'set',
  'swap',
  'truncate',
  'updatePriority',
  'updateValue',
] as const;

type Write = (typeof WRITES)[number];

/** Those that wait, or are transactions themselves. */
const UNFIT = ['compareExchange', 'dead', 'take', 'update', 'wait', 'watch', 'work'] as const;

type Unfit = (typeof UNFIT)[number];

/**
 * A collection within a transaction. What reads is as it is elsewhere. What writes gives nothing back: it is done at the end, and what it
 * would tell is known to whoever has read before.
 */
export type InTransaction<C> = {
  readonly [Name in Exclude<keyof C, Unfit>]: Name extends Write
    ? C[Name] extends (...given: infer Given) => unknown
      ? (...given: Given) => void
      : never
    : C[Name];
};

const writes: ReadonlySet<PropertyKey> = new Set(WRITES);
const unfit: ReadonlySet<PropertyKey> = new Set(UNFIT);

export function isWrite(name: PropertyKey): boolean {
  return writes.has(name);
}

export function isUnfit(name: PropertyKey): boolean {
  return unfit.has(name);
}
