import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import { demandsOf } from '../../src/machine/demands.ts';
import { needsMemory } from '../../src/machine/requirements.ts';
import { NO_TERMS } from '../../src/types/jobs/job-options.ts';
import { decodeTakenJobs } from '../../src/types/jobs/job-record.ts';
import { NO_EXTRAS, type StoredSchedulePage } from '../../src/wire.ts';
import {
  PAUSE_COMMAND,
  PAUSED_RECORD,
  STORED_SCHEDULE_COMMANDS,
  STORED_SCHEDULE_ITEMS,
} from './schedules.sample.ts';

const NOW = 1_800_000_000_000;
const name = 'q';
const named = { name, id: 'a', revision: NOW * 1_000 };
const BATCH = { op: 'fireschedules', leadMs: 0, moves: [], firings: [], delays: [], bytes: 5 } as const;
const FIRING = {
  ...named,
  at: NOW,
  next: [NOW + 9, 0],
  missed: [NOW + 1, NOW + 2, 2],
  overlap: 'skip',
  random: 'rand',
} as const;
const setting = {
  spec: 's',
  skipAfterMs: 10,
  terms: { ...NO_TERMS, attempts: 2 },
  extras: NO_EXTRAS,
  payload: '1',
};
const COMMANDS: readonly KvCommand[] = [
  { op: 'setschedules', name, schedules: ['a', 'b', 'c'].map((id) => ({ id, ...setting })) },
  { op: 'deleteschedules', name, ids: ['c'] },
  {
    ...BATCH,
    moves: [{ ...named, next: [NOW, 0] }],
    delays: [{ name, id: 'b', revision: NOW * 1_000 + 1, ms: 7 }],
  },
  { ...BATCH, firings: [FIRING], bytes: 100 },
  { op: 'runschedule', name, id: 'a', random: 'rand' },
];

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));

describe('stored schedules', () => {
  it('keep the encoding of their commands, and of their checkpoint items', () => {
    const machine = new KvMachine();
    machine.setCalendarLead(1, { time: NOW, version: 5 });
    machine.apply({ ...BATCH, leadMs: 1 }, { time: NOW, version: 5 });
    machine.setCalendarLead(0, { time: NOW, version: 5 });
    for (const command of COMMANDS) machine.apply(command, { time: NOW, version: 5 });
    const snapshot = machine.createSnapshot();
    const items = snapshot.items(0, snapshot.length).map(({ key, value }) => [toHex(key), toHex(value)]);
    expect(COMMANDS.map((command) => toHex(kvCommands.encode(command)))).toEqual(STORED_SCHEDULE_COMMANDS);
    expect(items).toEqual(STORED_SCHEDULE_ITEMS);
  });

  it('ignore a firing that was planned before a change, even if the new schedule has the same occurrence', () => {
    const machine = new KvMachine();
    const apply = (command: KvCommand) => machine.apply(command, { time: NOW });
    for (const [changes, spec] of ['old', 'new'].entries()) {
      apply({ op: 'setschedules', name, schedules: [{ id: 'a', ...setting, spec }] });
      apply({ ...BATCH, moves: [{ ...named, revision: named.revision + changes, next: [NOW, 0] }] });
    }
    const fire = (revision: number) => apply({ ...BATCH, firings: [{ ...FIRING, revision }], bytes: 100 });
    expect(fire(named.revision)).toEqual({ kind: 'value', value: '[null]' });
    expect(fire(named.revision + 1)).toEqual({ kind: 'value', value: expect.stringMatching(/^\[\{/) });
  });

  it('ignore a firing whose template has outgrown the bytes that its batch reserves', () => {
    const machine = new KvMachine();
    const apply = (command: KvCommand) => machine.apply(command, { time: NOW });
    apply({ op: 'setschedules', name, schedules: [{ id: 'a', ...setting }] });
    apply({ ...BATCH, moves: [{ ...named, next: [NOW, 0] }] });
    apply({ op: 'setschedules', name, schedules: [{ id: 'a', ...setting, payload: 'x'.repeat(500) }] });
    const fire = (bytes: number) => apply({ ...BATCH, firings: [FIRING], bytes });
    expect(fire(100)).toEqual({ kind: 'value', value: '[null]' });
    expect(fire(600)).toEqual({ kind: 'value', value: expect.stringMatching(/^\[\{/) });
  });

  it('keep the encoding of a pause, which needs no free memory', () => {
    const machine = new KvMachine();
    const pause = { op: 'pauseschedule', name, id: 'a', paused: true } as const;
    const move = { ...named, revision: named.revision + 3, next: [NOW + 9, -1 - NOW] } as const;
    const set = { op: 'setschedules', name, schedules: [{ id: 'a', ...setting }] } as const;
    for (const command of [set, pause, { ...pause, paused: false }, pause, { ...BATCH, moves: [move] }])
      machine.apply(kvCommands.decode(kvCommands.encode(command)), { time: NOW });
    const snapshot = machine.createSnapshot();
    expect(snapshot.items(0, snapshot.length).map(({ value }) => Buffer.from(value).toString())).toContain(
      PAUSED_RECORD,
    );
    expect([toHex(kvCommands.encode(pause)), needsMemory(pause)]).toEqual([PAUSE_COMMAND, false]);
    expect(machine.fork().dueSchedules(NOW + 9, 5).due).toEqual([]);
  });

  it('continue from a checkpoint of version 5', () => {
    const machine = new KvMachine();
    const snapshot = machine.emptySnapshot(5);
    snapshot.append(
      STORED_SCHEDULE_ITEMS.map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })),
    );
    machine.installSnapshot(snapshot);
    expect(machine.dueSchedules(NOW + 9, 5).due.map(({ id }) => id)).toEqual(['b', 'a']);
    const context = { time: NOW + 9 };
    const [job] = decodeTakenJobs(
      machine.apply({ op: 'takejobs', name, terms: NO_TERMS, count: 5, suspect: false }, context),
    ).jobs;
    machine.apply({ op: 'finish', name, id: job?.id ?? '', token: job?.token ?? 0, result: '' }, context);
    machine.apply(
      { ...BATCH, firings: [{ ...FIRING, at: NOW + 9, next: null, missed: null }], bytes: 100 },
      context,
    );
    const result = machine.query({ op: 'storedschedules', name, from: 'a', count: 1 });
    const [page] = result.kind === 'results' ? result.results : [];
    const { schedules, next }: StoredSchedulePage = JSON.parse(page?.kind === 'value' ? `${page.value}` : '');
    expect([
      job?.value,
      next,
      schedules[0]?.runs?.map(({ outcome, count, reason }) => `${outcome} ${count} ${reason}`),
    ]).toEqual(['1', 'b', ['skipped 1 overlap', 'completed 1 ', 'skipped 2 missed']]);
  });
});

const declaration = { name, spec: 's', since: null, skipAfterMs: null, next: null };
const firing = { name, revision: 1, at: 1, next: null };

it.each<KvCommand>([
  { op: 'declare', ...declaration },
  { op: 'calendardeclare', ...declaration, leadMs: 0, replaces: null },
  { op: 'fire', ...firing },
  { op: 'calendarfire', ...firing, leadMs: 0, missed: null, overlap: 'queue' },
  { op: 'runschedule', name, id: '', random: 'rand' },
  { ...BATCH, firings: [FIRING] },
])('$op draws on a limited part of the memory reserve, instead of being refused', (command) => {
  const { bytes, reserve } = demandsOf(command);
  expect([needsMemory(command), bytes, reserve?.kind]).toEqual([
    false,
    0,
    expect.not.stringMatching('draining'),
  ]);
  expect(reserve?.bytes).toBeGreaterThan(0);
});
