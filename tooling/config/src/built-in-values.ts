// This file provides an instance of every built-in class of the running Node.js, for the tests of codecs.

type Class = new (...given: unknown[]) => object;

const WASM_HEADER = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);

/** The arguments that give an instance some content, or that its constructor needs. */
const ARGUMENTS: Readonly<Record<string, readonly unknown[]>> = {
  AggregateError: [[new Error('inner')], 'outer'],
  Array: [1, 2],
  ArrayBuffer: [2],
  Boolean: [true],
  CustomEvent: ['click', { detail: 1 }],
  DataView: [new ArrayBuffer(2)],
  Date: [1_001],
  Event: ['click'],
  File: [['text'], 'a.txt'],
  Headers: [{ a: 'b' }],
  'Intl.Locale': ['de'],
  Map: [[['a', 1]]],
  Number: [3],
  Promise: [() => {}],
  RegExp: ['a', 'g'],
  Request: ['http://127.0.0.1/'],
  Set: [['a']],
  SharedArrayBuffer: [2],
  String: ['text'],
  SuppressedError: [new Error('later'), new Error('earlier'), 'both'],
  'Temporal.Duration': [0, 0, 0, 1],
  'Temporal.Instant': [1n],
  'Temporal.PlainDate': [2027, 1, 2],
  'Temporal.PlainDateTime': [2027, 1, 2],
  'Temporal.PlainMonthDay': [1, 2],
  'Temporal.PlainYearMonth': [2027, 1],
  'Temporal.ZonedDateTime': [1n, 'UTC'],
  URL: ['http://127.0.0.1/'],
  URLSearchParams: ['a=1'],
  WeakRef: [globalThis],
  'WebAssembly.Memory': [{ initial: 0 }],
  'WebAssembly.Module': [WASM_HEADER],
};

/** The values that no constructor of a global name makes. */
const OTHERS: Readonly<Record<string, object>> = {
  AbortSignal: AbortSignal.abort(),
  BigInt: Object(1n),
  Buffer: Buffer.of(1, 2),
  Generator: (function* () {})(),
  'Array Iterator': [1].values(),
  PerformanceMark: new PerformanceMark('start'),
  Symbol: Object(Symbol.iterator),
};

/** Their constructors would open a port, or compile code. */
const NEVER_CONSTRUCTED = new Set(['BroadcastChannel', 'Function', 'MessageChannel', 'WebSocket']);

/**
 * Returns the name and an instance of each class that is a global, or a member of a namespace such as
 * `Temporal`. A class that cannot be constructed is represented by an object with its prototype.
 */
export function builtInValues(): [name: string, value: object][] {
  const values = classesIn(globalThis, '').flatMap(([name, type]): [string, object][] =>
    name in OTHERS ? [] : [[name, instanceOf(name, type)]],
  );
  return [...values, ...Object.entries(OTHERS)];
}

function classesIn(namespace: object, prefix: string): [string, Class][] {
  return Object.getOwnPropertyNames(namespace)
    .filter((name) => /^[A-Z]/.test(name))
    .flatMap((name): [string, Class][] => {
      const member: unknown = Reflect.get(namespace, name);
      if (typeof member === 'function') return member.prototype ? [[prefix + name, member as Class]] : [];
      return prefix === '' && typeof member === 'object' && member !== null
        ? classesIn(member, `${name}.`)
        : [];
    });
}

function instanceOf(name: string, type: Class): object {
  if (name in ARGUMENTS) return new type(...(ARGUMENTS[name] as unknown[]));
  if ('BYTES_PER_ELEMENT' in type) return new type(2);
  if (NEVER_CONSTRUCTED.has(name)) return Object.create(type.prototype);
  try {
    return name.endsWith('Error') ? new type('a message') : new type();
  } catch {
    return Object.create(type.prototype);
  }
}
