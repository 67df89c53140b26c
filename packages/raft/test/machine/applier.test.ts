import { type Entry, EntryKind, type Index, type SmaltiError, type Term } from '@smalti/core';
import { encodeMachineVersion } from '@smalti/core-internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { encodeEnvelope } from '../../src/formats/command-envelope.ts';
import { ApplierHarness, ScriptedLog } from './support/applier-harness.ts';

it('an entry with a flipped bit in the store is not applied, and stops the node', async () => {
  const script = new ScriptedLog(simHasher);
  for (const word of ['a', 'b', 'c']) script.addCommand(word);
  const { frame, ...entry } = script.entries[2] as Entry;
  const rotten = frame.slice();
  (rotten[rotten.length - 1] as number) ^= 1;
  script.entries[2] = { ...entry, frame: rotten } as Entry;
  const sim = new Simulation();
  const applying = await new ApplierHarness(script, { sim }).run(sim, 4 as Index);
  expect(applying.applier.at.index).toBe(2);
  expect(applying.faults).toMatchObject([{ code: 'STORAGE_CORRUPT', details: { index: 3 } }]);
});

it('a committed entry that the store does not have stops the node', async () => {
  const script = new ScriptedLog(simHasher);
  script.addCommand('a');
  const sim = new Simulation();
  const applying = await new ApplierHarness(script, { sim }).run(sim, 3 as Index);
  expect(applying.applier.at.index).toBe(2);
  expect(applying.faults).toMatchObject([{ code: 'STORAGE_CORRUPT', details: { index: 3 } }]);
});

it('an out-of-order entry is never applied', async () => {
  const script = new ScriptedLog(simHasher);
  for (const word of ['a', 'b']) script.addCommand(word);
  script.entries.splice(1, 1);
  const sim = new Simulation();
  const applying = new ApplierHarness(script, { sim, window: true });
  await expect(applying.run(sim)).rejects.toThrow('entry 3 is applied after 1');
  expect(applying.machine.words).toEqual([]);
});

it('a command with an unreadable envelope cannot be skipped', async () => {
  const script = new ScriptedLog(simHasher);
  script.add(EntryKind.command, Uint8Array.of(99));
  const sim = new Simulation();
  const { applier, failures } = await new ApplierHarness(script, { sim }).run(sim);
  expect(failures).toHaveLength(1);
  expect(applier.failure).toEqual({ at: { index: 2, term: 2 }, command: null });
});

describe('an incomplete run of commands', () => {
  const command = new TextEncoder().encode('half');
  const part = (request: number, of: number, place: number): Uint8Array =>
    encodeEnvelope({ type: 'plain', origin: '0'.repeat(16), request, part: place, of, command });

  it('is not completed by a part of another run', async () => {
    const script = new ScriptedLog(simHasher);
    script.add(EntryKind.command, part(1, 2, 0));
    script.add(EntryKind.command, part(1, 3, 1));
    script.addCommand('whole');
    const sim = new Simulation();
    const { machine } = await new ApplierHarness(script, { sim }).run(sim);
    expect(machine.words).toEqual(['whole']);
  });

  it('fails its feed call if that has no index yet', async () => {
    const script = new ScriptedLog(simHasher);
    const sim = new Simulation();
    const applying = new ApplierHarness(script, { sim });
    const ends: (SmaltiError | null)[] = [];
    applying.commands.send([command, command], { type: 'feed' }, null, {}, (error) => ends.push(error));
    const [request] = applying.commands.dequeue(2, 1_000);
    if (request === undefined) throw new Error('nothing was sent');
    applying.commands.recordSent([request], 2 as Term);
    script.add(EntryKind.command, request.envelopes[0] as Uint8Array);
    script.add(EntryKind.version, encodeMachineVersion(1));
    await applying.run(sim);
    expect(ends).toMatchObject([{ code: 'OVERTAKEN', outcome: 'not-applied' }]);
    expect([applying.commands.size, applying.machine.words]).toEqual([0, []]);
  });
});
