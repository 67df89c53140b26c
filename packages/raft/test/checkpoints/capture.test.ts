import { type ChunkName, EntryKind, type Index } from '@smalti/core';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import type { CapturedState } from '../../src/checkpoints/capture.ts';
import { CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';
import { decodeMarker } from '../../src/cutting/marker.ts';
import { StateSection } from '../../src/cutting/state-sections.ts';
import { ApplierHarness, ScriptedLog } from '../machine/support/applier-harness.ts';

function computeRoot({ checkpoint }: CapturedState, stepBytes = 64 * 1024): ChunkName {
  const chunker = new CheckpointCutter(checkpoint);
  while (chunker.result === null) chunker.step(stepBytes);
  return chunker.result.name;
}

/**
 * Returns a script with many commands from several sessions, a checkpoint marker entry, and more commands.
 */
function scripted(before: number, after: number): { script: ScriptedLog; marker: Index } {
  const script = new ScriptedLog(simHasher);
  for (let i = 0; i < before; i++) script.addCommand(`word ${i}`, 1 + (i % 7));
  const { index } = script.addMarker();
  for (let i = 0; i < after; i++) script.addCommand(`late ${i}`, 1 + (i % 9));
  return { script, marker: index };
}

describe('a captured state', () => {
  it('H16: is the state at the marker, regardless of batching and of when it is chunked', async () => {
    const sim = new Simulation();
    const { script, marker } = scripted(500, 300);
    const names: ChunkName[] = [];
    for (const batch of [1, 7, 64, 10_000]) {
      const one = await new ApplierHarness(script, { sim, batch }).run(sim);
      expect(one.markers.map(({ at }) => at.index)).toEqual([marker]);
      names.push(computeRoot(one.captured, batch * 100));
      one.captured.release();
      expect(one.machine.snapshotsAlive).toBe(0);
    }
    const early = await new ApplierHarness(script, { sim }).run(sim, marker);
    names.push(computeRoot(early.captured));
    expect(new Set(names).size).toBe(1);
  });

  it('differs if a word, a session or the time differs', async () => {
    const sim = new Simulation();
    const names = new Set<ChunkName>();
    for (const [word, session] of [
      ['a', 1],
      ['b', 1],
      ['a', 2],
    ] as const) {
      const script = new ScriptedLog(simHasher);
      script.addCommand(word, session);
      script.addMarker();
      names.add(computeRoot((await new ApplierHarness(script, { sim }).run(sim)).captured));
    }
    const later = new ScriptedLog(simHasher);
    later.addCommand('a');
    later.add(EntryKind.empty, new Uint8Array(0));
    later.addMarker();
    names.add(computeRoot((await new ApplierHarness(later, { sim }).run(sim)).captured));
    expect(names.size).toBe(4);
  });

  it('names cluster, group, machine, time and the configuration in force', async () => {
    const sim = new Simulation();
    const { script, marker } = scripted(3, 0);
    const { captured } = await new ApplierHarness(script, { sim }).run(sim);
    const { header, sections } = captured.checkpoint;
    const { genesis, entry } = script.genesisEntry;
    expect(captured.at).toEqual({ index: marker, term: 2 });
    expect(header).toEqual({
      format: decodeMarker(script.entries[marker - 1]?.frame.subarray(36) as Uint8Array).format,
      cluster: genesis.cluster,
      group: genesis.group,
      anchor: captured.at,
      time: script.entries[marker - 1]?.stamp,
      machine: { signature: 'test/list/1', version: 1 },
      configuration: entry.frame,
    });
    expect([...sections.keys()]).toEqual([StateSection.birth, StateSection.machine, StateSection.sessions]);
    expect(sections.get(StateSection.birth)?.items(0, 1)).toEqual([
      { key: new Uint8Array(0), value: entry.frame },
    ]);
  });

  it('is taken without reading an item, and is unaffected by 10,000 later commands', async () => {
    const sim = new Simulation();
    const { script, marker } = scripted(2_000, 10_000);
    const now = await new ApplierHarness(script, { sim }).run(sim, marker);
    expect(now.machine.itemsRead).toBe(0);
    const root = computeRoot(now.captured);
    const later = await new ApplierHarness(script, { sim }).run(sim);
    expect(later.machine.itemsRead).toBe(0);
    expect(later.machine.items).toHaveLength(12_000);
    expect(computeRoot(later.captured)).toBe(root);
  });
});
