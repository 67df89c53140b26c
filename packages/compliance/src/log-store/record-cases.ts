import { type LogStore, type NodeRecord, SmaltiError, toHex } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { ComplianceError, check, same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, hardState } from './entries.ts';
import type { Change } from './model.ts';

/**
 * Cases for the node record. The record is optional, so these cases are skipped for a store that has no node
 * record.
 */
export const recordCases: readonly LogStoreCase[] = [
  {
    id: 'record',
    title: 'keeps the latest record, of any length, beside its logs',
    async run(fixture) {
      const { store, log } = await fixture.openLog();
      if (store.record === undefined) skip('the store has no node record');
      same(requireRecord(store).bytes.length, 0, 'the length of the record of a new store');
      for (const length of [3, 40_000, 0, 700]) {
        const bytes = patternBytes(length, length);
        const write: Change = { kind: 'write', write: { hardState: hardState(length + 1) } };
        await Promise.all([
          fixture.call((done) => requireRecord(store).replace(bytes, done)),
          fixture.apply(log, write),
        ]);
        expectOneOf(store, [bytes]);
      }
      await fixture.close(store);
      if (fixture.canReopen) expectOneOf(await fixture.open(), [patternBytes(700, 700)]);
    },
  },
  {
    id: 'record-crash',
    title:
      'has the old or the new record after a crash at any point, and the new one once its write completed',
    requires: ['crash'],
    seeded: true,
    async run(fixture, seed) {
      const random = new SimRandom(`record ${seed}`);
      let kept = new Uint8Array(0);
      for (let round = 1; round <= 6; round++) {
        const store = await fixture.open();
        if (store.record === undefined) skip('the store has no node record');
        const next = patternBytes(random.below(3000), round);
        let completed = false;
        requireRecord(store).replace(next, (error) => {
          completed = error === null;
        });
        await fixture.harness.pass(random.below(14));
        await fixture.harness.crash(seed * 100 + round);
        const again = await fixture.open();
        expectOneOf(again, completed ? [next] : [kept, next]);
        kept = requireRecord(again).bytes.slice();
        await fixture.close(again);
      }
    },
  },
  {
    id: 'record-full',
    title: 'keeps the old record when there is no space for a new one, and keeps working',
    requires: ['full'],
    async run(fixture) {
      const { store, log } = await fixture.openLog();
      if (store.record === undefined) skip('the store has no node record');
      const [old, large] = [patternBytes(500, 1), patternBytes(2_000_000, 2)];
      await fixture.call((done) => requireRecord(store).replace(old, done));
      await fixture.harness.fill();
      const code = await fixture
        .call((done) => requireRecord(store).replace(large, done))
        .then(
          () => null,
          (error: unknown) => (error instanceof SmaltiError ? error.code : String(error)),
        );
      check(
        code === null || code === 'STORAGE_FULL',
        `a record that does not fit should fail with STORAGE_FULL, not ${code}`,
      );
      expectOneOf(store, [code === null ? large : old]);
      await fixture.harness.free();
      await fixture.call((done) => requireRecord(store).replace(patternBytes(600, 3), done));
      expectOneOf(store, [patternBytes(600, 3)]);
      await fixture.apply(log, { kind: 'write', write: { entries: commands(1, 2, 1) } });
    },
  },
];

function requireRecord(store: LogStore): NodeRecord {
  if (store.record === undefined) throw new ComplianceError('the store has no record');
  return store.record;
}

function patternBytes(length: number, salt: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(length).map((_, i) => (i * 7 + salt * 13) & 0xff);
}

function expectOneOf(store: LogStore, expected: readonly Uint8Array[]): void {
  const shown = describeBytes(requireRecord(store).bytes);
  const names = expected.map(describeBytes);
  check(names.includes(shown), `the record should be ${names.join(' or ')}, but is ${shown}`);
}

function describeBytes(bytes: Uint8Array): string {
  return `${bytes.length} bytes that end with ${toHex(bytes.slice(-8)) || 'nothing'}`;
}
