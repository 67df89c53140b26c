import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { withRandomJobIds } from '../../../src/machine/random-job-ids.ts';
import { needsVersion } from '../../../src/machine/requirements.ts';
import { NO_TERMS } from '../../../src/types/jobs/job-options.ts';
import { decodeTakenJobs, formatJobId } from '../../../src/types/jobs/job-record.ts';

/**
 * A command of machine version 5, and the checkpoint items that it leads to at time 1,000. Released bytes
 * must never change.
 */
const SAMPLE = {
  command:
    'e9017100000000000000000000000000000000000000000000000000000000000000000000000000000000020161016200000008fffefdfc00010203',
  items: [
    '00 e803000000000000',
    '0371710000 04010000000000000000',
    '03717100000100000000000f4240fffefdfc 0000000000408f40010000000000000000800000000161',
    '03717100000100000000000f424100010203 0000000000408f40010000000000000000800000000162',
    '03740000 01010000000000000000',
    '0374000001 0041420f0000000000',
  ],
};

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));

const put = { op: 'putjobs', name: 'q', delay: 0, terms: NO_TERMS, payloads: ['a', 'b'] } as const;
const take = { op: 'takejobs', name: 'q', terms: NO_TERMS, count: 9, suspect: false } as const;
const command = withRandomJobIds(put, { bytes: () => fromHex('fffefdfc00010203') });

describe('jobs with random ids', () => {
  it('need version 5, keep their bytes, and lead to the same checkpoint items', () => {
    const machine = new KvMachine();
    machine.apply(command, { time: 1_000, version: 5 });
    const snapshot = machine.createSnapshot();
    const items = snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
    expect({ command: hex(kvCommands.encode(command)), items }).toEqual(SAMPLE);
    expect(kvCommands.decode(fromHex(SAMPLE.command))).toEqual(command);
    expect(needsVersion(command)).toBe(5);
  });

  it('are taken from a stored checkpoint in order, before a job that is put in the same millisecond', () => {
    const machine = new KvMachine();
    const snapshot = machine.emptySnapshot(5);
    const items = SAMPLE.items.map((item) => item.split(' '));
    snapshot.append(items.map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })));
    machine.installSnapshot(snapshot);
    machine.apply({ ...put, payloads: ['c'] }, { time: 1_000 });
    const { jobs } = decodeTakenJobs(machine.apply(take, { time: 1_000 }));
    expect(jobs.map(({ id, value }) => [formatJobId(id), value])).toEqual([
      [`1000000-${0xfffefdfc}`, 'a'],
      [`1000001-${0x00010203}`, 'b'],
      ['1000002-0', 'c'],
    ]);
  });

  it('are not added if the command has too few random bytes', () => {
    const machine = new KvMachine();
    const short = { ...command, random: 'seven..' } as KvCommand;
    expect(machine.apply(short, { time: 1_000 })).toMatchObject({ kind: 'error' });
    expect(decodeTakenJobs(machine.apply(take, { time: 1_000 })).jobs).toEqual([]);
  });
});
