import { type ApplyContext, EntryKind, noopMachine } from '@smalti/core';
import { encodeMachineVersion } from '@smalti/core-internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { encodeEnvelope } from '../../src/formats/command-envelope.ts';
import { checkVersions } from '../../src/machine/active-version.ts';
import { ApplierHarness, ScriptedLog } from './support/applier-harness.ts';

/** Applies a script to a state machine that supports the given versions. */
async function applied(script: ScriptedLog, versions: { version?: number; oldestVersion?: number } = {}) {
  const sim = new Simulation();
  const one = new ApplierHarness(script, { sim });
  const seen: [string, number][] = [];
  const { machine } = one;
  const apply = machine.apply.bind(machine);
  Object.assign(machine, versions, {
    apply: (command: string, context: ApplyContext) => {
      seen.push([command, context.version]);
      return apply(command, context);
    },
  });
  // The state machine's versions are read once, when the group starts.
  const again = new ApplierHarness(script, { sim, machine });
  await again.run(sim);
  return { again, seen };
}

function raise(script: ScriptedLog, version: number): void {
  script.add(EntryKind.version, encodeMachineVersion(version));
}

describe('the version in force', () => {
  it('is 1 until an entry raises it, and nothing lowers it', async () => {
    const script = new ScriptedLog(simHasher);
    script.addCommand('a');
    raise(script, 2);
    script.addCommand('b');
    script.addMarker();
    raise(script, 1);
    raise(script, 2);
    script.addCommand('c');
    raise(script, 4);
    script.addCommand('d');
    script.addMarker();
    const { again, seen } = await applied(script, { version: 4 });
    expect(seen).toEqual([
      ['a', 1],
      ['b', 2],
      ['c', 2],
      ['d', 4],
    ]);
    expect(again.applier.version.current).toBe(4);
    const headers = again.markers.map(({ checkpoint }) => checkpoint.header.machine.version);
    expect(headers).toEqual([2, 4]);
    expect(again.machine.captured).toEqual([2, 4]);
  });

  it('starts at the oldest version of the node that bootstrapped', async () => {
    const script = new ScriptedLog(simHasher, 3);
    script.addCommand('a');
    const { seen } = await applied(script, { version: 5, oldestVersion: 2 });
    expect(seen).toEqual([['a', 3]]);
  });

  it('stops a node that does not support it, which would apply later entries differently', async () => {
    const script = new ScriptedLog(simHasher);
    script.addCommand('a');
    raise(script, 2);
    script.addCommand('b');
    const { again, seen } = await applied(script);
    expect(seen).toEqual([['a', 1]]);
    expect(again.applier.stopped).toBe(true);
    expect(again.applier.at.index).toBe(2);
    expect(again.failures).toEqual([
      expect.objectContaining({
        code: 'MACHINE_FAILED',
        message: expect.stringMatching(
          /^entry 3 activates version 2 .* supports only 1.* too old for its group/,
        ),
      }),
    ]);
  });

  it('stops a node that no longer supports it, at the first command', async () => {
    const script = new ScriptedLog(simHasher);
    script.addMarker();
    script.addCommand('a');
    const { again, seen } = await applied(script, { version: 3, oldestVersion: 2 });
    expect(seen).toEqual([]);
    expect(again.applier.at.index).toBe(2);
    expect(String(again.failures[0])).toContain(
      'the group runs version 1 of the state machine, but this node supports 2 to 3',
    );
  });

  it('stops a node at an entry without a valid version', async () => {
    const script = new ScriptedLog(simHasher);
    script.add(EntryKind.version, new Uint8Array([9]));
    const { again } = await applied(script);
    expect(String(again.failures[0])).toContain(
      'entry 2 has an invalid state machine version: unsupported version layout 9',
    );
  });

  it('never changes in the middle of a run of commands', async () => {
    const script = new ScriptedLog(simHasher);
    const run = { type: 'plain', origin: '1'.repeat(16), request: 1, of: 2 } as const;
    const command = new TextEncoder().encode('half');
    script.add(EntryKind.command, encodeEnvelope({ ...run, part: 0, command }));
    raise(script, 2);
    script.add(EntryKind.command, encodeEnvelope({ ...run, part: 1, command }));
    script.addCommand('whole');
    const { seen } = await applied(script, { version: 2 });
    expect(seen).toEqual([['whole', 2]]);
  });
});

describe('a machine', () => {
  it('is rejected if its versions are invalid', () => {
    expect(() => checkVersions({ ...noopMachine(), version: 2, oldestVersion: 2 })).not.toThrow();
    expect(() => checkVersions({ ...noopMachine(), oldestVersion: 2 })).toThrow(
      expect.objectContaining({
        code: 'PLUGIN_MISMATCH',
        message: expect.stringContaining('@smalti/core: the oldest version, 2'),
      }),
    );
  });
});
