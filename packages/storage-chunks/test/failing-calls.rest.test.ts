/*
 * Fails each disk call of one long history once. The caller behaves like a node: it goes on after a refusal,
 * and restarts after a fault.
 */
import { often, THOROUGH } from '@smalti/config/thorough';
import {
  type ChunkName,
  type DiskErrorCode,
  SmaltiError,
  type SnapshotStore,
  type StoreCallback,
  textCodec,
} from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { type CrashChoice, type DiskOperation, SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { buildCheckpoint, type Checkpoint, World } from './world.ts';

/** Checkpoints 1 to 5. Each shares its first half with all others. */
const CHECKPOINTS = [1, 2, 3, 4, 5].map((index) =>
  buildCheckpoint(
    index,
    Array.from({ length: 16 }, (_, i) => ({
      key: textCodec.encode(`key ${100 + i}`),
      value: new SimRandom(`item ${i} ${i < 8 ? '' : index}`).bytes(100),
    })),
  ),
);
const [C1, C2, C3, C4, C5] = CHECKPOINTS as [Checkpoint, Checkpoint, Checkpoint, Checkpoint, Checkpoint];

/**
 * Chunks that no checkpoint references. Each fills a pack, so the next round of collection compacts that
 * pack.
 */
const GARBAGE = [1, 2, 3, 4].map((number) => {
  const bytes = new Uint8Array(64 * 1024).fill(number);
  return new Map([[nameOfChunk(bytes, nodeHasher), bytes]]);
});

/** The steps of the history, each with the phase that names its disk calls in the titles of the tests. */
const STEPS: readonly (readonly [phase: string, step: (caller: Caller) => void])[] = [
  ['opening', (caller) => caller.open()],
  ['committing', (caller) => caller.keep(C1)],
  ['committing', (caller) => caller.agree(C1)],
  ['writing', (caller) => caller.putGarbage(0)],
  // Compaction reads this chunk alone, and the others together with their neighbours.
  ['writing', (caller) => caller.putGarbage(1, [...C3.chunks].slice(-1))],
  ['committing', (caller) => caller.keep(C2)],
  ['committing', (caller) => caller.keep(C3)],
  ['committing', (caller) => caller.agree(C2)],
  ['dropping', (caller) => caller.drop(C1)],
  ['collecting', (caller) => caller.collect()],
  ['reading', (caller) => caller.read(C3)],
  ['writing', (caller) => caller.putGarbage(2)],
  ['closing', (caller) => caller.close()],
  ['opening', (caller) => caller.open()],
  ['collecting', (caller) => caller.collect()],
  ['downloading', (caller) => caller.download(C4)],
  ['committing', (caller) => caller.agree(C4)],
  ['dropping', (caller) => caller.drop(C2)],
  ['collecting', (caller) => caller.collect()],
];

/** The work that follows the history, so that its last calls are followed by further work too. */
const EPILOGUE: readonly ((caller: Caller) => void)[] = [
  (caller) => caller.putGarbage(3),
  (caller) => caller.keep(C5),
  (caller) => caller.collect(),
];

const CRASHES: Readonly<Record<string, (seed: number) => CrashChoice>> = {
  'loses all that was not synced': () => ({ keep: 'nothing' }),
  'loses some of what was not synced': (seed) => ({ random: new SimRandom(seed), tornSectors: true }),
  'keeps what was not synced': () => ({ keep: 'everything' }),
};

/** Uses a store, and records what the store has promised. */
class Caller {
  readonly world = new World();
  /** The checkpoints that must survive a crash, and whether they must be agreed. */
  readonly #promised = new Map<Checkpoint, boolean>();
  readonly #dropped = new Set<Checkpoint>();
  /** The codes of the errors that the store has returned. */
  readonly errors: string[] = [];
  readonly #retries: boolean;
  #store!: SnapshotStore;
  #hasFailed = false;

  /** @param retries whether a refused call is repeated or given up. */
  constructor(retries: boolean) {
    this.#retries = retries;
  }

  /** Starts a new process. The page cache survives, with any data whose sync has failed. */
  open(): void {
    this.world.node.restart();
    const open = (): void => {
      this.#store = this.world.open();
    };
    if (!this.#succeeds(open)) open();
    this.#hasFailed = false;
    this.#store.onFault?.(() => {
      this.#hasFailed = true;
    });
    // A node relies on the checkpoints that it finds.
    for (const [checkpoint, agreed] of listedBy(this.#store)) this.#promised.set(checkpoint, agreed);
  }

  restartAfterFault(): void {
    if (this.#hasFailed) this.open();
  }

  close(): void {
    this.world.call((done) => this.#store.close(done));
  }

  keep(checkpoint: Checkpoint): void {
    const lease = this.#store.lease(null, Number.POSITIVE_INFINITY);
    this.#retried(() => this.#put(checkpoint.chunks) && this.#commit(checkpoint, false));
    lease.release();
  }

  /** Puts a checkpoint under a lease of its root, in two parts with a round of collection in between. */
  download(checkpoint: Checkpoint): void {
    const lease = this.#store.lease(checkpoint.manifest.root, Number.POSITIVE_INFINITY);
    const chunks = [...checkpoint.chunks].reverse();
    this.#put(new Map(chunks.slice(0, chunks.length / 2)));
    this.collect();
    const missing = () => new Map(chunks.filter(([name]) => !this.#store.has(name)));
    this.#retried(() => this.#put(missing()) && this.#commit(checkpoint, false));
    lease.release();
  }

  agree(checkpoint: Checkpoint): void {
    if (listedBy(this.#store).has(checkpoint)) this.#retried(() => this.#commit(checkpoint, true));
  }

  drop(checkpoint: Checkpoint): void {
    const listed = listedBy(this.#store);
    if (!listed.has(checkpoint)) return;
    this.#promised.delete(checkpoint);
    this.#retried(() => {
      const isDone = this.#change((done) => this.#store.drop(checkpoint.manifest.anchor, done));
      if (isDone) this.#dropped.add(checkpoint);
      return isDone;
    });
  }

  putGarbage(number: number, others: readonly (readonly [ChunkName, Uint8Array])[] = []): void {
    this.#retried(() => this.#put(new Map([...others, ...(GARBAGE[number] ?? [])])));
  }

  /** A chunk may be reported as missing, but never has the wrong content. */
  read({ chunks }: Checkpoint): void {
    for (const [name, bytes] of chunks) {
      const found = this.world.call<Uint8Array | null>((done) => this.#store.get(name, done));
      if (found !== null) expect(Buffer.compare(found, bytes)).toBe(0);
    }
  }

  collect(): void {
    this.world.collect();
  }

  /** True if the store still has the newest garbage. */
  get hasGarbage(): boolean {
    return [...(GARBAGE.at(-1)?.keys() ?? [])].some((name) => this.#store.has(name));
  }

  /** Cuts the power of a copy of the disk, opens that copy, and returns the promises that it breaks. */
  brokenPromises(crash: CrashChoice): string[] {
    const world = new World();
    world.node.disk.putBack(this.world.node.disk);
    world.node.crash(crash);
    world.node.restart();
    const store = world.open();
    const listed = listedBy(store);
    return CHECKPOINTS.flatMap((checkpoint) => {
      const name = `checkpoint ${checkpoint.manifest.anchor.index}`;
      const agreed = listed.get(checkpoint);
      if (agreed === undefined) return this.#promised.has(checkpoint) ? `${name} is lost` : [];
      if (this.#dropped.has(checkpoint)) return `${name} is back after its drop`;
      if (!agreed && this.#promised.get(checkpoint)) return `${name} is no longer agreed`;
      return world.missing(store, checkpoint).length > 0 ? `${name} lacks chunks` : [];
    });
  }

  #put(chunks: Checkpoint['chunks']): boolean {
    return this.#change((done) => this.#store.put(chunks, done));
  }

  #commit(checkpoint: Checkpoint, agreed: boolean): boolean {
    const isDone = this.#change((done) => this.#store.commit({ ...checkpoint.manifest, agreed }, done));
    if (isDone) this.#promised.set(checkpoint, agreed);
    return isDone;
  }

  #retried(attempt: () => boolean): void {
    if (!attempt() && this.#retries) attempt();
  }

  #change(submit: (done: StoreCallback) => void): boolean {
    const isDone = this.#succeeds(() => this.world.call(submit));
    expect(this.#hasFailed, 'a fatal error is reported, and is final').toBe(
      !isDone && this.errors.at(-1) === 'STORAGE_FAILED',
    );
    return isDone;
  }

  #succeeds(call: () => void): boolean {
    try {
      call();
      return true;
    } catch (error) {
      if (!(error instanceof SmaltiError)) throw error;
      this.errors.push(error.code);
      return false;
    }
  }
}

/** Returns the checkpoints of a store, and whether each is agreed. */
function listedBy(store: SnapshotStore): Map<Checkpoint, boolean> {
  return new Map(
    store.manifests().map(({ anchor, agreed }) => [CHECKPOINTS[anchor.index - 1] as Checkpoint, agreed]),
  );
}

/** Runs the history without a fault, and returns its disk calls by phase. */
function undisturbedCalls(): Map<string, DiskOperation[]> {
  const caller = new Caller(false);
  const calls = new Map(STEPS.map(([phase]) => [phase, [] as DiskOperation[]]));
  for (const [phase, step] of STEPS) {
    const stop = caller.world.node.disk.onOperation((call, stage) => {
      if (stage === 'submitted') calls.get(phase)?.push(call);
    });
    step(caller);
    stop();
  }
  expect([caller.errors, caller.brokenPromises({ keep: 'nothing' })]).toEqual([[], []]);
  return calls;
}

/** After a failed read, a store can lack data until its next start. */
function isRead({ kind }: DiskOperation): boolean {
  return kind === 'read' || kind === 'size' || kind === 'open';
}

/**
 * Runs the history with one failing call, and returns the caller. It checks a crash after the step with that
 * call, after each later collection, and at the end. Unless the call is a read, the default run skips from
 * the next step to the epilogue.
 */
function runWithFault(call: DiskOperation, code: DiskErrorCode, retries: boolean): Caller {
  const caller = new Caller(retries);
  const { disk } = caller.world.node;
  const fault = `${code} at call ${call.sequence} (${call.kind} ${call.path})`;
  const check = (when: string, crashCount: number): void => {
    for (const [title, crash] of Object.entries(CRASHES).slice(0, crashCount))
      expect(caller.brokenPromises(crash(call.sequence)), `${fault}; a crash ${when} ${title}`).toEqual([]);
  };
  disk.onOperation(({ sequence, kind, path }, stage) => {
    if (sequence === call.sequence && stage === 'submitted') disk.fail({ kind, path, code });
  });
  for (const [phase, step] of STEPS) {
    const hadFault = disk.operations >= call.sequence;
    step(caller);
    if (!hadFault && disk.operations >= call.sequence) check('at once', often(2, 3));
    else if (hadFault && phase === 'collecting') check('after a collection', often(1, 3));
    caller.restartAfterFault();
    if (hadFault && !isRead(call) && !THOROUGH) break;
  }
  for (const step of EPILOGUE) step(caller);
  check('at the end', often(1, 3));
  expect(disk.plannedFaults, fault).toBe(0);
  if (!isRead(call)) expect(caller.hasGarbage, `${fault}; garbage is kept`).toBe(false);
  if (code === 'full') expect(caller.errors, fault).not.toContain('STORAGE_FAILED');
  return caller;
}

describe.each([...undisturbedCalls()])('a disk call that fails while %s', (_, calls) => {
  it.each(['io', 'full'] as const)('with %s leaves every acknowledged checkpoint whole', (code) => {
    expect(calls.length).toBeGreaterThan(0);
    for (const call of calls) {
      if (code === 'full' && ['read', 'size', 'close', 'list'].includes(call.kind) && !THOROUGH) continue;
      const { errors } = runWithFault(call, code, false);
      if (errors.some((error) => error !== 'STORAGE_FAILED')) runWithFault(call, code, true);
    }
  });
});
