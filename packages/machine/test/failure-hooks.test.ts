import { describe, expect, it } from 'vitest';
import { defineService, type InputSchema, type TaskFailure } from '../src/index.ts';
import { encodeTaskCall } from '../src/tasks/task-calls.ts';
import type { TaskRef } from '../src/tasks/tasks.ts';
import { ServiceReplica } from './service-replica.ts';

const STRICT: InputSchema<Partial<TaskFailure>> = {
  '~standard': {
    version: 1,
    validate: (value) =>
      Object.keys(value as object).join() === 'key,id,input,error'
        ? { value: value as TaskFailure }
        : { issues: [{ message: 'unknown key' }] },
  },
};

/** Has a task `charge` that has failed for good. Its hook is pending. */
function failCharge({ isUnrecoverable = false, hasPlainKey = false }) {
  const received: Partial<TaskFailure>[] = [];
  const service = defineService({
    name: 'example.com/shop',
    state: {},
    commands: {
      plan: (_, task: [key: string, name: string, input?: unknown], { schedule }) =>
        schedule(task[0], 0, task[1], task[2]),
      abandon: { internal: true, schema: STRICT, run: (_, failure) => void received.push(failure) },
    },
    actions: { charge: { onFailure: 'abandon', run: async () => {} } },
  });
  const replica = new ServiceReplica(service, { maxCommandBytes: 1e5 });
  const find = (name: string) =>
    (replica.ask(encodeTaskCall('@list', {})).settle()[0] as (TaskRef & { input: unknown })[]).find(
      (task) => task.name === name,
    ) as TaskRef & { input: unknown };
  const ref = (name: string): TaskRef => {
    const { key, id, attempts } = find(name);
    return { key, id, name, attempts };
  };
  replica.round(service.command('plan', ['order', 'charge']));
  replica.round(encodeTaskCall('@done', ref('charge'), { reason: 'x', message: 'x' }, null, isUnrecoverable));
  if (hasPlainKey) {
    const { key, input } = find('abandon');
    replica.round(encodeTaskCall('@control', { key: '', id: '' }, 'cancel', key));
    replica.round(service.command('plan', ['@failure/2.7', 'abandon', input]));
  }
  return { replica, received, ref, service };
}

describe.each([
  ['a key with its kind', false],
  ['the plain key of release 0.9.0', true],
])('a hook with %s', (_, hasPlainKey) => {
  it.each([true, false])('receives isUnrecoverable: %s, despite a strict schema', (isUnrecoverable) => {
    const { replica, received, ref } = failCharge({ isUnrecoverable, hasPlainKey });
    expect(replica.round(encodeTaskCall('@fire', ref('abandon')))).toEqual([true]);
    expect(received).toEqual([{ key: 'order', id: '1.0.7', error: 'x', isUnrecoverable }]);
  });

  it('keeps the retry of its task from starting, but no other task', () => {
    const { replica, ref, service } = failCharge({ hasPlainKey });
    const claim = () => replica.round(encodeTaskCall('@claim', ref('charge'), 1_000));
    replica.time += 1;
    replica.round(encodeTaskCall('@retry', 'order'));
    expect(claim()).toEqual([false]);
    replica.round(service.command('plan', ['another order', 'charge']));
    expect(claim()).toEqual([true]);
    replica.round(
      encodeTaskCall('@done', ref('charge'), null, null),
      encodeTaskCall('@fire', ref('abandon')),
    );
    replica.time += 1_000;
    expect(claim()).toEqual([true]);
  });
});

it('the key of a hook keeps its stored form', () => {
  const keys = [false, true].map((isUnrecoverable) => failCharge({ isUnrecoverable }).ref('abandon').key);
  expect(keys).toEqual(['@failure/of/1.0.7/2.7', '@failure/unrecoverable/2.7']);
});
