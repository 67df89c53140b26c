import {
  type ChunkName,
  type ClusterId,
  type Entry,
  EntryKind,
  type GroupLog,
  type HardState,
  type Index,
  type MemberKey,
  type PeerId,
  SmaltiError,
  type Term,
  textCodec,
} from '@smalti/core';
import { decodeRoot, toChunkName } from '@smalti/core/checkpoint';
import { encodeConfiguration, Framer } from '@smalti/core/internal';
import { LogState } from '@smalti/core/storage';
import { encodeMachineVersion, encodeOutcome } from '@smalti/core-internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import type { LoadedCheckpoint } from '../../src/checkpoints/load.ts';
import { type Restored, restore } from '../../src/checkpoints/start/restore.ts';
import type { SessionTable } from '../../src/client-sessions/session-table.ts';
import { StateSection } from '../../src/cutting/state-sections.ts';
import { encodeGenesis } from '../../src/formats/genesis.ts';
import { ApplierHarness, ScriptedLog } from '../machine/support/applier-harness.ts';
import { ListMachine } from '../machine/support/list-machine.ts';
import { FakeChunkStore, memoryLog } from './support/fake-chunk-store.ts';
import { loadCheckpoint } from './support/load-checkpoint.ts';

const VOTED: HardState = { term: 7 as Term, vote: 'n1@x' as MemberKey, commit: 1 as Index, doubt: false };

/**
 * A scripted list of entries, a store with two checkpoints of that script, and a log that holds all the
 * entries.
 */
class World {
  readonly sim = new Simulation();
  readonly script: ScriptedLog;
  readonly ports = this.sim.node('n').ports;
  readonly store = new FakeChunkStore(this.ports.scheduler);
  readonly machine = new ListMachine();
  readonly notes: string[] = [];
  /** The genesis entries in the node record. */
  genesisFrames: readonly Uint8Array[] = [];
  log: GroupLog = memoryLog(this.ports.scheduler);
  /** The state as it was at each checkpoint marker entry. */
  readonly states: ApplierHarness[] = [];

  constructor(ids: string[]) {
    this.script = new ScriptedLog(simHasher, 1, ids);
  }

  static async make(ids = ['n1', 'n2']): Promise<World> {
    const world = new World(ids);
    const { script, sim, store } = world;
    for (let round = 0; round < 2; round++) {
      for (let i = 0; i < 300; i++) script.addCommand(`${round} ${i}`, 1 + (i % 11));
      script.addMarker();
      const state = await new ApplierHarness(script, { sim }).run(sim);
      world.states.push(state);
      store.storeCheckpoint(state.captured);
    }
    for (let i = 0; i < 50; i++) script.addCommand(`end ${i}`, 1 + (i % 11));
    world.write(script.entries);
    return world;
  }

  write(entries: readonly Entry[], hardState: HardState = VOTED): void {
    const state = new LogState();
    state.write({ entries, hardState });
    this.log = memoryLog(this.ports.scheduler, state);
  }

  restore(): Restored {
    const { store, log, machine, notes, ports } = this;
    const note = (text: string) => notes.push(text);
    const deps = {
      ...ports,
      self: 'n1' as PeerId,
      store,
      log,
      machine,
      genesisFrames: this.genesisFrames,
      note,
    };
    return this.sim.call<Restored>((done) => restore(deps, done));
  }

  load(at: number): LoadedCheckpoint | null {
    const { store, machine, ports } = this;
    const { anchor, root } = store.list[at] as FakeChunkStore['list'][number];
    return this.sim.call((done) => loadCheckpoint({ ...ports, store, machine }, { at: anchor, root }, done));
  }

  /** Damages a chunk that only the newest checkpoint has. */
  damage(at = 1): ChunkName {
    const { root } = this.store.list[at] as FakeChunkStore['list'][number];
    this.store.chunks.delete(root);
    return root;
  }
}

function captureItems(table: SessionTable): unknown {
  const capture = table.capture();
  return capture.items(0, capture.length);
}

describe('a loaded checkpoint', () => {
  it('equals the result of replay up to its marker', async () => {
    const world = await World.make();
    for (const [at, state] of world.states.entries()) {
      const loaded = world.load(at) as LoadedCheckpoint;
      expect(loaded.anchor.at).toEqual(state.captured.at);
      expect(loaded.genesisEntry.genesis).toEqual(world.script.genesisEntry.genesis);
      expect(loaded.configuration.index).toBe(1);
      expect(captureItems(loaded.sessions)).toEqual(captureItems(state.applier.sessions));
      world.machine.installSnapshot(loaded.machine);
      expect(world.machine.words).toEqual(state.machine.words);
      const { script, sim } = world;
      const from = { at: loaded.anchor.at, sessions: loaded.sessions };
      const on = new ApplierHarness(script, { sim, from });
      on.machine.installSnapshot(loaded.machine);
      await on.run(sim);
      const whole = await new ApplierHarness(script, { sim }).run(sim);
      expect(on.machine.items).toEqual(whole.machine.items);
      expect(captureItems(on.applier.sessions)).toEqual(captureItems(whole.applier.sessions));
    }
  });

  it('H19: names whichever chunk is damaged, and releases everything', async () => {
    const world = await World.make();
    const { root, anchor } = world.store.list[1] as FakeChunkStore['list'][number];
    const { store, machine, ports } = world;
    const load = (): LoadedCheckpoint | null =>
      world.sim.call((done) => loadCheckpoint({ ...ports, store, machine }, { at: anchor, root }, done));
    let found = 0;
    for (const [name, bytes] of [...store.chunks]) {
      for (const instead of [null, Uint8Array.from(bytes, (byte, i) => (i === 5 ? byte ^ 1 : byte))]) {
        if (instead === null) store.chunks.delete(name);
        else store.chunks.set(name, instead);
        let error: SmaltiError | null = null;
        try {
          load()?.machine.release();
        } catch (thrown) {
          error = thrown as SmaltiError;
        }
        store.chunks.set(name, bytes);
        expect(machine.snapshotsAlive).toBe(0);
        if (error === null) continue;
        expect(error).toMatchObject({ code: 'STORAGE_CORRUPT', details: { part: name } });
        found += 1;
      }
    }
    // Chunks that belong only to the first checkpoint are not read.
    expect(found).toBeGreaterThan(20);
  });

  it('is refused by a machine of another family, and by one that does not support its version', async () => {
    const world = await World.make();
    const other = Object.assign(new ListMachine(), { signature: 'other' });
    const older = Object.assign(new ListMachine(), { version: 2, oldestVersion: 2 });
    const greedy = new ListMachine();
    const empty = greedy.emptySnapshot.bind(greedy);
    greedy.emptySnapshot = (version) => ({
      ...empty(version),
      append: () => {
        throw new Error('no');
      },
    });
    const { store, ports } = world;
    const { root, anchor } = store.list[1] as FakeChunkStore['list'][number];
    for (const [machine, code] of [
      [other, 'STORAGE_FOREIGN'],
      [older, 'STORAGE_VERSION'],
      [greedy, 'MACHINE_FAILED'],
    ] as const) {
      const load = (): unknown =>
        world.sim.call((done) => loadCheckpoint({ ...ports, store, machine }, { at: anchor, root }, done));
      expect(load).toThrow(expect.objectContaining({ code }));
      expect(machine.snapshotsAlive).toBe(0);
    }
  });

  it('is read in place by a snapshot that can do so, whose deferred work is done in time slices', async () => {
    const world = await World.make();
    const { store, machine, ports, sim } = world;
    let [now, longestMs, stepsLeft, turnBegan] = [0, 0, 100, 0];
    const empty = machine.emptySnapshot.bind(machine);
    const values: string[] = [];
    machine.emptySnapshot = (version) => ({
      ...empty(version),
      appendFrom(item) {
        while (item.next())
          values.push(textCodec.decode(item.valueBytes.subarray(item.valueFrom, item.valueTo)));
      },
      finishAppending() {
        longestMs = Math.max(longestMs, ++now - turnBegan);
        return --stepsLeft === 0;
      },
    });
    const { root, anchor } = store.list[1] as FakeChunkStore['list'][number];
    const deps = { ...ports, store, machine, clock: { now: () => now } };
    loadCheckpoint(deps, { at: anchor, root }, () => {});
    while (stepsLeft > 0 && sim.step()) turnBegan = now;
    expect(values).toEqual(world.states[1]?.machine.words);
    expect([stepsLeft, longestMs]).toEqual([0, 5]);
  });

  it('can be cancelled, and then releases everything', async () => {
    const world = await World.make();
    const { store, machine, ports, sim } = world;
    const { root, anchor } = store.list[1] as FakeChunkStore['list'][number];
    let after = 0;
    for (let finished = false; !finished; after++) {
      let reported: LoadedCheckpoint | null = null;
      const load = loadCheckpoint({ ...ports, store, machine }, { at: anchor, root }, (_, loaded) => {
        reported = loaded;
      });
      for (let i = 0; i < after; i++) sim.step();
      finished = reported !== null;
      load.cancel();
      (reported as LoadedCheckpoint | null)?.machine.release();
      await sim.runFor(1_000);
      expect(reported !== null).toBe(finished);
      expect(machine.snapshotsAlive).toBe(0);
    }
    expect(after).toBeGreaterThan(10);
  });
});

describe('a restart', () => {
  it('begins with the newest agreed checkpoint, and the log stays as it is', async () => {
    const world = await World.make();
    const { last } = world.log;
    const restored = world.restore();
    expect(restored).toMatchObject({ type: 'checkpoint', loaded: { anchor: { at: { index: 603 } } } });
    expect(world.log.last).toEqual(last);
    expect(world.log.base.index).toBe(0);
    expect(world.log.hardState).toEqual({ ...VOTED, commit: 603 });
    expect(world.notes).toEqual([]);
  });

  it('ignores an unagreed checkpoint, and only lists those of an uninitialized log', async () => {
    const world = await World.make();
    world.store.list = world.store.list.map((manifest, i) => ({ ...manifest, agreed: i === 0 }));
    expect(world.restore()).toMatchObject({ loaded: { anchor: { at: { index: 302 } } } });
    world.store.list = world.store.list.map((manifest) => ({ ...manifest, agreed: false }));
    expect(world.restore()).toEqual({ type: 'log' });
    world.store.list = world.store.list.map((manifest) => ({ ...manifest, agreed: true }));
    world.write([]);
    const earlier = world.store.list.map(({ anchor }) => ({ at: anchor, cluster: 'c'.repeat(32) }));
    expect(world.restore()).toEqual({ type: 'log', earlier });
  });

  it('defers a large load only if the log holds the checkpoint’s marker as committed', async () => {
    const world = await World.make();
    world.store.list = world.store.list.map((manifest) => ({ ...manifest, bytes: 2 ** 30 }));
    expect(world.restore().type).toBe('checkpoint');
    // That restore has stored the commit index.
    expect(world.restore()).toMatchObject({ type: 'deferred', metadata: { anchor: { at: { index: 603 } } } });
    world.write(world.script.entries.slice(0, 100));
    expect(world.restore().type).toBe('checkpoint');
    expect(world.log.base.index).toBe(603);
  });

  it('H39: finishes an interrupted install: the log begins at the anchor, and keeps its term and vote', async () => {
    const world = await World.make();
    world.write(world.script.entries.slice(0, 100));
    const restored = world.restore();
    expect(restored.type).toBe('checkpoint');
    expect(world.log.base).toEqual({ index: 603, term: 2 });
    expect(world.log.last).toEqual({ index: 603, term: 2 });
    expect(world.log.hardState).toEqual({ ...VOTED, commit: 603 });
    expect(world.log.configurations.map(({ index }) => index)).toEqual([1]);
    // A second restore has nothing left to do.
    expect(world.restore().type).toBe('checkpoint');
  });

  it('H39: finishes an interrupted install in the anchor’s term, if the log’s term is older', async () => {
    const world = await World.make();
    world.write(world.script.entries.slice(0, 100), { ...VOTED, term: 1 as Term });
    expect(world.restore().type).toBe('checkpoint');
    expect(world.log.hardState).toEqual({ ...VOTED, term: 2, vote: null, commit: 603 });
  });

  it('H23: needs no disk space to treat its checkpoint as committed', async () => {
    const world = await World.make();
    const full = new SmaltiError('STORAGE_FULL', 'no room');
    world.log.write = (_, done) => world.ports.scheduler.nextTurn(() => done(full));
    expect(world.restore()).toMatchObject({ type: 'checkpoint', loaded: { anchor: { at: { index: 603 } } } });
    expect(world.log.hardState).toEqual(VOTED);
  });

  it('H36: keeps what follows the anchor, and drops what another term wrote in its place', async () => {
    const world = await World.make();
    const { script } = world;
    world.write(script.entries);
    world.restore();
    expect(world.log.last.index).toBe(script.last);
    const stale = script.genesisEntry.framer.seal(
      Array.from({ length: 700 }, () => ({ kind: EntryKind.empty, payload: new Uint8Array(0) })),
      2 as Index,
      1 as Term,
      2_000,
    );
    world.write([script.genesisEntry.entry, ...stale]);
    world.restore();
    expect(world.log.last).toEqual({ index: 603, term: 2 });
  });

  it('falls back to an older checkpoint, or to the genesis entry, if the log reaches that far', async () => {
    const world = await World.make();
    world.damage(1);
    expect(world.restore()).toMatchObject({ loaded: { anchor: { at: { index: 302 } } } });
    expect(world.notes).toEqual([expect.stringContaining('is damaged')]);
    // The checkpoint stays, because a peer may need its other chunks.
    expect(world.store.list.map(({ anchor }) => anchor.index)).toEqual([302, 603]);
    world.damage(0);
    expect(world.restore()).toEqual({ type: 'log' });
    expect(world.store.list).toHaveLength(2);
  });

  it('with a compacted log and no state fails if no other member could supply one', async () => {
    const world = await World.make(['n1']);
    world.sim.call<void>((done) => world.log.prunePrefix(400 as Index, done));
    world.damage(1);
    const message = expect.stringMatching(/no other member .* restore a backup .*is damaged/);
    expect(() => world.restore()).toThrow(expect.objectContaining({ code: 'STORAGE_CORRUPT', message }));
  });

  it('with a compacted log and no state waits for the only member if that is another node', async () => {
    const world = await World.make(['n2']);
    world.sim.call<void>((done) => world.log.prunePrefix(400 as Index, done));
    world.damage(1);
    expect(world.restore().type).toBe('needs-state');
  });

  it('with a compacted log and no state knows its group and which checkpoint to install', async () => {
    const world = await World.make();
    world.sim.call<void>((done) => world.log.prunePrefix(400 as Index, done));
    const chunk = world.damage(1);
    const restored = world.restore();
    expect(restored).toMatchObject({
      type: 'needs-state',
      genesisEntry: { genesis: world.script.genesisEntry.genesis },
      anchor: { at: { index: 603 }, root: chunk },
      why: { code: 'STORAGE_CORRUPT', details: { part: chunk } },
    });
    expect(world.store.list).toHaveLength(2);
  });

  it('finds the genesis entry in a checkpoint if the log no longer has it', async () => {
    const world = await World.make();
    const { configuration } = world.script.genesisEntry.genesis;
    const changed = world.script.add(EntryKind.configuration, encodeConfiguration(configuration));
    world.write(world.script.entries);
    world.sim.call<void>((done) => world.log.prunePrefix(changed.index, done));
    expect(world.log.configurations.map(({ index }) => index)).toEqual([changed.index]);
    // The newest checkpoint is readable, but is older than the log's base and so leaves a gap.
    const restored = world.restore();
    expect(restored).toMatchObject({
      type: 'needs-state',
      genesisEntry: { genesis: world.script.genesisEntry.genesis },
    });
    world.damage(1);
    expect(world.restore()).toMatchObject({ type: 'needs-state', genesisEntry: { genesis: {} } });
    world.damage(0);
    expect(() => world.restore()).toThrow(expect.objectContaining({ code: 'STORAGE_CORRUPT' }));
    const strange = entriesOfOtherCluster(world)[0]?.frame as Uint8Array;
    world.genesisFrames = [strange];
    expect(() => world.restore()).toThrow(expect.objectContaining({ code: 'STORAGE_CORRUPT' }));
    world.genesisFrames = [new Uint8Array([1, 2, 3]), strange, world.script.genesisEntry.entry.frame];
    expect(world.restore()).toMatchObject({ type: 'needs-state', genesisEntry: { genesis: {} } });
  });

  it('rebuilds the shared genesis chunk from the log', async () => {
    const world = await World.make();
    const [newest] = world.store.list.slice(-1);
    const root = decodeRoot(world.store.chunks.get(newest?.root as ChunkName) as Uint8Array);
    const birth = root.sections.find(({ name }) => name === StateSection.birth)?.top as ChunkName;
    world.sim.call<void>((done) => world.log.prunePrefix(400 as Index, done));
    const bytes = world.store.chunks.get(birth);
    world.store.chunks.delete(birth);
    expect(world.restore()).toMatchObject({ type: 'checkpoint', loaded: { anchor: { root: newest?.root } } });
    expect(world.store.chunks.get(birth)).toEqual(bytes);
    expect(world.notes).toEqual([expect.stringContaining('restoring the missing chunks')]);
  });

  it('continues without that chunk if the disk is full, but not if the store has failed', async () => {
    for (const code of ['STORAGE_FULL', 'STORAGE_FAILED'] as const) {
      const world = await World.make();
      const { store } = world;
      const [newest] = store.list.slice(-1);
      const root = decodeRoot(store.chunks.get(newest?.root as ChunkName) as Uint8Array);
      store.chunks.delete(root.sections.find(({ name }) => name === StateSection.birth)?.top as ChunkName);
      store.put = (_, done) => world.ports.scheduler.nextTurn(() => done(new SmaltiError(code, 'no')));
      if (code === 'STORAGE_FULL') expect(world.restore()).toEqual({ type: 'log' });
      else expect(() => world.restore()).toThrow(expect.objectContaining({ code }));
      expect(store.list).toHaveLength(2);
    }
  });

  it('cannot rebuild that chunk without another copy of entry 1', async () => {
    const world = await World.make();
    const { script, sim, store } = world;
    const { configuration } = script.genesisEntry.genesis;
    const changed = script.add(EntryKind.configuration, encodeConfiguration(configuration));
    script.addMarker();
    const state = await new ApplierHarness(script, { sim }).run(sim);
    store.storeCheckpoint(state.captured);
    world.write(script.entries);
    sim.call<void>((done) => world.log.prunePrefix(changed.index, done));
    const chunk = world.damage(2);
    expect(world.restore()).toMatchObject({ type: 'needs-state', anchor: { root: chunk } });
    world.genesisFrames = [script.genesisEntry.entry.frame];
    expect(world.restore()).toMatchObject({ type: 'needs-state', anchor: { root: chunk } });
  });

  it('with a compacted log and no checkpoint explains what to do', async () => {
    const world = await World.make();
    world.sim.call<void>((done) => world.log.prunePrefix(400 as Index, done));
    world.store.list = [];
    expect(() => world.restore()).toThrow('give this node its checkpoint store, or an empty directory');
  });

  it('with a dropped machine version waits for a later checkpoint only if the node has the genesis entry', async () => {
    const world = await World.make();
    const { script, sim, store } = world;
    const { configuration } = script.genesisEntry.genesis;
    const changed = script.add(EntryKind.configuration, encodeConfiguration(configuration));
    script.addMarker();
    store.storeCheckpoint((await new ApplierHarness(script, { sim }).run(sim)).captured);
    script.add(EntryKind.version, encodeMachineVersion(2));
    const [marker, root] = [script.addMarker().index, toChunkName('a'.repeat(64))];
    script.add(EntryKind.outcome, encodeOutcome({ verdict: 'agreed', marker, root }));
    world.write(script.entries);
    sim.call<void>((done) => world.log.prunePrefix(changed.index, done));
    Object.assign(world.machine, { version: 2, oldestVersion: 2 });
    expect(() => world.restore()).toThrow(expect.objectContaining({ code: 'STORAGE_VERSION' }));
    world.genesisFrames = [script.genesisEntry.entry.frame];
    expect(world.restore()).toMatchObject({ type: 'needs-state', anchor: { at: { index: marker }, root } });
  });

  it('fails if its checkpoint is intact but cannot be loaded', async () => {
    const world = await World.make();
    Object.assign(world.machine, { signature: 'other' });
    expect(() => world.restore()).toThrow(expect.objectContaining({ code: 'STORAGE_FOREIGN' }));
  });

  it('H35: refuses checkpoints of another cluster, and its log stays as it is', async () => {
    const world = await World.make();
    const other = entriesOfOtherCluster(world);
    world.write(other.slice(0, 1));
    expect(() => world.restore()).toThrow(expect.objectContaining({ code: 'STORAGE_FOREIGN' }));
    await world.sim.runFor(1_000);
    expect(world.log.last).toEqual({ index: 1, term: 1 });
    expect(world.machine.snapshotsAlive).toBe(0);
  });

  it('H35: does not adopt another cluster’s id from damaged checkpoints', async () => {
    const world = await World.make();
    const entries = entriesOfOtherCluster(world);
    world.write(entries);
    world.genesisFrames = entries.slice(0, 1).map(({ frame }) => frame);
    world.sim.call<void>((done) => world.log.prunePrefix(2 as Index, done));
    for (const manifest of world.store.list) {
      const root = decodeRoot(world.store.chunks.get(manifest.root) as Uint8Array);
      const state = root.sections.find(({ name }) => name === StateSection.machine)?.top;
      world.store.chunks.delete(state as ChunkName);
    }
    expect(() => world.restore()).toThrow(expect.objectContaining({ code: 'STORAGE_FOREIGN' }));
  });
});

/** Returns two entries of another cluster: its genesis entry and a membership change. */
function entriesOfOtherCluster({ script }: World): readonly Entry[] {
  const { genesis } = script.genesisEntry;
  const cluster = 'd'.repeat(32) as ClusterId;
  const drafts = [
    { kind: EntryKind.genesis, payload: encodeGenesis({ ...genesis, cluster }) },
    { kind: EntryKind.configuration, payload: encodeConfiguration(genesis.configuration) },
  ];
  return new Framer(cluster, simHasher).seal(drafts, 1 as Index, 1 as Term, 1_000);
}
