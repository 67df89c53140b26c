import {
  isSnapshotStateMachine,
  PluginMismatch,
  RejectCommand,
  SmaltiError,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  type StateMachine,
  toHex,
} from '@smalti/core';
import { decodeTrusted } from '@smalti/core/internal';
import {
  loneHost,
  prepareAlone,
  SERVICE,
  type ServiceHooks,
  serviceOf,
  versionsOf,
} from '@smalti/core-internal';
import { CheckedMachine, itemSource, type StoredCheckpoint } from '@smalti/raft/internal';
import { SimRandom, Simulation } from '@smalti/simulator';
import { ComplianceError, check } from '../suite/expect.ts';
import { Checkpoints, isOpen } from './checkpoints.ts';
import type { StateMachineFactory } from './factory.ts';
import type { Step } from './history.ts';

const QUERY_COUNT = 100;
const MAX_FINISHING_CALLS = 100_000;
/** A cache that holds all chunks of a test. */
export const CACHE_BYTES = 1 << 24;

/** A callback that receives a step's command and result after it is applied. */
export type OnApplied = (command: unknown, result: unknown) => void;

/** One state machine instance, driven the way the runtime would drive it. */
export class Replica<C, Q, R> {
  readonly machine: StateMachine<C, Q, R>;
  /** The state machine version that was active at the last applied step. */
  version: number;
  /** The number of rejected commands. */
  rejected = 0;
  readonly #factory: StateMachineFactory<C, Q, R>;
  readonly #service: ServiceHooks | undefined;
  /** Null without paging. */
  readonly #checkpoints: Checkpoints | null = null;

  /** @param cacheBytes switches paging on. A state machine with `needsPaging` always has it. */
  constructor(factory: StateMachineFactory<C, Q, R>, cacheBytes?: number) {
    const machine = CheckedMachine.of(factory.create());
    this.#factory = factory;
    this.machine = machine;
    this.version = versionsOf(machine).oldest;
    this.#service = serviceOf(machine.inner);
    this.#service?.attach(
      loneHost({ ...new Simulation().node('replica').ports, version: () => this.version }),
    );
    if (cacheBytes === undefined && !machine.needsPaging) return;
    this.#checkpoints = new Checkpoints(cacheBytes ?? CACHE_BYTES);
    machine.views = this.#checkpoints.views;
    if (!machine.needsPaging) machine.views.setInitialState(this.takeSnapshot());
    this.open(null, this.version);
  }

  /** The checkpoints of a replica with paging. */
  get checkpoints(): Checkpoints {
    check(this.#checkpoints !== null, 'the replica has no paging');
    return this.#checkpoints;
  }

  /**
   * Turns a call of a service into the entry that a leader with this state would log. Other steps stay as
   * they are.
   */
  prepare({ command, context }: Step): Step {
    const { commands, descriptor } = this.machine;
    if (command === null || !(SERVICE in descriptor)) return { command, context };
    const service = this.#service;
    check(
      service !== undefined,
      'it wraps a service, whose handlers then never run: pass the result of defineService as create',
    );
    this.version = context.version;
    let call = command;
    try {
      call = commands.encode(service.outgoing(commands.decode(command)) as C);
    } catch (error) {
      // Before `logWritesSince`, a node refuses an invalid call. The leader logs a rejection for it, which
      // keeps the history's length.
      if (!(error instanceof SmaltiError)) throw error;
    }
    return { command: prepareAlone(service, call, context), context };
  }

  /** Applies steps one by one, and returns each outcome as text. */
  run(steps: readonly Step[], afterwards: OnApplied = () => {}): string[] {
    return steps.map((step) => this.#applyStep(step, afterwards));
  }

  /** Applies steps in batches of up to `max` commands. */
  runInBatches(steps: readonly Step[], max: number, random: SimRandom): string[] {
    const outcomes: string[] = [];
    for (let at = 0; at < steps.length;) {
      const [step] = steps.slice(at, at + 1);
      if (step?.command === null) {
        outcomes.push(...this.run([step]));
        at += 1;
        continue;
      }
      const wanted = steps.slice(at, at + 1 + random.below(max));
      // A batch has one term and one version, and ends before a tick.
      const ends = wanted.findIndex(
        ({ command, context: { at, version } }) =>
          command === null || at.term !== step?.context.at.term || version !== step.context.version,
      );
      const batch = ends === -1 ? wanted : wanted.slice(0, ends);
      outcomes.push(...this.#applyBatch(batch));
      at += batch.length;
    }
    return outcomes;
  }

  /** Renders all observable state as text. */
  render(seed: number): string {
    const random = new SimRandom(`queries ${seed}`);
    const answers = Array.from({ length: QUERY_COUNT }, () => this.#runQuery(this.#factory.query(random)));
    const deadline = this.machine.nextDeadline?.() ?? null;
    const items = this.#factory.abilities.includes('snapshot') ? this.items().map(formatItem) : [];
    return JSON.stringify([answers, deadline, items]);
  }

  /** Returns the state as snapshot items. */
  items(): readonly SnapshotItem[] {
    const snapshot = this.takeSnapshot();
    const items = readAllItems(snapshot);
    snapshot.release();
    return items;
  }

  /** Takes a snapshot of the state. */
  takeSnapshot(): Snapshot {
    return this.snapshotMachine.createSnapshot(this.version);
  }

  /** Replaces the state with the items of a snapshot that was taken at `version`, as a lagging node does. */
  install(given: readonly SnapshotItem[], version: number, random: SimRandom): void {
    const items = [...given].sort((a, b) => compareKeys(a.key, b.key));
    if (this.#checkpoints !== null) {
      this.open(this.#checkpoints.write(itemSource(items)), version);
      return;
    }
    const snapshot = this.#buildSnapshot(items, version, () => 1 + random.below(5));
    this.snapshotMachine.installSnapshot(snapshot);
    snapshot.release();
    this.version = version;
  }

  /** Replaces the state with a checkpoint, or with the initial state, as a node with paging does. */
  open(checkpoint: StoredCheckpoint | null, version: number, isRepair = false): void {
    const { snapshotMachine, checkpoints } = this;
    check(snapshotMachine.openSnapshot !== undefined, 'it has needsPaging, but no openSnapshot');
    const view = checkpoints.open(checkpoint, isRepair);
    const opened = snapshotMachine.openSnapshot(view, version);
    check(opened !== null || isOpen(view), 'openSnapshot returned null, but released the view');
    const snapshot = opened ?? this.#buildSnapshot(view.items(0, view.length), version, () => 3);
    try {
      checkpoints.views.repair(view, () => {
        snapshotMachine.installSnapshot(snapshot);
        if (opened === null) snapshot.stored?.(view);
      });
    } finally {
      snapshot.release();
    }
    this.version = version;
  }

  /** Writes a checkpoint of a snapshot, passes its view to `stored`, and releases the snapshot. */
  store(snapshot = this.takeSnapshot(), isPrivate = false): StoredCheckpoint {
    CheckedMachine.of(this.machine).finishBatch();
    const checkpoint = this.checkpoints.write(snapshot, isPrivate);
    snapshot.stored?.(this.checkpoints.open(checkpoint), isPrivate);
    snapshot.release();
    return checkpoint;
  }

  /** Returns the state machine, after checking that it supports snapshots. */
  get snapshotMachine(): SnapshotStateMachine<C, Q, R> {
    const { machine } = this;
    check(
      isSnapshotStateMachine(machine),
      'it declares `snapshot`, but has no createSnapshot and installSnapshot',
    );
    return machine;
  }

  #buildSnapshot(items: readonly SnapshotItem[], version: number, count: () => number): Snapshot {
    const snapshot = this.snapshotMachine.emptySnapshot(version);
    for (let at = 0; at < items.length;) {
      const next = items.slice(at, at + count());
      if (snapshot.appendFrom !== undefined && at % 2 === 0) appendInPlace(snapshot, next);
      else snapshot.append(next);
      at += next.length;
    }
    // Half of the snapshots stay unfinished, because an install must do any work that is left.
    for (let calls = 1; items.length % 2 === 0 && snapshot.finishAppending?.() === false; calls++)
      check(calls < MAX_FINISHING_CALLS, `finishAppending has not returned true after ${calls} calls`);
    return snapshot;
  }

  #runQuery(query: Q): string {
    const { queries, results } = this.machine;
    const asked = decodeTrusted(queries, Uint8Array.from(queries.encode(query)));
    let answer: R;
    try {
      answer = this.machine.query(asked);
    } catch (error) {
      if (error instanceof PluginMismatch) throw error;
      return `threw ${(error as Error).message}`;
    }
    return toHex(results.encode(answer));
  }

  #applyStep({ command: bytes, context }: Step, afterwards: OnApplied): string {
    const { machine } = this;
    this.version = context.version;
    if (bytes === null) {
      machine.tick?.(context);
      return 'tick';
    }
    const command = machine.commands.decode(Uint8Array.from(bytes));
    let result: R;
    try {
      result = machine.apply(command, context);
    } catch (error) {
      return this.#recordRejection(error, context.at.index);
    }
    const shown = toHex(machine.results.encode(result));
    afterwards(command, result);
    return shown;
  }

  #applyBatch(steps: readonly Step[]): string[] {
    const { machine } = this;
    const commands = steps.map(({ command }) => machine.commands.decode(Uint8Array.from(command ?? [])));
    const contexts = steps.map(({ context }) => context);
    this.version = contexts.at(-1)?.version ?? this.version;
    const results = machine.applyBatch?.(commands, contexts) ?? [];
    check(
      results.length === steps.length,
      `applyBatch returned ${results.length} results for ${steps.length} commands`,
    );
    return results.map((result, i) => {
      if (result instanceof Error) return this.#recordRejection(result, contexts[i]?.at.index ?? 0);
      return toHex(machine.results.encode(result));
    });
  }

  #recordRejection(error: unknown, index: number): string {
    if (!(error instanceof RejectCommand)) {
      const text = `apply of entry ${index} threw ${String(error)}, which is not a RejectCommand: every replica would stop`;
      throw new ComplianceError(text, { cause: error });
    }
    this.rejected += 1;
    return `rejected ${error.reason}: ${error.message}`;
  }
}

/** All items of a snapshot. */
export function readAllItems(snapshot: Snapshot): readonly SnapshotItem[] {
  // Copy the bytes, because the snapshot may still own them.
  return snapshot.items(0, snapshot.length).map(({ key, value }) => ({
    key: Uint8Array.from(key),
    value: Uint8Array.from(value),
  }));
}

export function formatItem({ key, value }: SnapshotItem): string {
  return `${toHex(key)}=${toHex(value)}`;
}

/** Compares as unsigned bytes. */
export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const at = a.findIndex((byte, i) => byte !== b[i]);
  return at === -1 ? a.length - b.length : (a[at] ?? 0) - (b[at] ?? -1);
}

/**
 * Passes the items to `appendFrom` in one view of a larger buffer, as a chunk holds them, and then overwrites
 * that view.
 */
function appendInPlace(snapshot: Snapshot, items: readonly SnapshotItem[]): void {
  const content = items.flatMap(({ key, value }) => [0xee, ...key, 0xee, ...value]);
  const bytes = Uint8Array.from([0xee, 0xee, 0xee, ...content, 0xee]).subarray(3, -1);
  const left = [...items];
  const cursor = {
    ...{ keyBytes: bytes, keyFrom: 0, keyTo: 0, valueBytes: bytes, valueFrom: 0, valueTo: 0 },
    next(): boolean {
      const item = left.shift();
      if (item === undefined) return false;
      cursor.keyFrom = cursor.valueTo + 1;
      cursor.keyTo = cursor.keyFrom + item.key.length;
      cursor.valueFrom = cursor.keyTo + 1;
      cursor.valueTo = cursor.valueFrom + item.value.length;
      return true;
    },
  };
  snapshot.appendFrom?.(cursor);
  check(left.length === 0, 'appendFrom returned before its cursor had ended');
  bytes.fill(0xee);
}
