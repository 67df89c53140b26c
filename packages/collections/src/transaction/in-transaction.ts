/** The methods that remove an item and return it. */
const REMOVAL_METHODS = ['pop', 'popFront', 'popMax', 'popMin', 'remove'] as const;

/** The methods that write. A transaction applies them together at its end. */
const WRITE_METHODS = [
  ...REMOVAL_METHODS,
  'add',
  'cancel',
  'clear',
  'delete',
  'deleteRange',
  'expire',
  'extend',
  'increment',
  'insert',
  'push',
  'pushFront',
  'put',
  'putAll',
  'retry',
  'set',
  'swap',
  'truncate',
  'updatePriority',
  'updateValue',
] as const;

type Write = (typeof WRITE_METHODS)[number];

/**
 * The methods and properties that cannot be used in a transaction, because they wait, are transactions
 * themselves, or concern a queue as a whole.
 */
const UNSUPPORTED_MEMBERS = [
  'compareExchange',
  'configure',
  'dead',
  'destroy',
  'drain',
  'events',
  'list',
  'mirror',
  'pause',
  'result',
  'resume',
  'schedules',
  'stats',
  'status',
  'take',
  'update',
  'wait',
  'watch',
  'work',
] as const;

type Unfit = (typeof UNSUPPORTED_MEMBERS)[number];

/**
 * A collection within a transaction. Reads work as usual. Writes return nothing, because they are applied at
 * the end of the transaction.
 */
export type InTransaction<C> = {
  readonly [Name in Exclude<keyof C, Unfit>]: Name extends Write
    ? C[Name] extends (...given: infer Given) => unknown
      ? (...given: Given) => void
      : never
    : C[Name];
};

const writeMethods: ReadonlySet<PropertyKey> = new Set(WRITE_METHODS);
const removalMethods: ReadonlySet<PropertyKey> = new Set(REMOVAL_METHODS);
const unsupportedMembers: ReadonlySet<PropertyKey> = new Set(UNSUPPORTED_MEMBERS);

export function isWrite(name: PropertyKey): boolean {
  return writeMethods.has(name);
}

export function isRemoval(name: PropertyKey): boolean {
  return removalMethods.has(name);
}

export function isUnsupported(name: PropertyKey): boolean {
  return unsupportedMembers.has(name);
}
