import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import { needsVersion } from '../../src/machine/requirements.ts';
import type { ScheduleView } from '../../src/wire.ts';
import { VERSION_5_ITEMS } from './calendar.sample.ts';

const OFFSET_MS = 7_200_000;
/** The calendar time of every entry. */
const NOW = 1_800_000_000_000;
const CONTEXT = { time: NOW + OFFSET_MS, version: 5 };

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));

function corrected(): KvMachine {
  const machine = new KvMachine();
  machine.setCalendarLead(OFFSET_MS, CONTEXT);
  machine.tick(CONTEXT);
  return machine;
}

const SET = { op: 'set', key: 'k', value: 'v', when: 'always', expiry: 'never', get: false } as const;

describe('the calendar offset', () => {
  it('is part of a snapshot, and survives the removal of all keys', () => {
    const machine = corrected();
    machine.apply({ op: 'flushall' }, CONTEXT);
    expect(machine.fork().calendarLead(5)).toBe(OFFSET_MS);
  });

  it('does not exist before machine version 5', () => {
    const machine = new KvMachine();
    machine.setCalendarLead(OFFSET_MS, { ...CONTEXT, version: 4 });
    expect([machine.calendarLead(4), machine.calendarLead(5), machine.memory]).toEqual([null, 0, 0]);
  });

  it.each([
    { op: 'expireat', key: 'k', when: 'always', at: NOW + 500 },
    { op: 'setat', key: 'k', value: 'v', when: 'always', at: NOW + 500, get: 'no' },
    { op: 'getex', key: 'k', expiry: 'keep', at: NOW + 500 },
  ] as const)('converts the date of $op once, when it is written', (step) => {
    const machine = corrected();
    machine.apply({ op: 'transaction', conditions: [], steps: [SET, step] }, CONTEXT);
    machine.setCalendarLead(0, CONTEXT);
    expect(machine.query({ op: 'expiry', key: 'k' })).toMatchObject({ at: CONTEXT.time + 500 });
  });

  it('does not overflow the latest date', () => {
    const [machine, at] = [corrected(), 2n ** 63n - 1n];
    machine.apply(SET, CONTEXT);
    machine.apply({ op: 'expireat', key: 'k', when: 'always', at }, CONTEXT);
    expect(machine.query({ op: 'expiry', key: 'k' })).toMatchObject({ at });
  });
});

describe('the operations of a schedule', () => {
  const name = 'schedule:a';
  const declaration = { name, spec: 's', since: null, skipAfterMs: 10, next: [NOW + 1, 0] } as const;
  const DECLARE = { op: 'calendardeclare', ...declaration, leadMs: OFFSET_MS, replaces: null } as const;
  const firing = { name, revision: CONTEXT.time * 1_000, at: NOW + 1, next: [NOW + 2, 0] } as const;
  const FIRE = { op: 'calendarfire', ...firing, leadMs: OFFSET_MS, missed: null, overlap: 'queue' } as const;

  function recordAfter(machine: KvMachine, command: KvCommand, context = CONTEXT): ScheduleView['record'] {
    const result = machine.apply(command, context);
    return (JSON.parse(result.kind === 'value' ? `${result.value}` : '') as ScheduleView).record;
  }

  it.each([
    [
      DECLARE,
      'e70a7363686564756c653a61017300010a000000000000000101505c18a3010000000000000000000000dd6d000000000000',
    ],
    [
      FIRE,
      'e80a7363686564756c653a6100c8bfd51865060001505c18a30100000102505c18a3010000000000000000000000dd6d00000000000000',
    ],
  ])('keep their encoding: $op', (command, hex) => {
    expect(toHex(kvCommands.encode(command))).toBe(hex);
    expect(kvCommands.decode(fromHex(hex))).toEqual(command);
    expect(needsVersion(command)).toBe(5);
  });

  it('lead to the same checkpoint items, with the calendar offset and a skipped occurrence', () => {
    const machine = corrected();
    machine.apply(DECLARE, CONTEXT);
    machine.apply(FIRE, { ...CONTEXT, time: CONTEXT.time + 1 });
    machine.apply({ ...FIRE, at: NOW + 2, next: [NOW + 200, 0] }, { ...CONTEXT, time: CONTEXT.time + 100 });
    const snapshot = machine.createSnapshot();
    const items = snapshot.items(0, snapshot.length);
    expect(items.map(({ key, value }) => [toHex(key), toHex(value)])).toEqual(VERSION_5_ITEMS);
  });

  it('continue from a checkpoint of version 5', () => {
    const machine = new KvMachine();
    const snapshot = machine.emptySnapshot(5);
    snapshot.append(VERSION_5_ITEMS.map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })));
    machine.installSnapshot(snapshot);
    expect(machine.calendarLead(5)).toBe(OFFSET_MS);
    const fire = { ...FIRE, at: NOW + 200, next: [NOW + 900, 0] } as const;
    expect(recordAfter(machine, fire, { ...CONTEXT, time: CONTEXT.time + 300 })).toMatchObject({
      last: NOW + 200,
      lastRun: NOW + 1,
      leadMs: OFFSET_MS,
    });
  });

  it('accept an occurrence only when the calendar has reached it, and only by the current calendar offset', () => {
    const machine = corrected();
    const later = { ...CONTEXT, time: CONTEXT.time + 1 };
    expect(recordAfter(machine, { ...DECLARE, leadMs: OFFSET_MS + 1 })).toBeNull();
    expect(recordAfter(machine, DECLARE)).toMatchObject({ next: [NOW + 1, 0], leadMs: OFFSET_MS });
    expect(recordAfter(machine, FIRE)?.last).toBeNull();
    expect(recordAfter(machine, { ...FIRE, leadMs: 0 }, later)?.last).toBeNull();
    expect(recordAfter(machine, FIRE, later)?.last).toBe(NOW + 1);
  });

  it('refuse to start at an occurrence that has run, after a small correction', () => {
    const machine = corrected();
    const later = { ...CONTEXT, time: CONTEXT.time + 1 };
    machine.apply(DECLARE, CONTEXT);
    machine.apply(FIRE, later);
    machine.setCalendarLead(OFFSET_MS + 5_000, later);
    expect(recordAfter(machine, { ...DECLARE, leadMs: OFFSET_MS + 5_000 }, later)?.next).toEqual([
      NOW + 2,
      0,
    ]);
  });

  it('store only the fields of release 0.3.0 at machine version 4', () => {
    const machine = new KvMachine();
    machine.apply({ op: 'declare', ...declaration }, { time: NOW, version: 4 } as typeof CONTEXT);
    const fire = { op: 'fire', ...firing, revision: NOW * 1_000 } as const;
    expect(JSON.stringify(recordAfter(machine, fire, { time: NOW + 99, version: 4 }))).toBe(
      '{"revision":1800000000000000,"spec":"s","skipAfterMs":10,"next":[1800000000002,0],"last":1800000000001}',
    );
  });
});
