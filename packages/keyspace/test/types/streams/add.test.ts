import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { formatId, streamId } from '../../../src/types/streams/id.ts';
import type { StreamTrim } from '../../../src/types/streams/operations.ts';
import { StoredState } from '../../generated-sequences/stored-state.ts';

const TIME = 1_800_000_000_000;
const ADD = {
  op: 'xadd',
  key: 's',
  generate: 'auto',
  id: 0n,
  create: true,
  trim: null,
  fields: ['a', 'b'],
} as const;

function machineAfter(...commands: readonly KvCommand[]): KvMachine {
  const machine = new KvMachine();
  for (const command of commands) expect(machine.apply(command, { time: TIME }).kind).not.toBe('error');
  return machine;
}

it('an automatic ID is stored like the same explicit ID, also where numbers stop being exact', async () => {
  const number = fc
    .tuple(
      fc.constantFrom(3n, 2n ** 32n, BigInt(TIME), 2n ** 53n, 2n ** 62n),
      fc.bigInt({ min: -2n, max: 1n }),
    )
    .map(([base, offset]) => base + offset);
  await fc.assert(
    fc.property(
      number,
      fc.oneof(number, fc.constant(2n ** 64n - 1n)),
      number,
      (milliseconds, sequence, added) => {
        let last = streamId(milliseconds, sequence);
        const start: KvCommand[] = [
          { ...ADD, generate: 'no', id: 1n },
          { op: 'xsetid', key: 's', id: last, added, maxDeletedId: 7n },
        ];
        const [automatic, explicit] = [machineAfter(...start), machineAfter(...start)];
        for (const time of [TIME, TIME, TIME + 1]) {
          const first = streamId(BigInt(time), 0n);
          last = first > last ? first : last + 1n;
          expect(automatic.apply(ADD, { time })).toEqual({ kind: 'value', value: formatId(last) });
          explicit.apply({ ...ADD, generate: 'no', id: last }, { time });
        }
        expect(new StoredState(automatic).differences(new StoredState(explicit))).toEqual([]);
      },
    ),
    { numRuns: 300 },
  );
});

it('a trim by length removes whole units, or all entries', () => {
  for (let length = 1; length <= 7; length++) {
    const machine = machineAfter(...Array.from({ length }, () => ADD));
    for (let threshold = 0; threshold <= 8; threshold++) {
      for (const unit of [1, 2, 3, 9]) {
        const trim: StreamTrim = ['maxlen', BigInt(threshold), unit, 0];
        const excess = Math.max(0, length - threshold);
        expect(machine.fork().apply({ op: 'xtrim', key: 's', trim }, { time: TIME })).toEqual({
          kind: 'integer',
          value: threshold === 0 ? length : excess - (excess % unit),
        });
      }
    }
  }
});
