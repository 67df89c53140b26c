import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { withUntrustedJobs } from '../../src/machine/random-job-ids.ts';
import type { KvStep } from '../../src/machine/types.ts';
import { decodeJobNotes, decodeTakenJobs, NO_EXTRAS, NO_TERMS, valueOriginOf } from '../../src/wire.ts';

const PUT = { name: 'q', delay: 0, payloads: ['1'] };
const ADD = {
  ...PUT,
  terms: NO_TERMS,
  extras: NO_EXTRAS,
  dedupUntil: 'finished',
  dedupMs: null,
  keys: [],
  dedupKeys: [],
} as const;
const ENQUEUE = { ...ADD, op: 'enqueue', at: null, replaces: false, trace: '', random: '' } as const;
const LINKS = { batch: null, after: null, runsAnyway: false, startWithin: 9, startBy: null };

/** Returns the stored trace context of the job that the command puts. */
function storedTrace(command: KvCommand): string {
  const machine = new KvMachine();
  machine.apply(machine.commands.decode(machine.commands.encode(command)), { time: 1 });
  const taken = machine.apply(
    { op: 'takejobs', name: 'q', terms: NO_TERMS, count: 1, suspect: false },
    { time: 1 },
  );
  return decodeJobNotes(decodeTakenJobs(taken).jobs[0]?.notes).trace;
}

it.each<[KvStep, string]>([
  [{ ...PUT, op: 'put' }, '\n'],
  [{ ...PUT, op: 'putjobs', terms: NO_TERMS }, '\n'],
  [{ ...ADD, op: 'addjobs' }, '\n'],
  [{ ...ENQUEUE, trace: '{"a":"b"}' }, '\n{"a":"b"}'],
  [{ ...ENQUEUE, trace: '\t{"a":"b"}' }, '\r{"a":"b"}'],
  [{ ...ENQUEUE, trace: 'x'.repeat(1_024) }, '\n'],
  [{ ...ENQUEUE, trace: ' ' }, ' '],
  [{ ...ENQUEUE, ...LINKS, op: 'putlinked', trace: '\t' }, '\r'],
  [{ ...ENQUEUE, ...LINKS, op: 'putstrict', trace: '\t' }, '\r'],
])('a ticket holder cannot put a job that counts as checked or as old: %#', (step, trace) => {
  const commands = [step, { op: 'transaction', conditions: [], steps: [step] }] as KvCommand[];
  expect(commands.map((each) => storedTrace(withUntrustedJobs(each)))).toEqual([trace, trace]);
});

it('the stored marks keep their meaning', () => {
  const traces = [' ', '\t{"a":"b"}', '\r', '\n', '{"a":"b"}', ''];
  expect(traces.map(valueOriginOf)).toEqual(['raw', 'checked', 'claimed', 'untrusted', null, null]);
});
