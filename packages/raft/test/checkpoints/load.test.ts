import { SmaltiError, type Snapshot } from '@smalti/core';
import { LOSSLESS } from '@smalti/core-internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it, vi } from 'vitest';
import type { LoadedCheckpoint } from '../../src/checkpoints/load.ts';
import { ApplierHarness, ScriptedLog } from '../machine/support/applier-harness.ts';
import { ListMachine } from '../machine/support/list-machine.ts';
import { CheckpointerWorld } from './support/checkpointer-world.ts';
import { FakeChunkStore } from './support/fake-chunk-store.ts';
import { loadCheckpoint } from './support/load-checkpoint.ts';

function withSpans(snapshot: Snapshot): Snapshot {
  return Object.assign(snapshot, { spans: () => [{ length: snapshot.length }] });
}

function asLossless(snapshot: Snapshot): Snapshot {
  return Object.assign(withSpans(snapshot), { [LOSSLESS]: snapshot });
}

/** Loads a checkpoint into the snapshot that `adapt` returns. */
async function load(adapt: (empty: Snapshot, bytes?: number) => Snapshot): Promise<LoadedCheckpoint> {
  const sim = new Simulation();
  const { ports } = sim.node('n');
  const script = new ScriptedLog(simHasher, 1, ['n1']);
  for (let i = 0; i < 300; i++) script.addCommand(`command ${i}`, 1);
  script.addMarker();
  const store = new FakeChunkStore(ports.scheduler);
  const anchor = store.storeCheckpoint((await new ApplierHarness(script, { sim }).run(sim)).captured);
  const list = new ListMachine();
  const emptySnapshot = (version: number, bytes?: number) => adapt(list.emptySnapshot(version), bytes);
  const machine = { signature: list.signature, emptySnapshot };
  const loaded = sim.call<LoadedCheckpoint | null>((done) =>
    loadCheckpoint({ ...ports, store, machine }, anchor, done),
  );
  return loaded as LoadedCheckpoint;
}

it('a load gives the state machine the size of the checkpoint', async () => {
  const adapt = vi.fn((empty: Snapshot) => empty);
  const { bytes } = await load(adapt);
  expect(adapt).toHaveBeenCalledExactlyOnceWith(expect.anything(), bytes);
});

describe('the base for the checkpoint after a load', () => {
  it("is recorded for a lossless snapshot, has the machine's tree, and is handed over once", async () => {
    const { root, takeBase } = await load(asLossless);
    const { top } = root.sections.find(({ name }) => name === 'machine') ?? {};
    expect([takeBase()?.sections.get('machine')?.top.name, takeBase()]).toEqual([top, null]);
  });

  it.each([
    ['a hand-written snapshot', withSpans],
    ['a proxy of a lossless snapshot', (empty: Snapshot) => new Proxy(asLossless(empty), {})],
  ])('is not recorded for %s', async (_, adapt) => {
    expect((await load(adapt)).takeBase()).toBeNull();
  });

  it.each(['a start', 'an install'])('reaches the cutter after %s', async (event) => {
    const world = new CheckpointerWorld(1);
    const node = world.at(0);
    const take = async () => {
      world.command();
      await world.sim.runFor(100);
      const taken = node.checkpointer.take();
      await world.sim.runFor(1_000);
      return taken;
    };
    const readEncoding = vi.fn(() => '');
    const base = Object.defineProperty({ encoding: '', sections: new Map() }, 'encoding', {
      get: readEncoding,
    });
    const start = { ...world.loaded(await take()), takeBase: () => base };
    if (event === 'an install') node.checkpointer.installed(start);
    else {
      node.checkpointer.close(new SmaltiError('GROUP_CLOSED', 'closed'));
      node.begin({}, start);
    }
    await take();
    expect(readEncoding).toHaveBeenCalled();
  });
});
