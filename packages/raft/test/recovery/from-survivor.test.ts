import {
  type Configuration,
  cursor,
  type Entry,
  EntryKind,
  type GroupLog,
  type HardState,
  type Index,
  type Manifest,
  ORIGIN,
  payloadOf,
  type Scheduler,
  type Term,
  toClusterId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { type CheckpointRoot, decodeRoot } from '@smalti/core/checkpoint';
import { encodeConfiguration, Framer } from '@smalti/core/internal';
import { LogState } from '@smalti/core/storage';
import { encodeMachineVersion, encodeOutcome } from '@smalti/core-internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { openGenesisEntry } from '../../src/bootstrap/bootstrap.ts';
import type { SessionTable } from '../../src/client-sessions/session-table.ts';
import { CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';
import { itemSource } from '../../src/cutting/item-source.ts';
import { decodeGenesis } from '../../src/formats/genesis.ts';
import { encodeSkip, nameOfEntry } from '../../src/formats/skip.ts';
import {
  bootstrapFromSurvivor,
  type Founder,
  inspectSurvivor,
  type SurvivingReplica,
} from '../../src/index.ts';
import { FakeChunkStore, memoryLog } from '../checkpoints/support/fake-chunk-store.ts';
import { loadCheckpoint } from '../checkpoints/support/load-checkpoint.ts';
import { ApplierHarness, CLUSTER, GROUP, ScriptedLog } from '../machine/support/applier-harness.ts';
import { ListMachine } from '../machine/support/list-machine.ts';

const FOUNDER: Founder = {
  cluster: toClusterId('d4'.repeat(16)),
  group: GROUP,
  member: {
    id: toPeerId('n3'),
    incarnation: toIncarnation('0f'.repeat(16)),
    address: '10.0.0.3:9001',
    preference: 'normal',
  },
};
const OTHERS: Configuration = {
  voters: ['n1', 'n2', 'n3'].map((id, i) => ({
    id: toPeerId(id),
    incarnation: toIncarnation(`${i + 1}`.repeat(32)),
    address: id,
    preference: 'normal',
  })),
  outgoing: [],
  learners: [],
};
const LATER_TERM_STATE: HardState = { term: 7 as Term, vote: null, commit: 20 as Index, doubt: false };

const scheduler: Scheduler = {
  endOfTurn: (work) => queueMicrotask(work),
  nextTurn: (work) => void setImmediate(work),
};

function createLog(entries: readonly Entry[], hardState = LATER_TERM_STATE): GroupLog {
  const state = new LogState();
  state.write({ entries, hardState });
  return memoryLog(scheduler, state);
}

async function readEntries(log: GroupLog): Promise<readonly Entry[]> {
  return await new Promise((resolve, reject) => {
    const first = (log.base.index + 1) as Index;
    log.read(first, log.last.index, Number.MAX_SAFE_INTEGER, (error, entries) =>
      error === null ? resolve(entries) : reject(error),
    );
  });
}

function captureItems(table: SessionTable): unknown {
  const capture = table.capture();
  return capture.items(0, capture.length);
}

/** One node's data from a group of three: 300 commands, or 300 commands after each of several checkpoints. */
class OldNode {
  readonly sim = new Simulation();
  readonly script = new ScriptedLog(simHasher);
  readonly store = new FakeChunkStore(scheduler);
  /** The state after applying the whole log. */
  finalState!: ApplierHarness;

  static async make(checkpoints = 0): Promise<OldNode> {
    const old = new OldNode();
    const { script, sim, store } = old;
    script.add(EntryKind.configuration, encodeConfiguration(OTHERS));
    for (let round = 0; round < checkpoints; round++) {
      for (let i = 0; i < 300; i++) script.addCommand(`${round} ${i}`, 1 + (i % 11));
      const marker = script.addMarker().index;
      const { root } = store.storeCheckpoint((await new ApplierHarness(script, { sim }).run(sim)).captured);
      script.add(EntryKind.outcome, encodeOutcome({ verdict: 'agreed', marker, root }));
    }
    for (let i = 0; i < 300; i++) script.addCommand(`end ${i}`, 1 + (i % 11));
    old.finalState = await new ApplierHarness(script, { sim }).run(sim);
    return old;
  }
}

/** Creates the new cluster and applies its initial log. */
async function recover(old: OldNode, log: GroupLog, survivor?: SurvivingReplica) {
  const from = { log, checkpoints: old.store };
  const to = { log: memoryLog(scheduler), checkpoints: new FakeChunkStore(scheduler) };
  const found = survivor ?? (await inspectSurvivor(from, simHasher));
  await bootstrapFromSurvivor(from, found, FOUNDER, to, simHasher);

  const [firstEntry] = to.log.configurations;
  if (firstEntry === undefined) throw new Error('the log has no genesis entry');
  const entries = await readEntries(to.log);
  // Place each entry at its index, as a script does. The entries that the checkpoint covers are never read.
  const placed: Entry[] = new Array(to.log.last.index).fill(firstEntry);
  for (const entry of entries) placed[entry.index - 1] = entry;
  const genesisEntry = openGenesisEntry(firstEntry.frame, simHasher);
  const script = Object.assign(Object.create(ScriptedLog.prototype) as ScriptedLog, {
    genesisEntry,
    entries: placed,
  });
  const [manifest] = to.checkpoints.list;
  const { sim } = old;
  let applying: ApplierHarness;
  let root: CheckpointRoot | null = null;
  if (manifest === undefined) applying = new ApplierHarness(script, { sim });
  else {
    const deps = { ...old.sim.node(`reader${sim.nodes.length}`).ports, scheduler };
    const loaded = await new Promise<NonNullable<Parameters<Parameters<typeof loadCheckpoint>[2]>[1]>>(
      (resolve, reject) => {
        const anchor = { at: manifest.anchor, root: manifest.root };
        const with_ = { ...deps, store: to.checkpoints, machine: new ListMachine() };
        loadCheckpoint(with_, anchor, (error, got) => (got === null ? reject(error) : resolve(got)));
      },
    );
    root = decodeRoot(to.checkpoints.chunks.get(manifest.root) as Uint8Array);
    applying = new ApplierHarness(script, { sim, from: { at: manifest.anchor, sessions: loaded.sessions } });
    applying.machine.installSnapshot(loaded.machine);
  }
  await applying.run(sim, to.log.last.index);
  expect(applying.failures).toEqual([]);
  expect(applying.faults).toEqual([]);
  return { survivor: found, to, entries, firstEntry, root, applying };
}

describe('a cluster created from one surviving replica', () => {
  it('accepts a checkpoint in which a large value repeats its chunks', async () => {
    const { store, script } = await OldNode.make(1);
    const manifest = store.list[0] as Manifest;
    const root = decodeRoot(store.chunks.get(manifest.root) as Uint8Array);
    const header = { ...root, format: { version: 1, minBytes: 256, targetBytes: 300, maxBytes: 320 } };
    const sections = new Map([
      ['machine', itemSource([{ key: Uint8Array.of(1), value: new Uint8Array(50_000) }])],
    ]);
    const chunker = new CheckpointCutter({ header, sections, hasher: simHasher });
    for (const { name, bytes } of chunker.step(Number.POSITIVE_INFINITY)) store.chunks.set(name, bytes);
    store.list = [{ ...manifest, root: chunker.result?.name ?? manifest.root }];
    const { checkpoint } = await inspectSurvivor(
      { log: createLog(script.entries), checkpoints: store },
      simHasher,
    );
    expect(checkpoint?.root).toBe(chunker.result?.name);
  });

  it('has the whole log at the same indices if there is no checkpoint', async () => {
    const old = await OldNode.make();
    const { entries, firstEntry, applying, to, survivor } = await recover(old, createLog(old.script.entries));
    expect(survivor).toMatchObject({ cluster: CLUSTER, group: GROUP, checkpoint: null });
    expect(applying.machine.words).toEqual(old.finalState.machine.words);
    expect(captureItems(applying.applier.sessions)).toEqual(captureItems(old.finalState.applier.sessions));

    const places = (all: readonly Entry[]) => all.map(({ index, term, stamp }) => [index, term, stamp]);
    expect(places(entries)).toEqual(places(old.script.entries));
    const [ours, theirs] = [new Framer(FOUNDER.cluster, simHasher), new Framer(CLUSTER, simHasher)];
    expect(entries.every((entry) => ours.verify(entry) && !theirs.verify(entry))).toBe(true);
    expect(decodeGenesis(payloadOf(firstEntry))).toEqual({
      cluster: FOUNDER.cluster,
      group: GROUP,
      configuration: { voters: [FOUNDER.member], outgoing: [], learners: [] },
      machineVersion: 1,
    });
    expect(to.log.configurations).toEqual([firstEntry]);
    expect(to.log.hardState).toEqual({ term: 7, vote: null, commit: 302, doubt: false });
  });

  it('has the newest agreed checkpoint, and the log after it', async () => {
    const old = await OldNode.make(2);
    const log = createLog(old.script.entries);
    const { survivor, applying, to, root, entries, firstEntry } = await recover(old, log);
    const [, newest] = old.store.list;
    expect(survivor.checkpoint).toEqual(newest);
    expect(to.checkpoints.list).toMatchObject([{ anchor: newest?.anchor, agreed: true }]);
    expect(root).toMatchObject({ cluster: FOUNDER.cluster, group: GROUP });
    expect([to.log.base, to.log.last]).toEqual([newest?.anchor, log.last]);
    expect(to.log.configurations).toEqual([firstEntry]);
    expect(applying.machine.words).toEqual(old.finalState.machine.words);
    expect(captureItems(applying.applier.sessions)).toEqual(captureItems(old.finalState.applier.sessions));
    // The outcome entry of the old checkpoint is emptied, because it names a root hash that the new cluster
    // does not have.
    expect(entries[0]?.kind).toBe(EntryKind.empty);
    expect(to.checkpoints.leased).toEqual([]);
    expect(to.checkpoints.has(newest?.root as never)).toBe(false);
  });

  it('starts from the checkpoint before a damaged one, and ignores an unagreed one', async () => {
    const old = await OldNode.make(3);
    const [first, second, third] = old.store.list;
    if (first === undefined || second === undefined || third === undefined)
      throw new Error('there are three');
    old.store.list = [first, second, { ...third, agreed: false }];
    old.store.chunks.delete(second.root);
    const { survivor, applying } = await recover(old, createLog(old.script.entries));
    expect(survivor.checkpoint).toEqual(first);
    expect(applying.machine.words).toEqual(old.finalState.machine.words);
  });

  it('is created from the checkpoint alone if the log does not reach it', async () => {
    const old = await OldNode.make(1);
    const [{ anchor }] = old.store.list as [FakeChunkStore['list'][number]];
    const state = (await new ApplierHarness(old.script, old).run(old.sim, anchor.index)).machine.words;
    // The checkpoint was being installed when the node stopped.
    const { survivor, applying, to } = await recover(old, createLog(old.script.entries.slice(0, 40)));
    const { configuration } = decodeGenesis(payloadOf(old.script.genesisEntry.entry));
    expect(survivor).toMatchObject({ last: anchor, committed: anchor.index, configuration });
    expect([to.log.base, to.log.last]).toEqual([anchor, anchor]);
    expect(applying.machine.words).toEqual(state);
  });

  it('skips the commands that the old cluster skipped', async () => {
    const old = await OldNode.make();
    const { script, sim } = old;
    const bad = script.addCommand('never');
    const skip = { entry: nameOfEntry(bad), by: toPeerId('n1'), reason: 'a test' };
    script.addCommand('after it');
    script.add(EntryKind.skip, encodeSkip(skip));
    const whole = await new ApplierHarness(script, { sim }).run(sim);
    expect(whole.machine.words).not.toContain('never');
    const { applying } = await recover(old, createLog(script.entries));
    expect(applying.machine.words).toEqual(whole.machine.words);
    expect(captureItems(applying.applier.sessions)).toEqual(captureItems(whole.applier.sessions));
  });

  it('keeps machine versions, ticks and the entries of strategies', async () => {
    const old = await OldNode.make();
    const { script, store } = old;
    const kept = [
      script.add(EntryKind.version, encodeMachineVersion(2)),
      script.add(EntryKind.tick, new Uint8Array(0)),
      script.add(EntryKind.sync, Uint8Array.of(1, 2, 3)),
    ];
    const from = { log: createLog(script.entries), checkpoints: store };
    const to = { log: memoryLog(scheduler), checkpoints: null };
    await bootstrapFromSurvivor(from, await inspectSurvivor(from, simHasher), FOUNDER, to, simHasher);
    const facts = (entries: readonly Entry[]) =>
      entries.map((entry) => [entry.index, entry.kind, entry.stamp, ...payloadOf(entry)]);
    expect(facts((await readEntries(to.log)).slice(-3))).toEqual(facts(kept));
  });

  it('rejects damaged or unknown data', async () => {
    const old = await OldNode.make();
    const { entries } = old.script;
    const damaged = entries.map((entry) =>
      entry.index === 200
        ? { ...entry, frame: entry.frame.map((byte, i) => (i === 50 ? byte ^ 1 : byte)) }
        : entry,
    );
    await expect(recover(old, createLog(damaged))).rejects.toMatchObject({
      code: 'STORAGE_CORRUPT',
      message: expect.stringMatching(/entry 200/),
    });
    old.script.add(99 as EntryKind, new Uint8Array(0));
    await expect(recover(old, createLog(entries))).rejects.toMatchObject({
      code: 'STORAGE_VERSION',
      message: expect.stringMatching(/kind 99/),
    });
  });
});

describe('the data of a surviving replica', () => {
  const inspect = async (old: OldNode, log: GroupLog) =>
    await inspectSurvivor({ log, checkpoints: old.store }, simHasher);

  it('is summarized in numbers', async () => {
    const old = await OldNode.make(1);
    const { script } = old;
    const { last } = script;
    const found = await inspect(
      old,
      createLog(script.entries, { ...LATER_TERM_STATE, commit: 400 as Index, doubt: true }),
    );
    expect(found).toMatchObject({ last: cursor(2, last), committed: 400, term: 7, doubt: true });
    expect(found.time).toBe(script.entries.at(-1)?.stamp);
    expect(found.configuration).toEqual(OTHERS);
    // Entries covered by an agreed checkpoint are committed, regardless of the log's commit index.
    const [{ anchor }] = old.store.list as [FakeChunkStore['list'][number]];
    expect((await inspect(old, createLog(script.entries))).committed).toBe(anchor.index);
  });

  it('is empty if it never belonged to a cluster', async () => {
    const log = memoryLog(scheduler);
    expect(log.last).toEqual(ORIGIN);
    await expect(inspectSurvivor({ log, checkpoints: null }, simHasher)).rejects.toMatchObject({
      code: 'STORAGE_RANGE',
    });
  });

  it('shows the committed entries that were lost with a damaged checkpoint', async () => {
    const old = await OldNode.make(2);
    const [first, second] = old.store.list;
    if (first === undefined || second === undefined) throw new Error('there are two');
    old.store.chunks.delete(second.root);
    // The second checkpoint was being installed when the node stopped.
    const found = await inspect(old, createLog(old.script.entries.slice(0, first.anchor.index + 5)));
    expect(found).toMatchObject({ checkpoint: first, committed: second.anchor.index });
    expect(found.last.index).toBe(first.anchor.index + 5);
  });

  it('is not enough if the checkpoint before its log is gone', async () => {
    const old = await OldNode.make(1);
    const { entries } = old.script;
    const corrupt = { code: 'STORAGE_CORRUPT' };
    const [{ anchor, root }] = old.store.list as [FakeChunkStore['list'][number]];
    const log = createLog(entries);
    await new Promise<void>((resolve) => log.prunePrefix(anchor.index, () => resolve()));
    expect((await inspect(old, log)).checkpoint?.root).toBe(root);
    old.store.chunks.delete(root);
    await expect(inspect(old, log)).rejects.toMatchObject({
      ...corrupt,
      message: expect.stringMatching(/log starts after/),
    });
  });
});
