import { toHex } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { describe, expect, it } from 'vitest';
import { CallFlag, encodeCall, withSortedInput } from '../src/formats/raw-call.ts';
import { defineMachine, defineService, inputCodec, mapOf, valueCodec } from '../src/index.ts';
import { encodeTaskCall } from '../src/tasks/task-calls.ts';
import { orderedInputCodec } from '../src/values/value-codec.ts';
import { ServiceReplica } from './service-replica.ts';

const VALUE = { z: 1, a: [{ y: 2, b: 3 }] };
const OWN = JSON.stringify(VALUE);
const SORTED = '{"a":[{"b":3,"y":2}],"z":1}';

const service = defineService({
  name: 'test/order',
  state: { rows: mapOf<object>() },
  commands: {
    show: (_, input: object) => JSON.stringify(input),
    store({ rows }) {
      rows.set('k', VALUE);
      return VALUE;
    },
    plan: (_state, _input: undefined, { schedule }) => schedule('task', 0, 'send', VALUE),
    report: { internal: true, run() {} },
  },
  queries: { row: ({ rows }) => rows.get('k'), wrap: (_, input: object) => ({ z: 0, input }) },
  actions: { send: { onFailure: 'report', run: async () => {} } },
  repeat: { show: { schedule: '@every 1h', input: VALUE } },
});

const toJson = (values: unknown[]): string[] => values.map((each) => JSON.stringify(each));

describe.each([
  ['before the activation', 0, SORTED],
  ['after the activation', NEWEST_ACTIVATION, OWN],
])('a service %s', (_, activation, expected) => {
  const start = () => Object.assign(new ServiceReplica(service, { maxCommandBytes: 1e5 }), { activation });
  const tasksOf = (replica: ServiceReplica) =>
    replica.ask(encodeTaskCall('@list', {})).settle()[0] as {
      key: string;
      id: string;
      name: string;
      attempts: number;
      input: unknown;
    }[];

  it(`gives a command's handler ${expected}`, () => {
    expect(start().round(service.command('show', VALUE))).toEqual([expected]);
  });

  it(`stores and returns ${expected}`, () => {
    const replica = start();
    expect(toJson(replica.round(service.command('store', undefined)))).toEqual([expected]);
    expect(toJson(replica.ask(service.query('row', undefined)).settle())).toEqual([expected]);
  });

  it(`stores ${expected} as the input of a task, of its failure hook and of a repetition`, () => {
    const replica = start();
    replica.round(service.command('plan', undefined), encodeTaskCall('@plan', 'show'));
    const { key, id, name, attempts } =
      tasksOf(replica).find((each) => each.key === 'task') ?? expect.unreachable();
    replica.round(encodeTaskCall('@done', { key, id, name, attempts }, { reason: 'a', message: 'a' }, null));
    const [hook, repetition, task] = tasksOf(replica).map(({ input }) => input);
    expect(toJson([Reflect.get(hook as object, 'input'), repetition, task])).toEqual([
      expected,
      expected,
      expected,
    ]);
    expect(Object.keys(hook as object)[0]).toBe(activation === 0 ? 'error' : 'key');
  });

  it('keeps the order in a query, which is never stored', () => {
    expect(toJson(start().ask(service.query('wrap', VALUE)).settle())).toEqual([`{"z":0,"input":${OWN}}`]);
  });
});

it('logs unsorted keys as in the sample, which every later release must read', () => {
  const sample =
    '0000020573746f726500140d02017a040101610c010d020179040201620403000106726f7773006b140d02017a040101610c010d020179040201620403';
  const [writer, reader] = [new ServiceReplica(service), new ServiceReplica(service)];
  writer.round(service.command('show', {}), service.command('store', undefined));
  expect(toHex(writer.log[1] as Uint8Array)).toBe(sample);
  expect(toJson(reader.apply([Uint8Array.fromHex(sample)]))).toEqual([OWN]);
  expect(toJson(reader.ask(service.query('row', undefined)).settle())).toEqual([OWN]);
});

describe('a service before logWritesSince', () => {
  const declaration = {
    name: 'test/order',
    state: {},
    commands: { rank: () => ({ z: 1, 10: 2, 9: 3, a: 4 }), fail: () => new Map() },
  };
  const machine = defineMachine(declaration);
  const replica = new ServiceReplica(defineService({ ...declaration, version: 2, logWritesSince: 2 }));

  it('gives client sessions the bytes that defineMachine gives them', () => {
    const [result] = replica.round(machine.command('rank', undefined));
    expect(replica.machine.results.encode(result)).toEqual(valueCodec.encode(declaration.commands.rank()));
  });

  it('does not stop at a result that cannot be encoded', () => {
    expect(replica.round(machine.command('fail', undefined))).toEqual([new Map()]);
  });
});

it('sorts the input of an encoded call, and keeps its header', () => {
  const encode = (input: Uint8Array) =>
    encodeCall({ name: 'é'.repeat(100), input }, CallFlag.resent, 'ada', 300);
  expect(withSortedInput(encode(orderedInputCodec.encode(VALUE)))).toEqual(encode(inputCodec.encode(VALUE)));
});
