import { noopMachine, type SnapshotStore } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { describe, expect, it } from 'vitest';
import { checkCheckpointPlugins, resolveCheckpointOptions } from '../../src/api/checkpoint-options.ts';

const descriptor = { name: 'a store', version: '1', contract: 'snapshot-store', contractVersion: 1 };
const store = { descriptor } as unknown as SnapshotStore;
const LOG = { durable: false };

describe('checkpoint options', () => {
  it('have defaults', () => {
    const { format, everyMs, abandonMs } = resolveCheckpointOptions({ store }, LOG);
    expect(format.targetBytes).toBe(2048);
    expect(everyMs).toBe(3_600_000);
    expect(abandonMs).toBe(600_000);
  });

  it.each([
    ['everyBytes', 4095],
    ['everyEntries', 0],
    ['everyMs', Number.NaN],
    ['keepBytes', -1],
    ['cutBytesPerSecond', 1000],
    ['abandonMs', 1.5],
  ])('refuse %s of %d, and name it', (option, value) => {
    expect(() => resolveCheckpointOptions({ store, [option]: value }, LOG)).toThrow(
      expect.objectContaining({ code: 'BAD_OPTION', message: expect.stringContaining(option) }),
    );
  });

  it('reject an invalid format', () => {
    const format = { version: 1, minBytes: 1, targetBytes: 2, maxBytes: 3 };
    expect(() => resolveCheckpointOptions({ store, format }, LOG)).toThrow(
      expect.objectContaining({ code: 'BAD_OPTION' }),
    );
  });

  it('reject a machine without snapshots, and an invalid store', () => {
    const mismatch = expect.objectContaining({ code: 'PLUGIN_MISMATCH' });
    expect(() => checkCheckpointPlugins(noopMachine(), { store })).toThrow(mismatch);
    expect(() => checkCheckpointPlugins(noopMachine(), { store: {} as SnapshotStore })).toThrow(mismatch);
  });

  it.each([
    [true, true, 0, true],
    [true, false, 0, false],
    [true, false, 1, false],
    [true, undefined, 0, false],
    [true, undefined, 1, true],
    [false, false, 0, true],
    [false, undefined, 0, true],
  ])(
    'with a log of durable=%s and a store of durable=%s that starts with %d checkpoints, allow compaction: %s',
    (durable, declared, count, cuts) => {
      const manifests = () => Array.from({ length: count }) as never;
      const given = { ...store, manifests, ...(declared === undefined ? {} : { durable: declared }) };
      expect(resolveCheckpointOptions({ store: given }, { durable }).compactsLog).toBe(cuts);
    },
  );
});

it('the option format cannot set the frontier of a conversion', () => {
  const unconverted = { fromKey: '20', minBytes: 1024, targetBytes: 2048 };
  const format = { ...DEFAULT_CHECKPOINT_FORMAT, version: 2, unconverted };
  expect(() => resolveCheckpointOptions({ store, format }, LOG)).toThrow(
    'option checkpoints.format: only the group sets unconverted',
  );
});
