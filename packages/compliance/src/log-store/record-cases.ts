import { type LogStore, type NodeRecord, SmaltiError, toHex } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { ComplianceError, check, same } from '../suite/expect.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, hardState } from './entries.ts';
import type { Change } from './model.ts';

/** Cases for the node record. The record is optional, so these cases also pass for a store that has no node record. */
export const recordCases: readonly LogStoreCase[] = [
  {
    id: 'record',
    title: 'keeps the latest record, of any length, beside its logs',
    async run(bench) {
      const { store, log } = await bench.openLog();
      if (store.record === undefined) return;
      same(recordOf(store).bytes.length, 0, 'the length of the record of a new store');
      for (const length of [3, 40_000, 0, 700]) {
        const bytes = patternBytes(length, length);
        const write: Change = { kind: 'write', write: { hardState: hardState(length + 1) } };
        await Promise.all([
          bench.call((done) => recordOf(store).replace(bytes, done)),
          bench.make(log, write),
        ]);
        expectOneOf(store, [bytes]);
      }
      await bench.close(store);
      if (bench.reopens) expectOneOf(await bench.open(), [patternBytes(700, 700)]);
    },
  },
  {
    id: 'record-crash',
    title:
      'has the old or the new record after a crash at any point, and the new one once its write completed',
    requires: ['crash'],
    seeded: true,
    async run(bench, seed) {
      const random = new SimRandom(`record ${seed}`);
      let kept = new Uint8Array(0);
      for (let round = 1; round <= 6; round++) {
        const store = await bench.open();
        if (store.record === undefined) return;
        const next = patternBytes(random.below(3000), round);
        let completed = false;
        recordOf(store).replace(next, (error) => {
          completed = error === null;
        });
        await bench.harness.pass(random.below(14));
        await bench.harness.crash(seed * 100 + round);
        const again = await bench.open();
        expectOneOf(again, completed ? [next] : [kept, next]);
        kept = recordOf(again).bytes.slice();
        await bench.close(again);
      }
    },
  },
  {
    id: 'record-full',
    title: 'keeps the old record when there is no space for a new one, and keeps working',
    requires: ['full'],
    async run(bench) {
      const { store, log } = await bench.openLog();
      if (store.record === undefined) return;
      const [old, large] = [patternBytes(500, 1), patternBytes(2_000_000, 2)];
      await bench.call((done) => recordOf(store).replace(old, done));
      await bench.harness.fill();
      const code = await bench
        .call((done) => recordOf(store).replace(large, done))
        .then(
          () => null,
          (error: unknown) => (error instanceof SmaltiError ? error.code : String(error)),
        );
      check(
        code === null || code === 'STORAGE_FULL',
        `a record that does not fit should fail with STORAGE_FULL, not ${code}`,
      );
      expectOneOf(store, [code === null ? large : old]);
      await bench.harness.free();
      await bench.call((done) => recordOf(store).replace(patternBytes(600, 3), done));
      expectOneOf(store, [patternBytes(600, 3)]);
      await bench.make(log, { kind: 'write', write: { entries: commands(1, 2, 1) } });
    },
  },
];

function recordOf(store: LogStore): NodeRecord {
  if (store.record === undefined) throw new ComplianceError('the store has no record');
  return store.record;
}

function patternBytes(length: number, salt: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(length).map((_, i) => (i * 7 + salt * 13) & 0xff);
}

function expectOneOf(store: LogStore, expected: readonly Uint8Array[]): void {
  const shown = nameOf(recordOf(store).bytes);
  const names = expected.map(nameOf);
  check(names.includes(shown), `the record should be ${names.join(' or ')}, but is ${shown}`);
}

function nameOf(bytes: Uint8Array): string {
  return `${bytes.length} bytes that end with ${toHex(bytes.slice(-8)) || 'nothing'}`;
}
