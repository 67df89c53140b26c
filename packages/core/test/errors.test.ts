import { expect, it, vi } from 'vitest';
import { DamagedChunk } from '../src/building-blocks/checkpoint/index.ts';
import { DecodeError, DiskError, PluginMismatch, RejectCommand, SmaltiError } from '../src/index.ts';

const KINDS = { SmaltiError, RejectCommand, PluginMismatch, DecodeError, DiskError };

it('instanceof recognizes errors from another copy of the package, and only as their own class', async () => {
  vi.resetModules();
  const other = await import('../src/index.ts');
  expect(other.SmaltiError).not.toBe(SmaltiError);
  const kindsOf = (value: unknown) =>
    Object.entries(KINDS).flatMap(([name, kind]) => (value instanceof kind ? [name] : []));
  expect(kindsOf(new other.SmaltiError('OFFLINE', 'nobody'))).toEqual(['SmaltiError']);
  expect(kindsOf(new other.RejectCommand('NO'))).toEqual(['RejectCommand']);
  const mismatch = new other.PluginMismatch('PLUGIN_MISMATCH', 'another');
  expect(kindsOf(mismatch)).toEqual(['SmaltiError', 'PluginMismatch']);
  expect(kindsOf(new other.DecodeError('short', 1))).toEqual(['DecodeError']);
  expect(kindsOf(new other.DiskError('io', 'a', 'broken'))).toEqual(['DiskError']);
  for (const value of [null, undefined, 'NO', {}, new Error('NO')]) expect(kindsOf(value)).toEqual([]);
});

it('subclasses get the ordinary instanceof check', () => {
  class Own extends RejectCommand {}
  expect(new Own('NO')).toBeInstanceOf(RejectCommand);
  expect(new Own('NO')).toBeInstanceOf(Own);
  expect(new RejectCommand('NO')).not.toBeInstanceOf(Own);
});

it('instanceof recognizes a DamagedChunk from a copy of core 0.1.7, whose brand is DamagedPart', () => {
  const released = { [Symbol.for('@smalti/DamagedPart')]: true };
  expect(released).toBeInstanceOf(DamagedChunk);
});

it('keeps the start and the end of a message that quotes a huge name, but all of a rejection', () => {
  const name = 'n'.repeat(1_000_000);
  const { message } = new SmaltiError('REJECTED', `map ${name}: too long`, {
    cause: new RejectCommand('ERR'),
  });
  expect(message).toMatch(/^map n{396} \[… omitted …\] n{390}: too long$/);
  expect(new SmaltiError('REJECTED', name, { cause: new RejectCommand('own', name) }).message).toBe(name);
});
