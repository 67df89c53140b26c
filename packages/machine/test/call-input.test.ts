import { givenInputOf, type InputCheck, inputCheckOf } from '@smalti/core-internal';
import { expect, it } from 'vitest';
import { defineMachine, inputCodec } from '../src/index.ts';

const REFUSED = { issues: [{ message: 'refused' }] };
const SCHEMAS = {
  none: undefined,
  positive: (value: number) => (value > 0 ? { value } : REFUSED),
  small: (value: number) => (value < 100 ? { value } : REFUSED),
  cents: (value: number) => ({ value: value * 100 }),
  mills: (value: number) => ({ value: value * 1_000 }),
  parsed: (value: unknown) => (typeof value === 'string' ? { value: Number(value) } : REFUSED),
  mutating: (value: number[]) => ({ value: Object.assign(value, [value.length, ...value]) }),
  buffer: (value: unknown[]) => (Buffer.isBuffer(value[0]) ? { value } : REFUSED),
  hex: (value: Buffer) => ({ value: value.toString('hex') }),
  listed: (value: Set<number>) => ({ value: [...value] }),
  unencodable: () => ({ value: new Set() }),
  throwing: () => JSON.parse('{'),
  async: async (value: unknown) => ({ value }),
  verbose: () => ({
    issues: Array(50).fill({ message: 'x'.repeat(999), path: [{ key: 0 }], root: globalThis }),
  }),
};
type Schema = keyof typeof SCHEMAS;

function machineWith(name: Schema) {
  const validate = SCHEMAS[name];
  const run = (_: unknown, input: unknown) => input;
  const declared = { run, schema: validate && { '~standard': { version: 1, validate } } } as {
    run: typeof run;
  };
  return defineMachine({ name: 'input', state: {}, commands: { call: declared } });
}

const checkOf = (node: Schema) => inputCheckOf(machineWith(node).codecs.commands) as InputCheck;

/** Returns the input of the handler, or why the node cannot check the call. */
function received(client: Schema, node: Schema, input: unknown, isReleased = false): unknown {
  const call = { ...machineWith(client).command('call', input) };
  const verdict = checkOf(node)(call, isReleased ? null : (givenInputOf(call) ?? null));
  if ('input' in verdict) return inputCodec.decode(verdict.input);
  return verdict.rejection === null ? 'unchecked: changed' : 'unchecked: rejected';
}

it.each<[Schema, Schema, unknown, unknown]>([
  ['cents', 'cents', 5, 500],
  ['none', 'cents', 5, 500],
  ['positive', 'cents', 5, 500],
  ['cents', 'none', 5, 500],
  ['cents', 'positive', 5, 500],
  ['cents', 'mills', 5, 5_000],
  ['parsed', 'parsed', '7', 7],
  ['mutating', 'mutating', [9], [1, 9]],
  ['buffer', 'buffer', [Buffer.of(1)], [Uint8Array.of(1)]],
  ['hex', 'hex', Buffer.of(255), 'ff'],
  ['listed', 'listed', new Set([1]), [1]],
])('with the schema %s in the client and %s in the node, %o becomes %o', (client, node, input, expected) => {
  expect(received(client, node, input)).toEqual(expected);
});

it.each<[Schema, Schema, unknown, string]>([
  ['none', 'positive', -5, 'BAD_OPTION'],
  ['cents', 'positive', -5, 'BAD_OPTION'],
  ['cents', 'small', 5, 'BAD_OPTION'],
  ['none', 'parsed', 7, 'BAD_OPTION'],
  ['buffer', 'parsed', [Buffer.of(1)], 'BAD_OPTION'],
  ['none', 'throwing', 1, 'BAD_OPTION'],
  ['none', 'async', 1, 'BAD_OPTION'],
  ['none', 'unencodable', 1, 'ENCODING'],
])('with the schema %s in the client and %s in the node, %o fails with %s', (client, node, input, code) => {
  expect(() => received(client, node, input)).toThrow(
    expect.objectContaining({ code, outcome: 'not-applied' }),
  );
});

it.each<[Schema, unknown, unknown]>([
  ['positive', 5, 5],
  ['cents', 5, 'unchecked: changed'],
  ['parsed', '7', 'unchecked: rejected'],
])('a released client with the schema %s sends %o, which is %o', (schema, input, expected) => {
  expect(received(schema, schema, input, true)).toEqual(expected);
});

it('a node refuses an original input that it cannot decode', () => {
  const call = machineWith('none').command('call', 1);
  expect(() => checkOf('positive')(call, Uint8Array.of(99))).toThrow(
    expect.objectContaining({ code: 'ENCODING' }),
  );
});

it('a node reports 8 KiB of issues, as short and plain data', () => {
  const issues = Array(25).fill({ message: 'x'.repeat(300), path: [0] });
  expect(() => received('none', 'verbose', 1)).toThrow(expect.objectContaining({ details: { issues } }));
});
