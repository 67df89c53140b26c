import { DecodeError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import { withUntrustedJobs } from '../../src/machine/random-job-ids.ts';
import {
  decodeJobNotes,
  decodeTakenJobs,
  NO_EXTRAS,
  NO_TERMS,
  type ValueOrigin,
  valueOriginOf,
} from '../../src/wire.ts';
import { ORIGIN_SAMPLES } from './schedules.sample.ts';

type Origin = ValueOrigin | undefined;

const NOW = 1_800_000_000_000;
const name = 'q';
const SETTING = { id: 'a', spec: 's', skipAfterMs: null, terms: NO_TERMS, extras: NO_EXTRAS, payload: '1' };
const RUN = { op: 'runschedule', name, id: 'a', random: 'rand' } as const;

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function set(origin: Origin, changes: Partial<typeof SETTING> = {}): KvCommand {
  return { op: 'setschedules', name, schedules: [{ ...SETTING, ...changes }], ...(origin && { origin }) };
}

/** Applies the commands as they come out of the log. */
function machineAfter(...commands: KvCommand[]) {
  const machine = new KvMachine();
  const results = commands.map((each) =>
    machine.apply(kvCommands.decode(kvCommands.encode(each)), { time: NOW }),
  );
  const takeTrace = (): string | undefined => {
    const taken = machine.apply(
      { op: 'takejobs', name, terms: NO_TERMS, count: 1, suspect: false },
      { time: NOW },
    );
    return decodeTakenJobs(taken).jobs.map(({ notes }) => decodeJobNotes(notes).trace)[0];
  };
  return { machine, results, takeTrace };
}

describe.each(ORIGIN_SAMPLES)('a stored schedule with the origin %s', (origin, command, template, mark) => {
  it('keeps the encoding of its command and of its template', () => {
    expect(toHex(kvCommands.encode(set(origin)))).toBe(command);
    expect(kvCommands.decode(Buffer.from(command, 'hex'))).toStrictEqual(set(origin));
    const snapshot = machineAfter(set(origin)).machine.createSnapshot();
    expect(snapshot.items(0, snapshot.length).map(({ value }) => toHex(value))).toContain(`00${template}`);
  });

  it('marks the job of an occurrence, and of a run by hand', () => {
    const named = { name, id: 'a', revision: NOW * 1_000 };
    const batch = { op: 'fireschedules', leadMs: 0, moves: [], firings: [], delays: [], bytes: 100 } as const;
    const firing = { ...named, at: NOW, next: null, missed: null, overlap: 'skip', random: 'rand' } as const;
    const fired = machineAfter(
      set(origin),
      { ...batch, moves: [{ ...named, next: [NOW, 0] }] },
      { ...batch, firings: [firing] },
    );
    expect([fired.takeTrace(), machineAfter(set(origin), RUN).takeTrace()]).toEqual([mark, mark]);
  });
});

it('an unknown origin is neither encoded nor decoded', () => {
  for (const origin of [null, '', 'trusted', 2])
    expect(() => kvCommands.encode({ ...set(undefined), origin } as KvCommand)).toThrow(
      'is not the origin of a value',
    );
  for (const suffix of ['00', '05', '0101'])
    expect(() => kvCommands.decode(Buffer.from(ORIGIN_SAMPLES[0][1] + suffix, 'hex'))).toThrow(DecodeError);
});

it.each<[Origin, Origin, Partial<typeof SETTING>, Origin, number]>([
  ['checked', 'raw', {}, 'checked', 0],
  ['checked', undefined, {}, 'checked', 0],
  ['untrusted', 'raw', {}, 'untrusted', 0],
  ['raw', 'claimed', {}, 'raw', 0],
  [undefined, 'raw', {}, undefined, 0],
  [undefined, 'checked', {}, 'checked', 0],
  ['raw', 'checked', {}, 'checked', 0],
  ['checked', 'raw', { spec: 't' }, 'checked', 1],
  ['checked', 'raw', { terms: { ...NO_TERMS, attempts: 2 } }, 'checked', 1],
  ['raw', 'checked', { terms: { ...NO_TERMS, attempts: 2 } }, 'checked', 1],
  ['checked', 'raw', { payload: '2' }, 'raw', 1],
  ['checked', undefined, { payload: '2' }, undefined, 1],
  [undefined, 'untrusted', { payload: '2' }, 'untrusted', 1],
])(
  'the origin %s, set again as %s with %j, becomes %s, and %i schedules change',
  (first, second, changes, origin, changed) => {
    const { results, takeTrace } = machineAfter(set(first), set(second, changes), RUN);
    expect(results[1]).toEqual({ kind: 'integer', value: changed });
    expect(takeTrace()).toBe(ORIGIN_SAMPLES.find(([each]) => each === origin)?.[3]);
  },
);

it('a schedule that is deleted and set again takes the new origin', () => {
  const { takeTrace } = machineAfter(
    set(undefined),
    { op: 'deleteschedules', name, ids: ['a'] },
    set('raw'),
    RUN,
  );
  expect(valueOriginOf(takeTrace() ?? '')).toBe('raw');
});

it.each<[Origin, Origin]>([
  ['raw', 'raw'],
  ['checked', 'claimed'],
  ['claimed', 'untrusted'],
  ['untrusted', 'untrusted'],
  [undefined, 'untrusted'],
])("a ticket holder's origin %s becomes %s", (given, origin) => {
  expect(withUntrustedJobs(set(given))).toEqual(set(origin));
});
