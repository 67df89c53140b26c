import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands, kvQueries } from '../../../src/machine/codecs.ts';

const expire: KvCommand = { op: 'hexpirefields', key: 'h', when: 'gt', from: 'at', time: 256, fields: ['f'] };
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');

it('the expiry operations of machine version 6 keep their bytes', () => {
  expect(hex(kvCommands.encode(expire))).toBe('7a01680301010001000000000000010166');
  expect(hex(kvQueries.encode({ op: 'hexpiry', key: 'h', fields: ['f'] }))).toBe('210168010166');
  expect(hex(kvCommands.encode({ op: 'expirenew', key: 'l', size: 2, at: 256 }))).toBe(
    '7b0200010000000000006c',
  );
});

it.each([
  [5, 'error', 0],
  [6, 'values', 1],
])(
  'under version %i, a script gets a result of kind %s for one of them, and logs %i steps',
  (version, kind, steps) => {
    const log: never[] = [];
    const script = { op: 'eval' } as KvCommand;
    const pending = new KvMachine().applyWithScripts(script, { time: 0, version }).next();
    const [, target] = pending.done ? [] : pending.value;
    expect([target?.run(expire, log).kind, log.length]).toEqual([kind, steps]);
  },
);
