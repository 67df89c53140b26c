/**
 * `node keyspace-load.ts write ROOT FILE KEYS EXPIRES` writes a checkpoint of the keyspace to a file, and
 * `node keyspace-load.ts load ROOT FILE` times how a checkout loads it. The load verifies the chunks and builds the state, as a restart
 * or a join does. The chunks are already in memory.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import {
  type Anchor,
  CheckpointCutter,
  type ChunkName,
  type CutCheckpoint,
  EntryKind,
  encodeGenesis,
  Framer,
  type Genesis,
  type Index,
  SessionTable,
  type Snapshot,
  type SnapshotStateMachine,
  type SnapshotStore,
  type Term,
} from '@smalti/core';
import { run } from '@smalti/core/steps';
import { NodeScheduler, nodeClock, nodeHasher } from '@smalti/platform-node';
import { LoopWatch } from '../checkpoints/loop-watch.ts';
import type { Measured } from '../rows/row.ts';

/** The chunk sizes of a node. */
const FORMAT = { version: 1, minBytes: 8 * 1024, targetBytes: 16 * 1024, maxBytes: 32 * 1024 };
/** The machine version of release 0.3.0, which every build to compare can load. */
const MACHINE_VERSION = 4;
const TIME = Date.UTC(2026, 0);
const DAY_MS = 86_400_000;
const KEY_BYTES = 16;
const VALUE_BYTES = 84;

interface Stored {
  readonly anchor: Anchor;
  readonly chunks: ReadonlyMap<ChunkName, Uint8Array>;
  /** The size of the source: its keys, its expiring keys, and its estimated memory. */
  readonly counts: readonly number[];
}

type Keyspace = SnapshotStateMachine<object, object, unknown> &
  Record<'size' | 'expiring' | 'memory', number>;

const [mode, root = '', file = '', keysText, expiresText] = process.argv.slice(2);
const importBuilt = (path: string) => import(pathToFileURL(join(root, 'packages', path)).href);
const machine: Keyspace = new (await importBuilt('keyspace/dist/index.js')).KvMachine();
const countsOf = (): number[] => [machine.size, machine.expiring, machine.memory];

function fill(keys: number, expires: boolean): void {
  const context = { time: TIME, at: { index: 2 }, version: MACHINE_VERSION } as never;
  for (let i = 0; i < keys; i++) {
    const key = `key:${String(i).padStart(KEY_BYTES - 4, '0')}`;
    // Multiplicative hashing scatters the expiries over the second day.
    const expiry = expires ? DAY_MS + ((Math.imul(i, 0x9e37_79b1) >>> 0) % DAY_MS) : 'never';
    const value = String(i).padStart(VALUE_BYTES, 'v');
    machine.apply({ op: 'set', key, value, when: 'always', expiry, get: false }, context);
  }
}

async function cut(): Promise<Stored> {
  const { captureState } = await importBuilt('raft/dist/checkpoints/capture.js');
  const voters = [{ id: 'n1', incarnation: '1'.repeat(32), address: '', preference: 'normal' }];
  const genesis = {
    cluster: 'c'.repeat(32),
    group: 'a'.repeat(64),
    configuration: { voters, outgoing: [], learners: [] },
    machineVersion: MACHINE_VERSION,
  } as unknown as Genesis;
  const draft = { kind: EntryKind.genesis, payload: encodeGenesis(genesis) };
  const [entry] = new Framer(genesis.cluster, nodeHasher).seal([draft], 1 as Index, 1 as Term, 0);
  const { at, checkpoint } = captureState(
    {
      ...{ machine, version: MACHINE_VERSION, sessions: new SessionTable(), hasher: nodeHasher },
      ...{ genesisEntry: { genesis, entry }, log: { configurations: [entry] } },
    },
    { format: FORMAT },
    { index: 3, term: 2, stamp: TIME },
  );
  const cutter = new CheckpointCutter(checkpoint);
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(2 ** 20)) chunks.set(name, bytes);
  return { anchor: { at, root: (cutter.result as CutCheckpoint).name }, chunks, counts: countsOf() };
}

async function load({ anchor, chunks, counts }: Stored): Promise<Measured> {
  const { CheckpointReader } = await importBuilt('raft/dist/checkpoints/checkpoint-reader.js');
  const { loadSteps } = await importBuilt('raft/dist/checkpoints/load.js');
  const scheduler = new NodeScheduler();
  const store: Pick<SnapshotStore, 'get'> = {
    get: (name, done) => scheduler.nextTurn(() => done(null, chunks.get(name) ?? null)),
  };
  const deps = { store, hasher: nodeHasher, clock: nodeClock, scheduler };
  const steps = loadSteps(new CheckpointReader(deps, anchor, () => false), anchor, machine);
  const watch = new LoopWatch();
  const [began, before] = [performance.now(), process.cpuUsage()];
  const loaded = await new Promise<Snapshot>((resolve, reject) => {
    run<{ machine: Snapshot }>(steps, (error, state) => (state ? resolve(state.machine) : reject(error)));
  });
  machine.installSnapshot(loaded);
  const [value, { user, system }] = [performance.now() - began, process.cpuUsage(before)];
  if (`${countsOf()}` !== `${counts}`) throw new Error(`loaded the counts ${countsOf()}, not ${counts}`);
  // The watch samples the last turn only after it has ended.
  await sleep(5);
  const more = { 'longest turn ms': watch.take().maxBusy };
  return { value, latency: null, cpuUs: (user + system) / machine.size, loadUs: null, more };
}

if (mode === 'write') {
  fill(Number(keysText), expiresText === 'true');
  writeFileSync(file, serialize(await cut()));
}
const result = mode === 'write' ? null : await load(deserialize(readFileSync(file)));
process.stdout.write(`${JSON.stringify(result)}\n`);
