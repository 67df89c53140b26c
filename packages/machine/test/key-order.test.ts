import { toHex } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { defineMachine, defineService, mapOf, valueCodec } from '../src/index.ts';
import { encodeTaskCall } from '../src/tasks/task-calls.ts';
import { ServiceReplica } from './service-replica.ts';

const VALUE = { z: 1, a: [{ y: 2, b: 3 }] };
const OWN = JSON.stringify(VALUE);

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

describe('a service', () => {
  const start = () => new ServiceReplica(service, { maxCommandBytes: 1e5 });
  const tasksOf = (replica: ServiceReplica) =>
    replica.ask(encodeTaskCall('@list', {})).settle()[0] as {
      key: string;
      id: string;
      name: string;
      attempts: number;
      input: unknown;
    }[];

  it(`gives a command's handler ${OWN}`, () => {
    expect(start().round(service.command('show', VALUE))).toEqual([OWN]);
  });

  it(`stores and returns ${OWN}`, () => {
    const replica = start();
    expect(toJson(replica.round(service.command('store', undefined)))).toEqual([OWN]);
    expect(toJson(replica.ask(service.query('row', undefined)).settle())).toEqual([OWN]);
  });

  it(`stores ${OWN} as the input of a task, of its failure hook and of a repetition`, () => {
    const replica = start();
    replica.round(service.command('plan', undefined), encodeTaskCall('@plan', 'show'));
    const { key, id, name, attempts } =
      tasksOf(replica).find((each) => each.key === 'task') ?? expect.unreachable();
    replica.round(encodeTaskCall('@done', { key, id, name, attempts }, { reason: 'a', message: 'a' }, null));
    const [hook, repetition, task] = tasksOf(replica).map(({ input }) => input);
    expect(toJson([Reflect.get(hook as object, 'input'), repetition, task])).toEqual([OWN, OWN, OWN]);
    expect(Object.keys(hook as object)[0]).toBe('key');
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
