import { expect, it } from 'vitest';
import { NO_INPUT } from '../src/formats/service-codecs.ts';
import { defineService, mapOf } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

const service = defineService({
  name: 'example.com/admin',
  state: { notes: mapOf<string>() },
  commands: {
    fill: {
      internal: true,
      run({ notes }) {
        for (const key of ['', 'a', 'a\0', 'ü', 'üb', '\ud800'])
          notes.set(key, key === 'ü' ? 'x'.repeat(2 ** 20) : '');
      },
    },
  },
  actions: { mail() {} },
});

it('an operator calls internal commands, and pages through a map that the code no longer declares', () => {
  const writer = new ServiceReplica(service, { maxCommandBytes: 2 ** 21 });
  writer.round(writer.hooks.adminCall('command', 'fill', NO_INPUT));
  const reader = new ServiceReplica(
    defineService({ name: 'example.com/admin', state: { empty: mapOf() }, commands: {} }),
  );
  reader.page(writer.machine);
  expect(reader.hooks.describe().maps).toEqual([
    { name: 'empty', keys: 0 },
    { name: 'notes', keys: 6 },
  ]);
  const page = (options: object) => {
    const { rows, hasMore } = reader.hooks.rows('notes', { limit: 2, ...options });
    return [...rows.map(([key]) => key), hasMore];
  };
  expect(page({})).toEqual(['', 'a', true]);
  expect(page({ prefix: 'a', after: 'a' })).toEqual(['a\0', false]);
  expect(page({ prefix: 'ü', after: '' })).toEqual(['ü', true]);
  expect(page({ after: 'ü' })).toEqual(['üb', '\ud800', false]);
});

it.each([
  ['command', '@control'],
  ['query', '@list'],
  ['command', 'mail'],
] as const)('an operator cannot call the %s %s', (kind, name) => {
  expect(() => new ServiceReplica(service).hooks.adminCall(kind, name, NO_INPUT)).toThrow(
    expect.objectContaining({ code: 'DENIED' }),
  );
});
