import assert from 'node:assert/strict';
import { FIRST_SEED, often } from '@smalti/config/thorough';
import type { Snapshot } from '@smalti/core';
import type { CheckpointBase } from '@smalti/raft/internal';
import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import type { KvStep } from '../../src/machine/types.ts';
import { TextRun } from '../../src/storage/values/text-run.ts';
import { cutSnapshot, SMALL_CHUNKS } from '../machine/cut-snapshot.ts';
import { loadCheckpoint } from '../machine/load-checkpoint.ts';
import { GENERATORS, type Op } from './generators.ts';
import { hasLargeState, largeState } from './large-state.ts';
import { apply, type Entry, isStep, Sequence } from './sequence.ts';

const RUNS_PER_OPERATION = often(1, 20);
/** An operation gets further runs, until it has met undecoded data. */
const MAX_RUNS = 500;
/** Steps decode what they meet, so a run loads the state again for each round. */
const ROUNDS_PER_RUN = 2;
const MAX_STEPS_PER_ROUND = 10;
const FORMAT = { ...SMALL_CHUNKS, minBytes: 1_024, targetBytes: 2_048, maxBytes: 4_096 };
const AMPLE_HEAP = 2 ** 30;

/**
 * These operations need not meet undecoded data. They use only keys and counts, or collections that the large
 * state leaves small.
 */
const EXEMPT_OPERATIONS: readonly Op[] = [
  ...([
    'exists',
    'expiry',
    'type',
    'size',
    'guard',
    'dbsize',
    'scan',
    'flushall',
    'flushdbs',
    'swapdb',
  ] as const),
  ...(['publish', 'notify', 'openbatch', 'listbatches', 'setlimits', 'configure', 'jobevents'] as const),
  ...(['deletequeue', 'deadjobs', 'dropresults'] as const),
];

/** The number of accesses to the strings of a run. */
let accesses = 0;
for (const method of ['textAt', 'lengthAt'] as const) {
  const original: (i: number) => unknown = TextRun.prototype[method];
  Object.assign(TextRun.prototype, {
    [method](this: TextRun, i: number) {
      accesses++;
      return original.call(this, i);
    },
  });
}

it.each(Object.keys(GENERATORS) as Op[])(
  'a keyspace with undecoded values equals a decoded one in sequences around %s',
  (op) => {
    let hasMet = !hasLargeState(op) || EXEMPT_OPERATIONS.includes(op);
    for (let run = 0; run < (hasMet ? RUNS_PER_OPERATION : MAX_RUNS); run++)
      hasMet = new Comparison(op, FIRST_SEED + run).run().has(op) || hasMet;
    expect(hasMet, `${op} never met undecoded data: improve the large state`).toBe(true);
  },
);

/** Applies one generated log to a machine that never stops, and to machines that load its checkpoints. */
class Comparison {
  readonly #decoded = new KvMachine();
  readonly #sequence: Sequence;
  readonly #seed: number;
  /** The operations that have met undecoded data. */
  readonly #met = new Set<string>();

  constructor(leading: Op, seed: number) {
    this.#seed = seed;
    this.#sequence = new Sequence(leading, seed, this.#decoded);
    const { source } = this.#sequence;
    for (const command of largeState(leading, source)) {
      const result = this.#decoded.apply(command, { time: source.time, at: { index: ++source.index } });
      assert.notEqual(result.kind, 'error');
      this.#sequence.learn(command, result);
    }
  }

  /** Returns the operations that have met undecoded data. */
  run(): ReadonlySet<string> {
    let stored = checkpoint(this.#decoded.createSnapshot());
    for (let round = 0; round < ROUNDS_PER_RUN; round++) stored = this.#loadAndCompare(stored);
    return this.#met;
  }

  /** Loads the decoded machine's checkpoint, applies some steps, and returns the next checkpoint. */
  #loadAndCompare(stored: Checkpoint): Checkpoint {
    const { random } = this.#sequence.source;
    // The smaller budgets run out within a block, and within a collection.
    const budget = random.chance(0.7) ? AMPLE_HEAP : random.below(random.pick([1_000, 20_000]));
    const readChance = random.pick([0, 0, 0.2]);
    const { machine, base } = loadCheckpoint(stored, budget, (snapshot) => {
      if (random.chance(readChance)) this.#checkLastItem(snapshot);
    });
    machine.allowHeap(random.pick([0, AMPLE_HEAP]));
    const held = random.chance(0.4) ? machine.createSnapshot() : null;
    const machines = random.chance(0.3) ? random.shuffle([machine, machine.fork()]) : [machine];
    for (let left = 1 + random.below(MAX_STEPS_PER_ROUND); left > 0; left--) {
      const entry = this.#sequence.next();
      if (random.chance(0.15)) this.#compareStep(machines, rolledBack(entry));
      this.#compareStep(machines, entry);
    }
    const next = checkpoint(this.#decoded.createSnapshot());
    this.#check('an incremental checkpoint', checkpoint(machine.createSnapshot(), base).root, next.root);
    for (const each of machines)
      this.#check('a full checkpoint', checkpoint(each.createSnapshot()).root, next.root);
    if (held !== null) this.#check('a held snapshot', checkpoint(held).root, stored.root);
    return next;
  }

  #checkLastItem(loading: Snapshot): void {
    const { length } = loading;
    const source = this.#decoded.createSnapshot();
    // A collection's head counts, but cannot be read, until its first entry has come.
    const [found, expected] = [loading, source].map((each) =>
      each.items(Math.max(0, length - 2), length - 1).map(({ key, value }) => Buffer.concat([key, value])),
    );
    this.#check('an item in the middle of a load', found, expected);
    source.release();
  }

  #compareStep(machines: readonly KvMachine[], entry: Entry): void {
    const [decoded, query] = [this.#decoded, this.#sequence.query()];
    const result = apply(decoded, entry);
    if (entry.command !== null && result !== null) this.#sequence.learn(entry.command, result);
    const op = entry.command?.op ?? 'tick';
    for (const machine of machines) {
      this.#check(
        `the result of ${op}`,
        this.#watch(op, () => apply(machine, entry)),
        result,
      );
      this.#check(`the totals after ${op}`, totalsOf(machine), totalsOf(decoded));
      this.#check(
        `the result of ${query.op}`,
        this.#watch(query.op, () => machine.query(query)),
        decoded.query(query),
      );
    }
  }

  #watch<T>(op: string, run: () => T): T {
    const before = accesses;
    const result = run();
    if (accesses > before) this.#met.add(op);
    return result;
  }

  #check(what: string, found: unknown, expected: unknown): void {
    try {
      assert.deepEqual(found, expected);
    } catch (cause) {
      throw new Error(`seed ${this.#seed}, index ${this.#sequence.source.index}: ${what} differs`, { cause });
    }
  }
}

type Checkpoint = ReturnType<typeof cutSnapshot>;

/** Takes a checkpoint, and releases the snapshot. The root is a hash of all its bytes. */
function checkpoint(snapshot: Snapshot, base: CheckpointBase | null = null): Checkpoint {
  const cut = cutSnapshot(snapshot, base, FORMAT);
  snapshot.release();
  return cut;
}

function totalsOf(machine: KvMachine): unknown[] {
  return [machine.memory, machine.keyCounts, machine.nextDeadline(machine.version)];
}

/** Returns the entry with a transaction that applies its command, if that can be a step, and then fails. */
function rolledBack(entry: Entry): Entry {
  const steps = entry.command !== null && isStep(entry.command.op) ? [entry.command as KvStep] : [];
  const failing = { op: 'rename', key: 'absent', to: 'absent', when: 'always' } as const;
  const command: KvCommand = { op: 'transaction', conditions: [], steps: [...steps, failing], whole: true };
  return { ...entry, command };
}
